package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// Nodes report the role of a replica after each change of its leader. For example:
//
//	n2 applies entry 812: orders-0 is led by n2 from leader epoch 3 on
//	n2 reports its other partitions for 3 s, but never that it leads orders-0 in epoch 3
//
// Clients see the same as without any leader. But there the election is at fault, and here it is
// the elected node.

// atOnce is how close in time elections of one node are reported as one violation: a node's death
// may move hundreds of partitions.
const atOnce = 5 * time.Second

// elected are the elections that nodes applied, until they report their role in them. Each node
// reports the roles of its replicas from its registration on: earlier entries are the past.
type elected struct {
	of   map[judge.Boot]*electedBoot
	idle []unheeded
}

// electedBoot is what one boot of a node has reported.
type electedBoot struct {
	works   int64 // time of its first report of a replica, 0 if none
	last    int64 // time of its last event
	waiting map[judge.Partition]unheeded
}

// unheeded is a change of leader that a node applied without reporting its role in it.
type unheeded struct {
	judge.Boot
	p        judge.Partition
	leader   int32
	epoch    int32
	from, to int64 // the time in which it should have led
	event    *history.Event
}

func (x *elected) boot(e *history.Event) *electedBoot {
	b := x.of[judge.Boot{Node: e.Node, Number: e.Boot}]
	if b == nil {
		b = &electedBoot{waiting: map[judge.Partition]unheeded{}}
		x.of[judge.Boot{Node: e.Node, Number: e.Boot}] = b
	}
	b.last = max(b.last, e.Time)
	return b
}

// see takes every event of a node.
func (x *elected) see(e *history.Event, isRecord func(judge.Partition) bool) {
	if e.Node == 0 {
		return
	}
	b := x.boot(e)
	switch body := e.Body.(type) {
	case *history.Apply:
		for i := range body.Changes {
			if p := (judge.Partition{Topic: body.Changes[i].Topic, Partition: body.Changes[i].Partition}); isRecord(p) {
				x.changed(b, p, &body.Changes[i], e)
			}
		}
	case *history.Partition:
		b.works = cmp.Or(b.works, e.Time)
		p := judge.Partition{Topic: body.Topic, Partition: body.Partition}
		if w, ok := b.waiting[p]; ok && body.LeaderEpoch >= w.epoch && (body.Role == judge.PartitionRoleLeader || w.leader != e.Node) {
			delete(b.waiting, p)
		}
	case *history.Snapshot:
		if _, ok := judge.ReplacedBySnapshot(e); ok {
			clear(b.waiting) // it may hold other leaders
		}
	}
}

// changed takes a partition's new state, as one node applied it.
func (x *elected) changed(b *electedBoot, p judge.Partition, ch *history.PartitionChange, e *history.Event) {
	w, waits := b.waiting[p]
	if waits && !ch.Gone && ch.LeaderEpoch == w.epoch {
		return // only its ISR changed
	}
	if waits {
		x.over(b, w, e.Time)
		delete(b.waiting, p)
	}
	if !ch.Gone && ch.Leader > 0 && slices.Contains(ch.Replicas, e.Node) {
		b.waiting[p] = unheeded{Boot: judge.Boot{Node: e.Node, Number: e.Boot}, p: p, leader: ch.Leader, epoch: ch.LeaderEpoch, from: e.Time, event: e}
	}
}

// over notes an epoch that ended before the node reported its role in it.
func (x *elected) over(b *electedBoot, w unheeded, to int64) {
	if b.works == 0 {
		return
	}
	w.from, w.to = max(w.from, b.works), to
	x.idle = append(x.idle, w)
}

// neverLed reports the nodes that had the time for a failover, and stayed in their old roles. It
// returns these times for each partition.
func (c *recovery) neverLed() map[judge.Partition][]judge.Window {
	for _, b := range c.elected.of {
		for _, w := range b.waiting {
			c.elected.over(b, w, b.last)
		}
	}
	idle := slices.DeleteFunc(c.elected.idle, func(w unheeded) bool {
		return w.to-w.from < int64(c.failoverBound()) || !c.Events().Complete(w.Boot) || c.Events().Unsorted(w.Boot) ||
			slices.ContainsFunc(c.leading[w.p], func(l leading) bool { return l.node == w.Node && l.epoch == w.epoch })
	})
	type election struct {
		p     judge.Partition
		epoch int32
	}
	ledByNone := map[election]bool{}
	for _, w := range idle {
		if w.leads() {
			ledByNone[election{w.p, w.epoch}] = true
		}
	}
	idle = slices.DeleteFunc(idle, func(w unheeded) bool { return !w.leads() && ledByNone[election{w.p, w.epoch}] })
	slices.SortFunc(idle, func(a, b unheeded) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(judge.Btoi(b.leads()), judge.Btoi(a.leads())), cmp.Compare(a.from, b.from), state.ComparePartitions(a.p, b.p))
	})
	out := map[judge.Partition][]judge.Window{}
	atOneTime := func(first, next *unheeded, _ int) bool {
		return next.leads() == first.leads() && next.Node == first.Node && next.from <= first.from+int64(atOnce)
	}
	for _, run := range judge.Runs(idle, atOneTime) {
		c.reportIdle(run)
		for _, w := range run {
			out[w.p] = append(out[w.p], judge.Window{From: w.from, To: w.to})
		}
	}
	return out
}

func (w *unheeded) leads() bool { return w.leader == w.Node }

// reportIdle reports the changes that passed by one node at about one time.
func (c *recovery) reportIdle(idle []unheeded) {
	first := idle[0]
	kind, at := judge.KindNeverLed, c.Clock(first.from)
	sentence := fmt.Sprintf("%s was elected leader of %s (leader epoch %d) at %s and never led", judge.NodeName(first.Node), first.p, first.epoch, at)
	if !first.leads() {
		kind = judge.KindNeverFollowed
		sentence = fmt.Sprintf("%s was elected leader of %s (leader epoch %d), which %s knew at %s, and %s never followed it", judge.NodeName(first.leader), first.p, first.epoch, judge.NodeName(first.Node), at, judge.NodeName(first.Node))
	}
	if n := len(idle); n > 1 {
		var names []string
		for _, w := range idle[1:min(n, judge.MaxListed)] {
			names = append(names, w.p.String())
		}
		sentence += fmt.Sprintf("; the same happened to %s (%s", judge.Plural(int64(n-1), "other partition"), strings.Join(names, ", "))
		if n > judge.MaxListed {
			sentence += ", …"
		}
		sentence += ")"
	}
	facts := judge.About(first.p).InEpoch(first.epoch).By(first.Node).Overdue(c.failoverBound(), first.to-first.from)
	v := judge.Violation{Kind: kind, Time: first.from, Nodes: []int32{first.Node}, Facts: facts, Sentence: sentence, Evidence: []string{judge.EventLine(first.event)}}
	c.Suspect(judge.Anomaly{Violation: v, During: judge.Window{From: first.from, To: first.to}})
}

// explained reports whether a partition had an elected leader that did not lead, during a fault or
// in the time to recover from it. That was reported, and what follows from it is no news.
func (c *recovery) explained(f *history.Fault, idle []judge.Window) bool {
	until := cmp.Or(f.Healed, f.Effective+f.Lasted()) + int64(max(c.writeBound(), c.ISRBound()))
	return slices.ContainsFunc(idle, func(w judge.Window) bool { return w.From <= until && f.Asked <= w.To })
}
