package core

import (
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/broker/partlog/batch"
)

// Decisions of injected bugs that would crowd the handlers of their requests.

// joinSilence is how long join-unanswered lasts. It ends, so that a long run finds the group
// healthy at its end, and only a checker of the time between can see the stall.
const joinSilence = 200 * time.Second

// injected reports whether a bug is on, and then counts the decision as changed.
func (n *Node) injected(b bugs.Bug) bool {
	on := n.cfg.Bugs.Has(b)
	if on {
		n.bugHit(b)
	}
	return on
}

// lagsBehindDisk is the bug sequence-when-durable: a batch of the producer does not count yet.
func (n *Node) lagsBehindDisk(r *replica, producer int64) bool {
	return n.cfg.Bugs.Has(bugs.SequenceWhenDurable) && slices.ContainsFunc(r.cache.batches, func(b cachedBatch) bool {
		if b.next <= r.durable {
			return false
		}
		h, err := batch.ParseHeader(b.data)
		return err == nil && h.ProducerID == producer && !h.Control() && n.injected(bugs.SequenceWhenDurable)
	})
}

// restarted reports whether the node has run on its data directory before.
func (n *Node) restarted() bool { return n.cfg.Boot > 1 }

// ignoresJoin is the bug join-unanswered. This node must be the group's coordinator.
func (n *Node) ignoresJoin(group string) bool {
	if !n.cfg.Bugs.Has(bugs.JoinUnanswered) {
		return false
	}
	s, _ := n.shardOf(GroupsTopic, group)
	if s.r.state.LeaderEpoch == 0 || n.now-s.opened >= int64(joinSilence) {
		return false
	}
	n.bugHit(bugs.JoinUnanswered)
	return true
}

// starves is the bug committed-fetch-starved: the fetch gets no records of r.
func (n *Node) starves(c *fetchCall, r *replica) bool {
	return n.cfg.Bugs.Has(bugs.CommittedFetchStarved) && c.committed() && r.state.LeaderEpoch > 0 &&
		c.req.MaxWaitMillis > 0 && c.req.MinBytes > 0
}

// swapBatch is the bug previous-batch-served. data is what a fetch has read from r's cache. Only a
// batch with as many records can stand in for it, or the offsets would give the bug away.
func (n *Node) swapBatch(c *fetchCall, r *replica, data []byte) []byte {
	if !n.cfg.Bugs.Has(bugs.PreviousBatchServed) || c.kind != fetchConsumer {
		return data
	}
	h, err := batch.ParseHeader(data)
	if err != nil || h.Size != int64(len(data)) || h.Control() {
		return data
	}
	i, cached := r.cache.find(h.BaseOffset - 1)
	if !cached {
		return data
	}
	previous := slices.Clone(r.cache.batches[i].data)
	if p, err := batch.ParseHeader(previous); err != nil || p.Control() || p.Records != h.Records {
		return data
	}
	n.bugHit(bugs.PreviousBatchServed)
	batch.SetOffsetAndEpoch(previous, h.BaseOffset, h.LeaderEpoch)
	return previous
}

// handOverWrongly has the bugs of a planned change of leader. The replica has its new state, and
// still its old role.
func (n *Node) handOverWrongly(r *replica, former int32) {
	from := n.sessionOf(former)
	planned := from != nil && r.state.Leader != former && (slices.Contains(r.state.ISR, former) || from.leaving)
	r.forgottenBelow = 0
	if planned && n.cfg.Bugs.Has(bugs.HandoverForgetsBatches) {
		r.forgottenBelow = r.end
	}
	if planned && len(r.waitHW) > 0 && n.injected(bugs.HandoverUnknownError) {
		waiting := r.waitHW
		r.waitHW = nil
		for _, p := range waiting {
			n.produceFailed(p, errUnknownServer)
		}
	}
}
