package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// This file extends the bounds of a fault that overlaps another one, or follows it closely. The
// bound begins anew when the cluster has had a failover's time to recover from the other fault:
//
//	n2 is back at 10 s, and is killed at 13 s. The bound for a failover is 8 s.
//	The bound begins at 18 s, so another node must lead by 26 s.

// doubtfulAfter is how many bounds an outage may last beside faults that should not have caused
// it. Such faults only slow the cluster, or have ended. A longer outage is inconclusive.
const doubtfulAfter = 2

// overlap is a fault together with the other faults that may delay the cluster's response to it.
type overlap struct {
	fault  *history.Fault
	active judge.Window // in which the fault was surely in effect, under load
	others []*history.Fault
}

// stretch is a part of a fault in which the cluster must work without the nodes that are away.
type stretch struct {
	judge.Window
	away  []int32
	alone bool // no other fault came before its end
}

// isrRule reports whether a partition in this state can do its work without some nodes.
type isrRule func(state judge.ISRAt, away []int32) bool

// overlapOf finds the other faults. Faults of requests count only if they hit the given ones, on
// which the evidence depends.
func (c *recovery) overlapOf(f *history.Fault, evidence ...history.Request) overlap {
	o := overlap{fault: f, active: judge.Window{From: f.Effective, To: min(f.Effective+f.Lasted(), c.LoadEnd())}}
	for _, other := range withoutMoves(c.Hindering(evidence...)) {
		began := other.Asked != 0 && other.Asked < o.active.To
		if other != f && began && !c.recoveredBy(other, f.Asked) {
			o.others = append(o.others, other)
		}
	}
	return o
}

// recoveredBy reports whether a fault no longer affects the cluster at an instant. On a cluster
// that Soak did not start, a fault ends when all replicas are in sync. A metadata log shows when
// they are.
func (c *recovery) recoveredBy(f *history.Fault, at int64) bool {
	if f.Healed == 0 || f.Healed > at {
		return false
	}
	if f.Request != "" || f.Healed+int64(c.failoverBound()) <= at {
		return true
	}
	return c.Traits().FaultsAwaitSync || (c.Traits().MetadataLog && allInSync(c.Shared, at))
}

// stretches splits a fault at the other faults, and leaves out a margin after each. While another
// fault only takes nodes away, the cluster must go on working if a majority is left.
func (c *recovery) stretches(o overlap, margin time.Duration) []stretch {
	if o.active.Length() == 0 {
		return nil
	}
	var cuts []judge.Window
	for _, other := range o.others {
		whole := judge.Window{From: other.Asked, To: judge.Never}
		if other.Healed != 0 && !o.mayBeEndedBy(other) {
			whole.To = other.Healed + int64(margin)
		}
		if !outage(other) || !other.Proven() || other.HealAsked == 0 || o.mayBeEndedBy(other) {
			cuts = append(cuts, whole)
			continue
		}
		cuts = append(cuts,
			judge.Window{From: whole.From, To: other.Effective + int64(margin)},
			judge.Window{From: other.Effective + other.Lasted(), To: whole.To})
	}
	var all []stretch
	for _, w := range judge.Without([]judge.Window{o.active}, cuts) {
		s := stretch{Window: w, away: o.fault.Nodes, alone: true}
		for _, other := range o.others {
			if other.Asked >= w.To {
				continue
			}
			s.alone = false
			if other.Healed == 0 || other.Healed > w.From {
				s.away = slices.Concat(s.away, judge.Except(other.Nodes, s.away))
			}
		}
		if len(s.away) == len(o.fault.Nodes) || c.sparesMajority(s.away) {
			all = append(all, s)
		}
	}
	return all
}

// mayBeEndedBy reports whether healing another fault of the same node may heal this one too.
func (o overlap) mayBeEndedBy(other *history.Fault) bool {
	sharesNode := len(judge.Except(other.Nodes, o.fault.Nodes)) < len(other.Nodes)
	together := judge.Overlapping(other, judge.Window{From: o.fault.Asked, To: o.active.To})
	return sharesNode && together && chaos.HealEachOther(other.Kind, o.fault.Kind)
}

// nodes are those that any of the faults has hit.
func (o overlap) nodes() []int32 {
	nodes := o.fault.Nodes
	for _, other := range o.others {
		nodes = slices.Concat(nodes, other.Nodes)
	}
	return nodes
}

// timesWith lists the parts of a window in which a partition's state satisfies a rule.
func timesWith(rule isrRule, states []judge.ISRAt, w judge.Window, away []int32) []judge.Window {
	now, later := splitAt(states, w.From)
	satisfied := now != nil && rule(*now, away)
	var times []judge.Window
	for _, s := range later {
		if s.Time > w.To || rule(s, away) == satisfied {
			continue
		}
		if satisfied {
			times = append(times, judge.Window{From: w.From, To: s.Time})
		}
		w.From, satisfied = max(w.From, s.Time), !satisfied
	}
	if satisfied {
		times = append(times, w)
	}
	return times
}

// hasHeir is the isrRule for a failover: a healthy replica may be elected. Without a metadata log,
// the server may also need enough replicas for a write, as a raft group does.
func (c *recovery) hasHeir(s judge.ISRAt, away []int32) bool {
	t := c.Traits()
	if t.OneCopy || t.OneAddress {
		return c.hasMinISR(s, away)
	}
	inSync := len(judge.Except(s.ISR, away)) > 0
	return inSync && (!t.ClientsOnly || c.hasMinISR(s, away) || c.takesWrites(s.Topic, s.Replicas, away))
}

