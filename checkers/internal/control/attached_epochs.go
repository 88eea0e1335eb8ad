package control

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
)

// attachedEpochs is epoch-monotonic for clusters that Soak did not start. It knows leaders only from the
// brokers' answers, four times a second, so it can miss a leader. One that it saw is evidence.
type attachedEpochs struct {
	judge.Base
	leaders map[seenEpoch]*history.Event // the first answer that named the epoch's leader
	highest int32
	parts   map[judge.Partition]bool
	stale   staleEpochs
}

type seenEpoch struct {
	judge.Partition
	epoch int32
}

func newAttachedEpochs(b judge.Base) judge.Checker {
	return &attachedEpochs{
		Base: b, leaders: map[seenEpoch]*history.Event{},
		parts: map[judge.Partition]bool{}, stale: staleEpochs{answered: map[judge.Replica][]*history.Operation{}},
	}
}

func (c *attachedEpochs) Operation(op *history.Operation) { c.stale.take(op) }

func (c *attachedEpochs) Event(e *history.Event) {
	b, ok := e.Body.(*history.PartitionSeen)
	if !ok || b.Leader < 0 {
		return
	}
	c.highest = max(c.highest, b.LeaderEpoch)
	key := seenEpoch{judge.Partition{Topic: b.Topic, Partition: b.Partition}, b.LeaderEpoch}
	c.parts[key.Partition] = true
	first := c.leaders[key]
	if first == nil {
		c.leaders[key] = e
		return
	}
	if was := first.Body.(*history.PartitionSeen).Leader; was != b.Leader {
		c.Report(KindEpochLeaders, []int32{was, b.Leader}, judge.About(key.Partition).InEpoch(b.LeaderEpoch),
			fmt.Sprintf("leader epoch %d of %s-%d has two leaders: %s and %s", b.LeaderEpoch, b.Topic, b.Partition, judge.NodeName(was), judge.NodeName(b.Leader)), first, e)
	}
}

// Finish implements Checker. Servers without leader epochs always answer with the same one.
func (c *attachedEpochs) Finish() judge.Verdict {
	staleServed(&c.Base, &c.stale)
	if c.highest <= 0 || c.Totals.Violations == 0 && len(c.leaders) == len(c.parts) {
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "no leader epoch rose while Soak watched"}
	}
	return c.Verdict(int64(len(c.leaders)), "leader epochs", "each leader epoch had one leader, as far as the brokers' answers show", nil)
}
