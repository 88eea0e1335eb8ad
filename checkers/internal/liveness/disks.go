package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// This file judges writes during and after the faults of a profile's disks: see judge/disks.go.

// underBadDisk judges a partition while a fault refuses or delays a node's calls.
func (c *progress) underBadDisk(f *history.Fault, p judge.Partition, states []judge.ISRAt) {
	o := c.overlapOf(f, history.PlainWrite()...)
	promised := judge.OutageBounds.In(c.Run) && 2*len(f.Nodes) < c.Run.Nodes
	for _, s := range c.stretches(o, c.failoverBound()) {
		owed := c.sparesEnough(f, p, states)
		if !s.alone {
			owed = slices.Contains(timesWith(c.hasMinISR, c.statesOf(p, o.nodes()), s.Window, s.away), s.Window)
		}
		c.judgeBadDisk(f, p, s.Window, promised && owed, states)
	}
}

// judgeBadDisk judges a part of a disk's fault. owed says that the other nodes can take writes.
func (c *progress) judgeBadDisk(f *history.Fault, p judge.Partition, w judge.Window, owed bool, states []judge.ISRAt) {
	// A follower holds writes up until it has lagged for too long.
	bound := c.bound() + c.Traits().Bounds.Lag
	for _, silence := range c.silences(w) {
		if silence.Length() <= int64(judge.ClientSlack) {
			continue
		}
		led := c.ledByFaulty(f, p, states, silence)
		c.hungLeader(f, p, judge.Window{From: silence.From, To: led}, owed)
		if rest := (judge.Window{From: led, To: silence.To}); owed && rest.Length() > int64(bound) {
			c.gap(f, p, rest, bound, states)
		}
	}
	if owed && w.Length() >= int64(bound) {
		c.judged++
	}
}

// sparesEnough reports whether a partition was in sync, and takes writes without a fault's nodes.
func (c *progress) sparesEnough(f *history.Fault, p judge.Partition, states []judge.ISRAt) bool {
	if c.Traits().ClientsOnly {
		return c.owesWrites(f, p)
	}
	before, _ := splitAt(states, f.Asked)
	return before != nil && before.Full() && c.takesWrites(p.Topic, before.ISR, f.Nodes)
}

// ledByFaulty is until when a node of the fault ran and led, in a time without a write. It is the
// beginning of that time if none did. Behind a gateway any node may have led.
func (c *progress) ledByFaulty(f *history.Fault, p judge.Partition, states []judge.ISRAt, w judge.Window) int64 {
	type term struct {
		from   int64
		leader int32
	}
	var terms []term
	for _, s := range states {
		terms = append(terms, term{s.Time, s.Leader})
	}
	if c.Traits().ClientsOnly {
		terms = nil
		for _, e := range c.named[p] {
			terms = append(terms, term{e.Time, e.Body.(*history.PartitionSeen).Leader})
		}
	}
	until := w.From
	for _, node := range f.Nodes {
		var led []judge.Window
		for i, t := range terms {
			to := w.To
			if i+1 < len(terms) {
				to = min(to, terms[i+1].from)
			}
			if from := max(t.from, w.From); from < to && (t.leader == node || c.Traits().OneAddress) {
				led = append(led, judge.Window{From: from, To: to})
			}
		}
		for _, up := range judge.Without(led, c.Timeline().Down(node)) {
			until = max(until, up.To)
		}
	}
	return until
}

// hungLeader reports a leader that ran on with a bad disk and acknowledged nothing. That is a
// violation only if the profile promises a failover, and another node could have led.
func (c *progress) hungLeader(f *history.Fault, p judge.Partition, w judge.Window, owed bool) {
	bound, promised := judge.ClientSlack, owed && c.Traits().Bounds.BadDisk > 0
	if promised {
		bound += c.Traits().Bounds.BadDisk + c.Traits().Bounds.Client
	}
	tried := c.from(w.From)
	if w.Length() <= int64(bound) || len(tried) == 0 || tried[0].invoke > w.To-int64(judge.ClientSlack) {
		return
	}
	facts := lateAfter(f, p, bound, w.From, w.To)
	facts.Unfinished = !c.ackedAt(w.To)
	took := time.Duration(w.Length()).Round(time.Millisecond)
	sentence := fmt.Sprintf("%s: no write was acknowledged for %s, while %s ran on as its leader under %s", p, took, judge.NodeNames(f.Nodes), theFault(f))
	pleas := c.waits.Explain(p, w, bound)
	if !promised {
		why := fmt.Sprintf("its leader had a bad disk and acknowledged nothing for %s; no failover is promised for that", took)
		pleas = []judge.Grounds{{Excuse: judge.ExcuseBadDisk, Place: p.String(), Window: w, Why: why}}
	}
	c.late(judge.KindNoWrites, w.From, facts, f.Nodes, sentence, []string{c.line(tried[0])}, pleas...)
}

// backgroundWork is how long a started node takes to run its periodic tasks once. Kafka's first
// checks of retention and checkpoints come after 30 s.
const backgroundWork = 30 * time.Second

// repair is a node whose files a fault has damaged, after the healing.
type repair struct {
	fault *history.Fault
	node  int32
	led   bool
}

// repairs lists the last repair of each node.
func (c *recovery) repairs() (all []repair) {
	for _, f := range c.Faults() {
		if f.Healed == 0 || !c.DamagesFiles(f) {
			continue
		}
		for _, node := range f.Nodes {
			all = slices.DeleteFunc(all, func(r repair) bool { return r.node == node && r.fault.Healed < f.Healed })
			all = append(all, repair{fault: f, node: node})
		}
	}
	return all
}

// noteLeaders finds the repaired nodes that have acknowledged a write of the loaded partition. One
// that leads and acknowledges nothing misses the bounds of recovery and progress.
func (c *recovery) noteLeaders(all []repair) {
	for i := range all {
		r := &all[i]
		r.led = r.led || slices.ContainsFunc(c.from(r.fault.Healed), func(w write) bool { return w.ok && c.sent.At(int(w.i)).Node == r.node })
	}
}

// unjudged says what the run has not shown of repaired nodes, as the end of a reason.
func (c *recovery) unjudged(all []repair) (words string) {
	for _, r := range all {
		if !r.led && !c.Traits().OneAddress {
			words += fmt.Sprintf("; not judged: %s as a leader after %s", judge.NodeName(r.node), theFault(r.fault))
		}
		if ran := time.Duration(c.LoadEnd() - r.fault.Healed); ran < backgroundWork {
			words += fmt.Sprintf("; %s ran for only %s after %s, so its background work may not have met the damage", judge.NodeName(r.node), max(ran, 0).Round(time.Second), theFault(r.fault))
		}
	}
	return words
}
