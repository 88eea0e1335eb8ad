package scenario

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/internal/input/yamlfile"
	"soak/servers"
	"soak/workloads/gen"
)

// Draw says what the seed chooses besides the faults of a mix. Drawn and DrawnFor replace it by
// explicit values. They never change a value that the scenario sets.
type Draw struct {
	// Thresholds are made small, so that a short run takes snapshots, rolls segments and reads from
	// disk. A profile lists those of its own server.
	Thresholds bool
	// Flush has one seed in four run the reference broker with FlushNone.
	Flush bool
	// Extremes gives a profile's server a few of the extreme values that its profile lists.
	Extremes bool
}

// The words of `draw`.
const (
	drawThresholds = "thresholds"
	drawFlush      = "flush"
	drawExtremes   = "extremes"
)

// Bounds of a retention that the seed draws. Until it is drawn, a topic has the longest.
const (
	retentionDrawn     = "drawn"
	leastDrawnRetained = 2 * time.Second
	mostDrawnRetained  = 12 * time.Second
)

func (d Draw) words() []string {
	var words []string
	if d.Thresholds {
		words = append(words, drawThresholds)
	}
	if d.Flush {
		words = append(words, drawFlush)
	}
	if d.Extremes {
		words = append(words, drawExtremes)
	}
	return words
}

// drawFields names what the seed draws, and the fields that hold the results.
func (s *Scenario) drawFields(o *yamlfile.Object) {
	words := s.Draw.words()
	yamlfile.Values(o, "draw", &words, func(word string) (string, error) {
		if !slices.Contains([]string{drawThresholds, drawFlush, drawExtremes}, word) {
			return "", &Error{Msg: fmt.Sprintf("%q cannot be drawn", word), Hint: "draw: [thresholds, flush, extremes]"}
		}
		return word, nil
	})
	if o.Reading() {
		s.Draw = Draw{Thresholds: slices.Contains(words, drawThresholds), Flush: slices.Contains(words, drawFlush) && !o.Has("flush")}
		s.Draw.Extremes = slices.Contains(words, drawExtremes)
	}
	o.Object("thresholds", s.Thresholds != servers.Thresholds{}, func(o *yamlfile.Object) {
		o.Flow = true
		for _, t := range s.Thresholds.Each() {
			yamlfile.Number(o, t.Name, t.Value, 0, t.Least, 1<<30)
		}
	})
	o.Texts("profile_thresholds", &s.ProfileThresholds)
}

func oneOf[T any](seed uint64, name string, from ...T) T {
	return gen.Pick(gen.Stream(seed, name), from...)
}

// DrawnFor is Drawn for a profile's server, whose thresholds are drawn from the given choices.
func (s *Scenario) DrawnFor(seed uint64, choices []servers.Choice) *Scenario {
	c := s.clone()
	if c.Draw.Thresholds {
		c.ProfileThresholds = map[string]string{}
		for _, choice := range choices {
			if value := oneOf(seed, choice.Key, choice.Values...); value != "" {
				c.ProfileThresholds[choice.Key] = value
			}
		}
		maps.Copy(c.ProfileThresholds, s.ProfileThresholds)
	}
	c.Draw = Draw{}
	return c.Drawn(seed)
}

// drawSettings replaces what is left to the seed by values.
func (s *Scenario) drawSettings(seed uint64) {
	if s.Draw.Thresholds {
		s.drawThresholds(seed)
	}
	if s.Draw.Flush && oneOf(seed, drawFlush, true, false, false, false) {
		s.leaveToKernel()
	}
	s.Draw = Draw{}
	for i := range s.Topics {
		if t := &s.Topics[i]; t.DrawRetention {
			t.DrawRetention = false
			t.Retention = gen.Stream(seed, "retention of "+t.Name).Millis(leastDrawnRetained, mostDrawnRetained)
		}
	}
}

// Each segment is an open file. mostSegments bounds those that the load fills. From longRun on, the
// checker of resources judges growth, and allows a file only for every few megabytes.
const (
	mostSegments   = 400
	longRun        = 150 * time.Second
	longRunSegment = 16 << 20
)