// hasMinISR is the isrRule for writes: enough healthy replicas are in sync, or storage is shared.
func (c *recovery) hasMinISR(s judge.ISRAt, away []int32) bool {
	return c.Traits().OneCopy || c.takesWrites(s.Topic, s.ISR, away)
}

// statesOf are a partition's states from the metadata log, or else from polls. Some servers list no
// ISR while nobody leads. Such a poll is skipped if the last ISR has a node that no fault has hit.
func (c *recovery) statesOf(p judge.Partition, hit []int32) []judge.ISRAt {
	if !c.Traits().ClientsOnly {
		return c.Timeline().Log(p)
	}
	var states []judge.ISRAt
	hasSpared := false
	for _, e := range c.named[p] {
		poll := e.Body.(*history.PartitionSeen)
		if len(poll.ISR) == 0 && hasSpared {
			continue
		}
		hasSpared = len(judge.Except(poll.ISR, hit)) > 0
		states = append(states, state.Polled(poll, e.Time))
	}
	return states
}

// extendFailover is for a failover that missed its plain bound. done is when it happened, 0 or less
// if never. It returns the bound that was missed in spite of the other faults. If none was, it
// returns the plain bound, and the grounds that excuse it.
func (c *recovery) extendFailover(o overlap, p judge.Partition, bound time.Duration, done int64) (time.Duration, []judge.Grounds) {
	leaderless := o.active
	if done > 0 {
		leaderless.To = min(leaderless.To, done-1)
	}
	states := c.statesOf(p, o.nodes())
	for _, s := range c.stretches(o, c.failoverBound()) {
		times := []judge.Window{s.Window}
		if !s.alone {
			times = timesWith(c.hasHeir, states, s.Window, s.away)
		}
		for _, w := range times {
			needed := c.withElections(o.fault.Asked, w.From, bound)
			if w.Within(leaderless).Length() >= int64(needed) {
				return time.Duration(w.From-o.active.From).Round(time.Millisecond) + needed, nil
			}
		}
	}
	bound = c.withElections(o.fault.Asked, o.active.From, bound)
	return bound, c.blameOthers(o, p, c.hasHeir, leaderless, bound)
}

// blameOthers has the grounds for an outage that other faults kept from missing its bound.
func (c *recovery) blameOthers(o overlap, p judge.Partition, rule isrRule, outage judge.Window, bound time.Duration) []judge.Grounds {
	g := judge.Grounds{Excuse: judge.ExcuseOtherFault, Place: p.String(), Window: outage, Why: "other faults extended the bound"}
	states := c.statesOf(p, o.nodes())
	o.others = slices.DeleteFunc(slices.Clone(o.others), onlySlows)
	var unexplained int64
	for _, s := range c.stretches(o, 0) {
		for _, w := range timesWith(rule, states, s.Window, s.away) {
			unexplained += w.Within(outage).Length()
		}
	}
	if unexplained > doubtfulAfter*int64(bound) {
		g.Excuse = judge.ExcuseLittleCalm
		g.Why = fmt.Sprintf("enough nodes were up for %s of the outage, but other faults came between or slowed them", time.Duration(unexplained).Round(time.Second))
	}
	return []judge.Grounds{g}
}

// onlySlows reports whether a fault leaves all nodes running and connected.
func onlySlows(f *history.Fault) bool {
	return !chaos.KindOf(f.Kind).FailsReads &&
		chaos.Does(f.Kind, chaos.Straining, chaos.Shaping, chaos.Losing, chaos.Slowing, chaos.Resetting, chaos.Crashing)
}

// countFailover counts a failover as judged, unless other faults excuse it.
func (c *recovery) countFailover(pleas []judge.Grounds) {
	if pleas != nil {
		c.cut++
		return
	}
	c.judged++
	c.failovers++
}

// writeAcrossFaults judges a partition whose bound for a write the next fault has interrupted. That
// fault's end starts a new bound. But if faults follow each other closely, none ever runs out. So
// the times between them are added up, as far as clients tried in vain.
func (c *recovery) writeAcrossFaults(f *history.Fault, p judge.Partition, bound time.Duration) {
	writes := c.from(f.Healed)
	silence := judge.Window{From: f.Healed, To: c.LoadEnd()}
	for _, w := range writes {
		if w.invoke > silence.To {
			break
		}
		if w.ok {
			silence.To = min(silence.To, w.complete)
		}
	}
	if silence.Length() <= int64(bound) {
		return
	}
	var lost int64
	var tried *write
	for _, calm := range c.Calm(judge.ForBounds).Sending(history.PlainWrite()...).Until(silence.To) {
		calm = calm.Within(silence)
		if calm.Length() > int64(bound) {
			break // the fault before it has a bound that runs out
		}
		var tries judge.Window
		for i, w := range writes {
			if w.invoke >= calm.To {
				break
			}
			if w.complete > calm.From {
				tries = tries.Span(judge.Window{From: w.invoke, To: w.complete})
				tried = cmp.Or(tried, &writes[i])
			}
		}
		lost += tries.Within(calm).Length()
	}
	if lost <= int64(bound) {
		return
	}
	why := fmt.Sprintf("no fault was active for %s of the outage, but faults came between", time.Duration(lost).Round(time.Second))
	pleas := append(c.waits.Explain(p, silence, bound), judge.Grounds{Excuse: judge.ExcuseLittleCalm, Place: p.String(), Window: silence, Why: why})
	c.writeLate(f, p, bound, tried, pleas...)
}
