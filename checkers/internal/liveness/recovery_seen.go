package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// This file judges the recovery of a server without a metadata log. Its evidence is what clients
// see: the leaders in Metadata responses, and acknowledgements.

// askedWithin is how late a new leader may be seen. Each broker is asked four times a second.
const askedWithin = time.Second

func (c *recovery) seeNamed(e *history.Event, b *history.PartitionSeen) {
	if !c.Traits().NamedLeaders {
		return
	}
	if c.named == nil {
		c.named = map[judge.Partition][]*history.Event{}
	}
	p := judge.Partition{Topic: b.Topic, Partition: b.Partition}
	c.named[p] = append(c.named[p], e)
}

// namedAt is what brokers last said of a partition before an instant, and what they said later.
func (c *recovery) namedAt(p judge.Partition, at int64) (last *history.Event, later []*history.Event) {
	for later = c.named[p]; len(later) > 0 && later[0].Time <= at; later = later[1:] {
		last = later[0]
	}
	return last, later
}

// owesWrites reports whether a partition must take writes again while a fault lasts. It must if its
// storage is shared, or if the fault spares enough of its ISR.
func (c *recovery) owesWrites(f *history.Fault, p judge.Partition) bool {
	last, _ := c.namedAt(p, f.Asked)
	if last == nil {
		return false
	}
	was := last.Body.(*history.PartitionSeen)
	return was.Leader >= 0 && (c.Traits().OneCopy || c.takesWrites(p.Topic, was.ISR, f.Nodes))
}

// seenFailover judges a partition whose leader a fault has taken away. It has failed over once a
// healthy node is named as its leader, or a write is acknowledged that began during the fault.
// Behind a gateway any partition may have been the node's, and only writes show its return.
func (c *recovery) seenFailover(f *history.Fault, p judge.Partition) {
	if !c.leavesMajority(f) {
		return
	}
	since := c.ledSince(f, c.statesOf(p, c.Run.NodeIDs()))
	last, later := c.namedAt(p, since)
	if last == nil {
		return
	}
	before := state.Polled(last.Body.(*history.PartitionSeen), last.Time).AsListed()
	if before.Leader < 0 || !c.hasHeir(before, f.Nodes) {
		return
	}
	leader, bound := before.Leader, c.failoverBound()+askedWithin
	if c.Traits().OneAddress {
		bound = c.writeBound()
	} else if !slices.Contains(f.Nodes, leader) {
		return
	}
	o, from := c.overlapOf(f, history.PlainWrite()...), max(f.Effective, since)
	o.active.From = from
	limit := from + int64(bound)
	back, tried := c.servedAgain(f, from, later)
	if back != 0 && back <= min(limit, o.active.To) {
		c.slowFailover = max(c.slowFailover, time.Duration(back-from))
		c.countFailover(nil)
		return
	}
	triedInTime := tried != nil && tried.invoke <= limit-int64(judge.ClientSlack)
	if o.active.To < limit || (c.Traits().OneAddress && !triedInTime) {
		c.cut++
		return
	}
	bound, pleas := c.extendFailover(o, p, bound, back)
	c.countFailover(pleas)
	if c.Traits().OneAddress {
		pleas = append(pleas, c.waits.Explain(p, judge.Window{From: from, To: cmp.Or(back, o.active.To)}, bound)...)
		c.late(judge.KindWriteLate, from, lateAfter(f, p, bound, from, back), f.Nodes,
			fmt.Sprintf("%s: no write was acknowledged within %s of %s", p, bound, theFault(f)), []string{c.line(*tried)}, pleas...)
		return
	}
	c.late(judge.KindFailoverLate, from, lateAfter(f, p, bound, from, back), []int32{leader},
		fmt.Sprintf("%s: no healthy node took over from %s within %s of %s, and no write was acknowledged", p, judge.NodeName(leader), bound, theFault(f)),
		[]string{judge.EventLine(last)}, pleas...)
}

// servedAgain is when clients first saw that a partition does without the nodes of a fault, 0 if
// never. tried is the first write that began during the fault.
func (c *recovery) servedAgain(f *history.Fault, from int64, later []*history.Event) (at int64, tried *write) {
	for _, e := range later {
		if to := e.Body.(*history.PartitionSeen).Leader; to > 0 && int(to) <= c.Run.Nodes && !slices.Contains(f.Nodes, to) {
			at = max(e.Time, from)
			break
		}
	}
	writes := c.from(from)
	for i := range writes {
		w := &writes[i]
		if at != 0 && w.invoke > at {
			break
		}
		if tried = cmp.Or(tried, w); w.ok && (at == 0 || w.complete < at) {
			at = w.complete
		}
	}
	return at, tried
}

// boundISRs are the states by which a replica's return is timed. Polled ones count only if the
// profile promises a time. Kafka needs its metadata log, which shows when deletions hold it up.
func (c *recovery) boundISRs(p judge.Partition) []judge.ISRAt {
	t, timeline := c.Traits(), c.Timeline()
	promised := t.ClientsOnly && !t.MayLag && !t.MayResend && !t.SharedStorage && !t.OneCopy
	if len(timeline.Log(p)) > 0 || timeline.SourceOf(p) != judge.Polled || !promised {
		return timeline.Log(p)
	}
	var polled []judge.ISRAt
	for _, e := range c.named[p] {
		polled = append(polled, state.Polled(e.Body.(*history.PartitionSeen), e.Time))
	}
	return polled
}

// shownIn is the entry or the poll that has a state.
func (c *recovery) shownIn(p judge.Partition, s *judge.ISRAt) *history.Event {
	if s.Index != 0 {
		return c.Entries().First(s.Index)
	}
	poll, _ := c.namedAt(p, s.Time)
	return poll
}