// drawThresholds fills in the reference broker's thresholds. Sizes count in batches of the load, so
// that a follower still catches up in time. Every seed has small snapshots and segments. The other
// thresholds keep their defaults in some seeds, since those have paths of their own.
func (s *Scenario) drawThresholds(seed uint64) {
	p := s.Workloads.Produce
	record := int64(p.ValueBytes + 64)
	batch := max(int64(p.Batch)*record, 1<<10)
	written := int64(p.Rate) * record * int64(s.load()/time.Second)
	drawn := servers.Thresholds{
		SnapshotEntries:  oneOf[int64](seed, "snapshots", 12, 20, 30, 50),
		TrailingEntries:  oneOf[int64](seed, "trailing", 1, 2, 5, 10),
		RaftSegmentBytes: oneOf[int64](seed, "raft segments", 2<<10, 8<<10, 32<<10),
		SegmentBytes:     max(batch*oneOf[int64](seed, "segments", 16, 40, 100), written/mostSegments),
		FetchBytes:       batch * oneOf[int64](seed, "fetches", 0, 2, 4, 16),
		CacheBytes:       oneOf(seed, "cache", 0, 1, 2*batch, 16*batch),
		QueuedBytes:      batch * oneOf[int64](seed, "queue", 0, 0, 64),
	}
	if s.load() >= longRun {
		drawn.SegmentBytes = max(drawn.SegmentBytes, longRunSegment)
	}
	if s.Sim.SnapshotEntries > 0 {
		drawn.SnapshotEntries = 0
	}
	if s.Sim.SegmentBytes > 0 {
		drawn.SegmentBytes = 0
	}
	values := drawn.Each()
	for i, t := range s.Thresholds.Each() {
		if *t.Value == 0 {
			*t.Value = min(*values[i].Value, 1<<30)
		}
	}
}

// leaveToKernel switches to FlushNone. If several nodes then lost power at once, no record would be
// guaranteed and the run would show nothing. So such a fault hits the raft leader alone.
func (s *Scenario) leaveToKernel() {
	s.Flush = FlushNone
	for i := range s.Faults {
		f := &s.Faults[i]
		if chaos.KindOf(f.Kind).LosesUnsynced && (f.Target == TargetAll || strings.Contains(f.Target, "+")) {
			f.Target, f.Nodes, f.Role = TargetRaftLeader, nil, ""
		}
	}
}

// ThresholdWords lists the reference broker's thresholds as "a=1, b=2"; "" if none is set.
func (s *Scenario) ThresholdWords() string {
	var words []string
	for _, t := range s.Thresholds.Each() {
		if *t.Value > 0 {
			words = append(words, fmt.Sprintf("%s=%d", t.Name, *t.Value))
		}
	}
	return strings.Join(words, ", ")
}

// DrawnWords says what the seed has chosen for this plan, apart from thresholds and faults.
func (s *Scenario) DrawnWords(from *Scenario) []string {
	var words []string
	if s.Flush != from.Flush {
		words = append(words, "flush: none, so records are not synced, and one node at a time loses power")
	}
	for i, t := range from.Topics {
		if t.DrawRetention {
			words = append(words, fmt.Sprintf("%s keeps records for %s", t.Name, s.Topics[i].Retention))
		}
	}
	return words
}

// drawWords are the lines of Explain about thresholds, and about what is left to the seed.
func (s *Scenario) drawWords() []string {
	var out []string
	if words := s.ThresholdWords(); words != "" {
		out = append(out, "  thresholds of the reference broker: "+words)
	}
	if len(s.ProfileThresholds) > 0 {
		out = append(out, "  thresholds of a profile's server: "+SettingWords(s.ProfileThresholds))
	}
	if s.Draw.Thresholds {
		out = append(out, "  the seed draws small thresholds: nodes take and install snapshots, roll segments and read from disk")
	}
	if s.Draw.Flush {
		out = append(out, "  with one seed in four, the reference broker leaves records to the kernel")
	}
	if s.Draw.Extremes {
		out = append(out, "  the seed gives a profile's server a few extreme settings")
	}
	return out
}
