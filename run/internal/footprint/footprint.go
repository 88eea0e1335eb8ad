// Package footprint estimates the open files and the disk space that a run takes on one node, and
// fits drawn settings to a limit. Package launch calls it before a run, and package run records the
// estimate for the checkers. It must not look at the machine.
package footprint

import (
	"cmp"
	"maps"
	"strconv"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/servers"
	"soak/servers/profiles"
	"soak/workloads/workload"
)

// These are upper bounds of what Kafka 4.4 and the reference broker were seen to hold.
const (
	idleFiles, idleKafkaFiles = 32, 160 // Kafka has its jars and selectors open
	filesOfPeer               = 12
	filesOfWorkload           = 12 // for the small topics and the connections that none declares
	internalLogs              = 5  // of offsets, transactions and share groups
	recordOverhead            = 80 // bytes
	// An expired segment, a deleted log and a segment of the metadata log stay about this long.
	expiredKept, deletedKept, metadataKept = 2 * time.Minute, time.Minute, 3 * time.Minute
	// unknownSegment is assumed of a server whose settings name no size.
	unknownSegment, kafkaSegment = 16 << 20, 1 << 30
)

// values are the settings that decide how many files a node holds, in ms and bytes. An age of 0
// rolls nothing.
type values struct{ segmentAge, segmentSize, metadataAge, deleteDelay int64 }

// model is a run as far as its footprint depends on it.
type model struct {
	plan  *scenario.Scenario
	kafka bool
	values
}

func modelOf(plan *scenario.Scenario, server *servers.Profile) model {
	m := model{plan: plan, values: values{segmentSize: cmp.Or(plan.Thresholds.SegmentBytes, unknownSegment)}}
	if server == nil {
		return m
	}
	if m.kafka = server.MetadataLog; m.kafka {
		m.segmentSize, m.deleteDelay = kafkaSegment, deletedKept.Milliseconds()
	}
	given := profiles.Given(*server, server.Session)
	for _, k := range m.knobs(server.Settings.Holds) {
		*k.value = number(given[k.key], *k.value)
	}
	return m
}

func number(text string, otherwise int64) int64 {
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
		return n
	}
	return otherwise
}

// per is how many whole units an amount has; 0 without a unit.
func per(amount, unit int64) int64 {
	if unit <= 0 {
		return 0
	}
	return amount / unit
}

// Of estimates what the load adds to an idle node, if that has a replica of every partition. A nil
// server is the reference broker.
func Of(plan *scenario.Scenario, server *servers.Profile) history.Footprint {
	return modelOf(plan, server).footprint()
}

// Files is how many a node has open at the end of the run, at most.
func Files(plan *scenario.Scenario, server *servers.Profile) int64 {
	return modelOf(plan, server).files()
}

func (m model) files() int64 {
	f := m.footprint()
	if m.kafka {
		return idleKafkaFiles + f.Files + f.Segments
	}
	return idleFiles + f.Files + f.Segments
}

func (m model) footprint() history.Footprint {
	s, length, active := m.plan, m.plan.Expected(), m.plan.Workloads.Active()
	d := workload.DemandsOf(active)
	f := history.Footprint{Length: int64(length)}
	f.Files = int64(s.Partitions() + internalLogs + d.Logs + d.Files + d.Connections + filesOfWorkload*len(active) + filesOfPeer*(s.Nodes+s.Controllers))
	f.Files += int64(d.Deletions)*m.deleteDelay/time.Minute.Milliseconds() + per(min(length, metadataKept).Milliseconds(), m.metadataAge)
	// A segment with aborted transactions has their index open as well.
	f.Segments = int64(internalLogs+2*d.Logs)*per(length.Milliseconds(), m.segmentAge) + int64(float64(d.LeftBehind)*length.Hours())
	for _, t := range s.Topics {
		segments, bytes := m.topic(t, length)
		f.Segments, f.Bytes = f.Segments+segments, f.Bytes+bytes
	}
	return f
}

// topic is what a record topic holds at the end. A segment ends by its age or by its size, but not
// more often than its partition is written to.
func (m model) topic(t scenario.Topic, length time.Duration) (segments, bytes int64) {
	p, configs := m.plan.Workloads.Produce, t.Configs()
	if t.Retention > 0 {
		length = min(length, t.Retention+expiredKept)
	}
	records := float64(p.Rate) * length.Seconds() * float64(t.Partitions) / float64(m.plan.Partitions())
	bytes = int64(records * float64(p.ValueBytes+recordOverhead))
	byAge := int64(t.Partitions) * per(length.Milliseconds(), number(configs["segment.ms"], m.segmentAge))
	bySize := per(bytes, number(configs["segment.bytes"], m.segmentSize))
	return min(byAge+bySize, per(int64(records), int64(p.Batch))), bytes
}

// knob is a setting that holds files, and the end of its range at which it holds fewest.
type knob struct {
	key   string
	value *int64
	end   int64
}

func (v *values) knobs(names servers.Holds) []knob {
	const week = 7 * 24 * 3_600_000
	return []knob{
		{names.SegmentAge, &v.segmentAge, week}, {names.SegmentSize, &v.segmentSize, kafkaSegment},
		{names.MetadataAge, &v.metadataAge, week}, {names.DeleteDelay, &v.deleteDelay, 0},
	}
}

// Fit returns the plan's thresholds, changed so that a node holds at most so many files. It doubles
// or halves the free setting that holds most, until they fit or no such setting holds any.
func Fit(plan *scenario.Scenario, server servers.Profile, free func(key string) bool, most int64) map[string]string {
	fitted := map[string]string{}
	maps.Copy(fitted, plan.ProfileThresholds)
	m := modelOf(plan, new(profiles.WithThresholds(server, fitted)))
	for m.files() > most {
		var worst knob
		fewest := m.files()
		for _, k := range m.knobs(server.Settings.Holds) {
			now := *k.value
			*k.value = k.end
			if files := m.files(); files < fewest && free(k.key) {
				worst, fewest = k, files
			}
			*k.value = now
		}
		switch {
		case worst.value == nil:
			return fitted
		case worst.end == 0:
			*worst.value /= 2
		default:
			*worst.value = min(*worst.value*2, worst.end)
		}
		fitted[worst.key] = strconv.FormatInt(*worst.value, 10)
	}
	return fitted
}
