package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// loggedFailover judges a failover by a server's metadata log. A fault may end as soon as the
// leader has moved, so only a late failover needs a fault that outlasts the bound.
func (c *recovery) loggedFailover(f *history.Fault, p judge.Partition, states []judge.ISRAt) {
	if !c.leavesMajority(f) {
		return
	}
	since := c.ledSince(f, states)
	before, after := splitAt(states, since)
	if before == nil || !slices.Contains(f.Nodes, before.Leader) || !before.Survives(f) {
		return
	}
	o, bound := c.overlapOf(f, history.PlainWrite()...), c.failoverBound()
	from := max(f.Effective, since)
	o.active.From = from
	limit := from + int64(c.withElections(f.Asked, from, bound))
	// A leader that is cut off from its followers may shrink the ISR to itself.
	heirless := slices.ContainsFunc(after, func(s judge.ISRAt) bool {
		return s.Time <= limit && s.Leader == before.Leader && !s.Survives(f)
	})
	switch took := c.takenOver(f, from, after); {
	case took != 0 && took <= min(limit, cmp.Or(f.Healed, limit)):
		c.slowFailover = max(c.slowFailover, time.Duration(took-from))
		c.countFailover(nil)
	case heirless:
	case o.active.To < limit:
		c.cut++
	default:
		bound, pleas := c.extendFailover(o, p, bound, took)
		c.countFailover(pleas)
		c.late(judge.KindFailoverLate, from, lateAfter(f, p, bound, from, took), []int32{before.Leader},
			fmt.Sprintf("%s: no healthy node of %s took over from %s within %s of %s", p, judge.NodeNames(before.ISR), judge.NodeName(before.Leader), bound, theFault(f)),
			[]string{judge.EventLine(c.Entries().First(before.Index))}, pleas...)
	}
}

// ledSince is when a fault's node got a partition that it did not lead when the fault was asked
// for. A node may be elected until its session expires. In all other cases it is the time of
// asking.
func (c *recovery) ledSince(f *history.Fault, states []judge.ISRAt) int64 {
	before, after := splitAt(states, f.Asked)
	if before != nil && slices.Contains(f.Nodes, before.Leader) {
		return f.Asked
	}
	until := f.Effective + min(f.Lasted(), int64(c.failoverBound()))
	for _, s := range after {
		if s.Time < until && slices.Contains(f.Nodes, s.Leader) {
			return s.Time
		}
	}
	return f.Asked
}

// takenOver finds when a healthy node led, 0 if never. An entry bears the time at which Soak
// read it, which is seconds late if the fault hit the controller. So a write that a healthy node
// acknowledged counts as well.
func (c *recovery) takenOver(f *history.Fault, from int64, after []judge.ISRAt) (at int64) {
	healthy := func(id int32) bool { return c.Run.IsNode(id) && !slices.Contains(f.Nodes, id) }
	if i := slices.IndexFunc(after, func(s judge.ISRAt) bool { return healthy(s.Leader) }); i >= 0 {
		at = after[i].Time
	}
	for _, w := range c.from(from) {
		if at != 0 && w.invoke > at {
			break
		}
		isEarlier := at == 0 || w.complete < at
		if w.ok && isEarlier && healthy(c.sent.At(int(w.i)).Node) {
			at = w.complete
		}
	}
	return at
}

// leavesMajority reports whether a fault takes a minority of brokers away.
func (c *recovery) leavesMajority(f *history.Fault) bool {
	return outage(f) && c.sparesMajority(f.Nodes)
}

// sparesMajority reports whether the cluster can elect leaders without some nodes. In a run that
// does not count its dedicated controllers, nobody may be left to elect without one.
func (c *recovery) sparesMajority(away []int32) bool {
	withController := c.Traits().DedicatedControllers && c.Run.Controllers() == 0 && len(away) > 1 && int(slices.Max(away)) > c.Run.Nodes
	return c.Run.Spares(away) && !withController
}

// splitAt returns a partition's state at an instant, nil if it had none, and its later states.
func splitAt(states []judge.ISRAt, at int64) (now *judge.ISRAt, later []judge.ISRAt) {
	for len(states) > 0 && states[0].Time <= at {
		now, states = &states[0], states[1:]
	}
	return now, states
}

// allInSync reports whether the ISRs of all record partitions were full at an instant.
func allInSync(s *judge.Shared, at int64) bool {
	for p := range s.Partitions() {
		states := s.Timeline().Log(p)
		if now, _ := splitAt(states, at); states != nil && (now == nil || !now.Full()) {
			return false
		}
	}
	return true
}

// lagBound is how long a follower may hold up writes after a fault that it survived with its
// session.
func (c *recovery) lagBound(f *history.Fault) time.Duration {
	if takesAway(f) {
		return 0
	}
	return c.Traits().Bounds.Lag
}
