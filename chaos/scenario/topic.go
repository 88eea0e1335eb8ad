package scenario

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
)

// Topic is a record topic. The server places its replicas, and the final read takes each of them.
type Topic struct {
	Name              string
	Partitions        int32
	Replication       int16
	MinInsyncReplicas int16
	Idle              time.Duration // how long each partition rests between writes; 0: it is written to all the time

	// Retention deletes whole segments from the beginning of a log. Without it, records stay for
	// ever.
	Retention      time.Duration // deletes older records; in whole milliseconds; 0: no limit of age
	RetentionBytes int64         // deletes the oldest while this many bytes of the partition remain; 0: no limit of size
	SegmentBytes   int64         // size to which a segment grows; 0: the brokers' own
	DrawRetention  bool          // Drawn chooses Retention

	More map[string]string // further configurations, as Kafka names them
}

// minIdle is the shortest rest of an idle topic's partitions: what is written to more often is not
// idle.
const minIdle = time.Second

// Bounds of a topic's retention.
const (
	minRetention      = 100 * time.Millisecond
	minRetentionCheck = 100 * time.Millisecond // the broker's own bound
	minTopicSegment   = 1 << 10                // the same
	maxTopicBytes     = 1 << 40
)

// Defaults are how a server's settings have topics made that do not say it themselves. 0: as the
// reference broker does.
type Defaults struct {
	MinISR      int
	Replication int // counts where there are more nodes
}

func (s *Scenario) topic(o *yamlfile.Object, t *Topic, d Defaults) {
	o.Flow = true
	o.Text("name", &t.Name, "")
	yamlfile.Number(o, "partitions", &t.Partitions, 1, 1, 256)
	yamlfile.Number(o, "replication", &t.Replication, int16(d.replication(s.Nodes)), 1, maxNodes)
	yamlfile.Number(o, "min_insync_replicas", &t.MinInsyncReplicas, int16(min(cmp.Or(d.MinISR, 2), int(t.Replication))), 1, t.Replication)
	o.Duration("idle", &t.Idle, 0, minIdle, maxDuration)
	t.retention(o)
	yamlfile.Number(o, "retention_bytes", &t.RetentionBytes, 0, 1, maxTopicBytes)
	yamlfile.Number(o, "segment_bytes", &t.SegmentBytes, 0, minTopicSegment, maxTopicBytes)
	o.Texts("configs", &t.More)
	if !o.Reading() {
		return
	}
	t.Retention = t.Retention.Truncate(time.Millisecond)
	if !plainName(t.Name) || strings.HasPrefix(t.Name, "meta-") || strings.HasPrefix(t.Name, "auto-") || strings.HasPrefix(t.Name, "__") {
		o.Fail("name", "letters, digits, dots, dashes and underscores; meta-, auto- and __ are taken", "name: %q cannot be a test topic's name", t.Name)
	}
	if slices.ContainsFunc(s.Topics, func(other Topic) bool { return other.Name == t.Name }) {
		o.Fail("name", "", "name: there are two topics %q", t.Name)
	}
	if int(t.Replication) > s.Nodes {
		o.Fail("replication", "leave it out for a replica on every node", "replication: %d replicas do not fit on %d nodes", t.Replication, s.Nodes)
	}
}

// retention names the field that is a length of time, or the word "drawn".
func (t *Topic) retention(o *yamlfile.Object) {
	word := retentionDrawn
	if o.Reading() || t.DrawRetention {
		o.Word("retention", &word)
		t.DrawRetention = word == retentionDrawn
	}
	if !t.DrawRetention {
		o.Duration("retention", &t.Retention, 0, minRetention, maxDuration)
	} else if o.Reading() {
		t.Retention = mostDrawnRetained
	}
}

