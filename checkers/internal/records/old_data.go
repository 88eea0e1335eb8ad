package records

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	kindOldTopicLost = "old-topic-lost"        // the cluster no longer knows the old topic
	kindOldDuplicate = "old-record-duplicated" // the old topic has a record of its idempotent producer twice
)

// OldData is a line of the table of checkers.
var OldData = &judge.Entry{
	Info: judge.Info{
		ID: "old-data", Family: "old-data",
		Short: "what is old stays intact",
		What:  "during a long run, old records and committed offsets survive, and long-lived clients keep working",
	},
	Needs: judge.OwnTopics(history.KindOldData),
	Logs:  []string{judge.OffsetsLog},
	Kinds: judge.Kinds{judge.KindOldRecordsLost: "at_fault partition", kindOldDuplicate: "at_fault partition", judge.KindOldOffsetLost: "partition", kindOldTopicLost: "partition"},
	New:   func(b judge.Base) judge.Checker { return &oldData{Base: b} },
}

// oldData judges a cluster that has recovered. Only the loss of a last copy excuses anything.
type oldData struct {
	judge.Base
	looks, reads int64
	age          time.Duration
	missing      []string
}

// Operation implements Checker.
func (c *oldData) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	o, is := op.Payload().(*history.OldDataOp)
	if !is {
		return
	}
	p := judge.Partition{Topic: o.Topic, Partition: o.Partition}
	if op.Outcome != history.OK {
		c.missing = append(c.missing, fmt.Sprintf("the old %s of %s could not be verified: %s", o.Part, p, op.Error))
		return
	}
	c.looks++
	c.age = max(c.age, time.Duration(op.Invoke-o.Since).Round(time.Second))
	switch o.Part {
	case history.OldRecords:
		c.reads++
		c.records(op, o, p)
	case history.OldOffset:
		if !o.OffsetKept() {
			sentence := fmt.Sprintf("the group that has lasted for %s has the offset %d in %s, and it had committed %d", c.age, o.Fetched, p, o.Committed)
			c.Suspect(judge.Anomaly{Violation: judge.ShownBy(judge.KindOldOffsetLost, nil, judge.About(p), sentence, op), Written: o.Since})
		}
	}
}

func (c *oldData) records(op *history.Operation, o *history.OldDataOp, p judge.Partition) {
	if o.Gone {
		c.Report(kindOldTopicLost, nil, judge.About(p), fmt.Sprintf("the topic %s, which nobody has deleted, is gone after %s", o.Topic, c.age), op)
		return
	}
	nodes, facts := []int32{op.Node}, judge.About(p).By(op.Node)
	if count, first := o.Missing(); count > 0 {
		sentence := fmt.Sprintf("n%d lacks %s of %s from offset %d on, which were acknowledged up to %s ago", op.Node, judge.Plural(count, "record"), p, first, c.age)
		c.Suspect(judge.Anomaly{Violation: judge.ShownBy(judge.KindOldRecordsLost, nodes, facts, sentence, op), Written: o.Since})
	}
	bySequence := slices.SortedFunc(slices.Values(o.Read), func(a, b history.Span) int { return cmp.Compare(a.Seq, b.Seq) })
	for i := 1; i < len(bySequence) && o.Idempotent; i++ {
		if before, s := bySequence[i-1], bySequence[i]; s.Seq < before.Seq+uint64(before.Count) {
			c.Report(kindOldDuplicate, nodes, facts, fmt.Sprintf("n%d has the old producer's record %d twice in %s", op.Node, s.Seq, p), op)
			return
		}
	}
}

// Finish implements Checker.
func (c *oldData) Finish() judge.Verdict {
	if c.reads == 0 && c.missing == nil {
		c.missing = []string{"no old record was read"}
	}
	return c.Verdict(c.looks, "looks", fmt.Sprintf("what has lasted for %s was intact in %s", c.age, judge.Plural(c.looks, "look")), c.missing)
}
