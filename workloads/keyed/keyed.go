// Package keyed is the workload of a compacted topic. Plain, idempotent and transactional producers
// write records with keys, and tombstones. Other clients read from any offset and any replica, look
// up offsets, and delete the oldest records. The checker keyed-logs judges what they record. Only
// package catalogue imports it.
//
// Each client has its own idea of the leaders, and keeps it until a request fails. So patient
// clients stay with deposed leaders.
package keyed

import (
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/input/yamlfile"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "keyed", New: func() workload.Settings { return new(settings) },
	Simulated: true, Extra: true,
	DrawSimulated: workload.Draw{OneIn: 3, Settings: drawSimulated},
	DrawReal:      workload.Draw{OneIn: 3, Settings: drawReal},
}

// kept is how long tombstones stay that no run outlasts.
const kept = 30 * 24 * time.Hour

func drawSimulated(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{
		Partitions: int32(r.Between(1, 2)), Policy: gen.Pick(r, policyCompact, policyBoth, policyBoth, policyBoth, policyDelete),
		Every: gen.Pick(r, 300*time.Millisecond, 500*time.Millisecond), Segment: gen.Pick(r, time.Second, 3*time.Second),
		Tombstones: gen.Pick(r, 100*time.Millisecond, time.Second, 6*time.Second, kept), Lag: gen.Pick(r, 0, 0, 0, 5*time.Second),
		Transactions: !r.OneIn(3), Patience: gen.Pick(r, 2*time.Second, 7*time.Second, 15*time.Second),
	}
}

// drawReal keeps tombstones and markers. A Kafka replica that is away for longer than they stay
// keeps the records that they have deleted or aborted, which is no news.
func drawReal(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	return &settings{
		Partitions: int32(r.Between(1, 4)), Policy: gen.Pick(r, policyCompact, policyBoth, policyBoth, policyDelete),
		Every: 300 * time.Millisecond, Segment: 4 * time.Second, Tombstones: kept, Lag: gen.Pick(r, 0, 0, 5*time.Second),
		Transactions: slices.Contains(sketch.Used, workload.Transactions), Patience: gen.Pick(r, 7*time.Second, 15*time.Second),
	}
}

// settings are the entry keyed of a scenario's workloads.
type settings struct {
	Partitions   int32 // 0: the workload is off
	Policy       cleanupPolicy
	Every        time.Duration // between the requests of one client
	Segment      time.Duration // segment.ms
	Tombstones   time.Duration // delete.retention.ms
	Lag          time.Duration // min.compaction.lag.ms
	Transactions bool
	Patience     time.Duration

	AllEpochs      bool // the final read asks where each leader epoch ends
	NoMaxTimestamp bool // nobody looks it up
	Aged           bool // some timestamps are near their limits
	// PromptCompaction holds another server to the reference broker's time for compaction.
	PromptCompaction bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "partitions", &s.Partitions, 2, 0, 64)
	yamlfile.Value(o, "policy", &s.Policy, policyBoth, parsePolicy)
	o.Duration("every", &s.Every, 300*time.Millisecond, 10*time.Millisecond, time.Minute)
	o.Duration("segment", &s.Segment, 3*time.Second, 100*time.Millisecond, 5*time.Second)
	o.Duration("tombstones", &s.Tombstones, kept, time.Millisecond, kept)
	o.Duration("lag", &s.Lag, 0, 0, 5*time.Second)
	o.Flag("transactions", &s.Transactions)
	o.Duration("patience", &s.Patience, 7*time.Second, time.Second, 30*time.Second)
	o.Flag("all_epochs", &s.AllEpochs)
	o.Flag("prompt_compaction", &s.PromptCompaction)
	o.Flag("no_max_timestamp", &s.NoMaxTimestamp)
	o.Flag("portable", new(bool)) // stored scenarios have it
	o.Flag("aged", &s.Aged)
	if s.Aged && s.Policy != policyDelete {
		o.Fail("aged", "add policy: delete", "aged: timestamps far from now would confuse the rules of compaction")
	}
}

func parsePolicy(word string) (cleanupPolicy, error) {
	if p := cleanupPolicy(word); p == policyCompact || p == policyDelete || p == policyBoth {
		return p, nil
	}
	return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown policy %q", word), Hint: "policy: compact, delete or both"}
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Partitions > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	line := fmt.Sprintf("records with keys in %d partitions, every %s", s.Partitions, s.Every)
	if s.Policy != policyDelete {
		line += "; they are compacted"
	}
	if s.Policy != policyCompact {
		line += "; a client deletes the oldest"
	}
	if s.Aged {
		line += "; some timestamps are near their limits"
	}
	return line
}

// Payloads implements workload.Recording. They have no minimum: a server may refuse the topic.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{
		{Kind: history.KindKeyedTopic}, {Kind: history.KindKeyedWrite}, {Kind: history.KindKeyedEnd},
		{Kind: history.KindKeyedRead}, {Kind: history.KindKeyedLookup},
	}
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *settings) { s.Transactions = false }, func(s *settings) { s.Partitions = 1 })
}

// Without implements coordinator.Sparing.
func (s *settings) Without(f workload.Feature) workload.Settings {
	c := *s
	c.Transactions = c.Transactions && f != workload.Transactions
	return &c
}

// Avoid implements workload.Avoiding.
func (s *settings) Avoid(t kafkabugs.Trigger) workload.Settings {
	c := *s
	switch t {
	case kafkabugs.MaxTimestamp:
		c.NoMaxTimestamp = true
	case kafkabugs.LateWrites, kafkabugs.CompressedTransactions:
		c.Transactions = false
	}
	return &c
}

// ExpectCompaction implements workload.Compacting.
func (s *settings) ExpectCompaction() workload.Settings {
	c := *s
	c.PromptCompaction = true
	return &c
}

// Demands implements workload.Demanding. A segment stays for about two minutes, until it is
// compacted or deleted, and then closed.
func (s *settings) Demands() workload.Demands {
	return workload.Demands{Idempotent: true, Files: int(s.Partitions) * int(2*time.Minute/max(s.Segment, s.Every, time.Second))}
}