// CopiesBy is the scenario with as many replicas as a server's settings say, in each topic that a
// flag for the number of nodes has given one on every node.
func (s *Scenario) CopiesBy(d Defaults) *Scenario {
	c := s.clone()
	for i := range c.Topics {
		t := &c.Topics[i]
		if int(t.Replication) == c.Nodes {
			t.Replication = int16(d.replication(c.Nodes))
		}
		t.MinInsyncReplicas = min(t.MinInsyncReplicas, t.Replication)
	}
	return c
}

func (d Defaults) replication(nodes int) int { return min(cmp.Or(d.Replication, nodes), nodes) }

// Configs are the topic's configurations, as Kafka names them.
func (t Topic) Configs() map[string]string {
	out := map[string]string{"min.insync.replicas": strconv.Itoa(int(t.MinInsyncReplicas))}
	if t.Retention > 0 {
		out["retention.ms"] = strconv.FormatInt(t.Retention.Milliseconds(), 10)
	}
	if t.RetentionBytes > 0 {
		out["retention.bytes"] = strconv.FormatInt(t.RetentionBytes, 10)
	}
	if t.SegmentBytes > 0 {
		out["segment.bytes"] = strconv.FormatInt(t.SegmentBytes, 10)
	}
	maps.Copy(out, t.More)
	return out
}

// Info is the topic as a run describes it, with a replica on each of the nodes.
func (t Topic) Info(nodes []int32) history.TopicInfo {
	info := history.TopicInfo{Name: t.Name, Partitions: t.Partitions, Replicas: nodes, MinISR: int(t.MinInsyncReplicas),
		RetentionMillis: t.Retention.Milliseconds(), RetentionBytes: t.RetentionBytes, SegmentBytes: t.SegmentBytes, Idle: int64(t.Idle)}
	if info.Tiered = t.tiered(); info.Tiered {
		info.SegmentMillis, _ = strconv.ParseInt(t.More[segmentAge], 10, 64) // the server refuses what is no number
		info.SegmentBytes, _ = strconv.ParseInt(t.Configs()["segment.bytes"], 10, 64)
	}
	return info
}

func (t Topic) words() string {
	text := fmt.Sprintf("topic %s: %d partitions, %d replicas, at least %d in sync", t.Name, t.Partitions, t.Replication, t.MinInsyncReplicas)
	if t.tiered() {
		text += "; old segments move to tiered storage"
	}
	if t.Idle > 0 {
		text += fmt.Sprintf("; each partition is written to once in %s, by two producers at once", t.Idle)
	}
	if goes := t.RetentionWords(); goes != "" {
		text += "; " + goes
		if t.DrawRetention {
			text += fmt.Sprintf(" (the seed draws the age, from %s up)", leastDrawnRetained)
		}
		if t.SegmentBytes > 0 {
			text += fmt.Sprintf(", in whole segments of %d bytes", t.SegmentBytes)
		} else {
			text += ", in whole segments of 64 MiB, the broker's default"
		}
	}
	return text
}

// Partitions is how many partitions all topics have.
func (s *Scenario) Partitions() int {
	n := 0
	for _, t := range s.Topics {
		n += int(t.Partitions)
	}
	return n
}

// HasIdle reports whether a topic is idle.
func (s *Scenario) HasIdle() bool {
	return slices.ContainsFunc(s.Topics, func(t Topic) bool { return t.Idle > 0 })
}

// HasRetention reports whether a topic has retention.
func (s *Scenario) HasRetention() bool {
	return slices.ContainsFunc(s.Topics, func(t Topic) bool { return t.RetentionWords() != "" })
}

// RetentionWords says in words which records the topic's retention deletes, "" if it keeps all.
func (t Topic) RetentionWords() string {
	switch {
	case t.Retention > 0 && t.RetentionBytes > 0:
		return fmt.Sprintf("records older than %s are deleted, and the oldest while a partition exceeds %d bytes", t.Retention, t.RetentionBytes)
	case t.Retention > 0:
		return fmt.Sprintf("records older than %s are deleted", t.Retention)
	case t.RetentionBytes > 0:
		return fmt.Sprintf("the oldest records are deleted while a partition exceeds %d bytes", t.RetentionBytes)
	}
	return ""
}
