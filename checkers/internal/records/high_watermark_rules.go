package records

import (
	"cmp"
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history"
)

// kindHighUnderMin: a leader raised the high watermark while the ISR was below
// min.insync.replicas.
const kindHighUnderMin = "high-watermark-under-min-isr"

// Event keeps the truncations below a high watermark, which may have risen since the replica's last
// state, and the topics whose minimum may have changed.
func (c *highWatermark) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Truncation:
		if b.To < b.HighWatermark && len(c.cuts) < judge.MaxWaiting {
			c.cuts[cutOf{judge.Boot{Node: e.Node, Number: e.Boot}, e.Seq + 1}] = e
		}
	case *history.Work:
		c.keepsMinimum = true
	case *history.Apply:
		if b.Command == "alter_configs" && c.Topic(b.Key) != nil {
			c.altered[b.Key] = true
		}
	}
}

// cutOf is the state that a replica reports directly after a truncation.
type cutOf struct {
	judge.Boot
	seq uint64
}

// cutBelow reports a truncation below the high watermark, if one led to this state.
func (c *highWatermark) cutBelow(b judge.Boot, e *history.Event, applied uint64) bool {
	by := c.cuts[cutOf{b, e.Seq}]
	if by == nil {
		return false
	}
	t := by.Body.(*history.Truncation)
	c.wentBack(e, applied, judge.ShownBy(judge.KindHighBack, []int32{e.Node}, judge.DoneBy(e).At(t.To, t.HighWatermark-1),
		fmt.Sprintf("n%d truncated its log of %s to offset %d, below its high watermark %d, to follow n%d", e.Node, t.TopicPartition, t.To, t.HighWatermark, t.Leader), by, e))
	return true
}

// underMinISR checks that a leader's high watermark stands while fewer replicas are in sync than
// min.insync.replicas (KIP-966). It may reach what the node had at its start, as it is not stored.
func (c *highWatermark) underMinISR(p judge.Partition, before, e *history.Event, found int64) {
	topic, states := c.Topic(p.Topic), c.Timeline().Log(p)
	if before == nil || !c.IsRecord(p) || len(states) == 0 || c.altered[p.Topic] {
		return
	}
	was, view := before.Body.(*history.Partition), e.Body.(*history.Partition)
	least := min(cmp.Or(topic.MinISR, c.Run.Contract.MinISR), len(states[0].Replicas))
	if view.Role == judge.PartitionRoleLeader && was.Role == view.Role && was.PartitionEpoch == view.PartitionEpoch &&
		len(view.ISR) < least && view.HighWatermark > max(was.HighWatermark, found) {
		c.Report(kindHighUnderMin, []int32{e.Node}, judge.DoneBy(e).At(was.HighWatermark, view.HighWatermark-1),
			fmt.Sprintf("n%d raised the high watermark of %s from %d to %d with the ISR %s, though min.insync.replicas is %d",
				e.Node, p, was.HighWatermark, view.HighWatermark, judge.NodeNames(view.ISR), least), before, e)
	}
}
