package checkers

import (
	"fmt"

	"soak/history"
)

// attachedEpochs is epoch-monotonic for clusters that Soak did not start. It knows leaders only from the
// brokers' answers, four times a second, so it can miss a leader. One that it saw is evidence.
type attachedEpochs struct {
	violations
	leaders map[seenEpoch]*history.Event // the first answer that named the epoch's leader
	highest int32
	parts   map[partition]bool
	stale   staleEpochs
}

type seenEpoch struct {
	partition
	epoch int32
}

func newAttachedEpochs(s *shared) *attachedEpochs {
	return &attachedEpochs{
		violations: violations{shared: s, id: EpochMonotonic}, leaders: map[seenEpoch]*history.Event{},
		parts: map[partition]bool{}, stale: staleEpochs{answered: map[replica][]*history.Operation{}},
	}
}

func (c *attachedEpochs) Operation(op *history.Operation) { c.stale.take(op) }

func (c *attachedEpochs) Event(e *history.Event) {
	b, ok := e.Body.(*history.PartitionSeen)
	if !ok || b.Leader < 0 {
		return
	}
	c.highest = max(c.highest, b.LeaderEpoch)
	key := seenEpoch{partition{Topic: b.Topic, Number: b.Partition}, b.LeaderEpoch}
	c.parts[key.partition] = true
	first := c.leaders[key]
	if first == nil {
		c.leaders[key] = e
		return
	}
	if was := first.Body.(*history.PartitionSeen).Leader; was != b.Leader {
		c.report(KindEpochLeaders, []int32{was, b.Leader}, about(key.partition).inEpoch(b.LeaderEpoch),
			fmt.Sprintf("leader epoch %d of %s-%d has two leaders: %s and %s", b.LeaderEpoch, b.Topic, b.Partition, node(was), node(b.Leader)), first, e)
	}
}

// Finish implements Checker. Servers without leader epochs always answer with the same one.
func (c *attachedEpochs) Finish() Verdict {
	c.staleServed(&c.stale)
	if c.highest <= 0 || c.totals.Violations == 0 && len(c.leaders) == len(c.parts) {
		return Verdict{Checker: c.id, Outcome: NotApplicable, Reason: "no leader epoch rose while Soak watched"}
	}
	return c.verdict(int64(len(c.leaders)), "leader epochs", "each leader epoch had one leader, as far as the brokers' answers show", nil)
}
