package checkers

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"soak/history"
)

// KindAnswerLate is a write that waited for a replica that is away. Then the ISR shrank, or another
// node became the leader, and the write still got no answer.
const KindAnswerLate = "answer-late"

// commitReach is the time in which a commit reaches all healthy nodes. A fault that came later may
// have kept it from some.
const commitReach = 250 * time.Millisecond

// never is the time of what did not happen.
const never = math.MaxInt64

// slowWrite is a write of a plain producer that waited at a node.
type slowWrite struct {
	partition
	id, line       string
	producer       uint32
	node           int32
	sent, complete int64
	answered       bool

	// freed is when nothing held it up any more, by the committed states of its partition.
	freed int64
	by    *isrAt // the state that freed it; nil if none held it up, or none freed it
	bound time.Duration
}

// slowWrites finds those of the loaded partition. Older runs did not record when writes were sent.
func (c *recovery) slowWrites(p partition, states []isrAt) (out []slowWrite) {
	for _, i := range c.slow {
		op := c.sent.At(i)
		q := op.Produce
		w := slowWrite{
			partition: p, id: op.ID, line: opLine(op), producer: q.Producer, node: op.Node,
			sent: q.Sent, complete: op.Complete, answered: op.Outcome == history.OK, freed: never,
		}
		if op.Throttle == 0 {
			w.freed, w.by = c.freed(&w, states)
		}
		if w.by != nil {
			w.freed, w.bound = c.answerDue(&w)
		}
		out = append(out, w)
	}
	return out
}

// freed finds the event that enables a write's answer.
func (c *recovery) freed(w *slowWrite, states []isrAt) (at int64, by *isrAt) {
	holds := func(s *isrAt) bool {
		var away []int32
		for _, f := range c.activeIn(window{w.sent, max(w.sent, s.time)}) {
			away = append(away, f.Nodes...)
		}
		// Only the reference broker is known to answer at once if too few replicas are left.
		tooFew := !c.traits().nodeEvents && len(s.ISR) < cmp.Or(c.topic(w.Topic).MinISR, c.run.Contract.MinISR)
		return s.Leader == w.node && (tooFew || slices.ContainsFunc(s.ISR, func(id int32) bool { return slices.Contains(away, id) }))
	}
	now, later := splitAt(states, w.sent)
	if now == nil || !holds(now) {
		return w.sent, nil
	}
	for i := range later {
		if s := &later[i]; !holds(s) {
			return s.time, s
		}
	}
	return never, nil
}

// answerDue returns from when an answer is due, and its bound. In virtual time nothing is late by
// chance. There it counts from the leader's own report, and may take a few times as long as the
// partition's writes took before the fault.
func (c *recovery) answerDue(w *slowWrite) (from int64, bound time.Duration) {
	const lookBack, times, slack = 5 * time.Second, 4, 100 * time.Millisecond
	loose, active := c.traits().bounds.answer, c.activeIn(window{w.sent, w.freed})
	if !c.traits().virtualTime || len(active) == 0 {
		return w.freed, loose
	}
	var usual time.Duration
	began := slices.MinFunc(active, func(a, b *history.Fault) int { return cmp.Compare(a.Asked, b.Asked) }).Asked
	for _, x := range c.from(began - int64(lookBack)) {
		if x.invoke >= began {
			break
		}
		if x.ok && x.complete < began {
			usual = max(usual, time.Duration(x.complete-x.invoke))
		}
	}
	tight := (slack + times*usual).Round(time.Millisecond)
	reports := c.leading[w.partition]
	i := slices.IndexFunc(reports, func(l leading) bool {
		return l.node == w.node && l.epoch == w.by.LeaderEpoch && l.time >= w.freed-int64(commitReach) &&
			l.told.Event().Body.(*history.Partition).PartitionEpoch >= w.by.PartitionEpoch
	})
	if usual == 0 || i < 0 || reports[i].time+int64(tight) > w.freed+int64(loose) {
		return w.freed, loose
	}
	return max(w.freed, reports[i].time), tight
}

// activeIn are the faults that can hinder writes in a window.
func (c *recovery) activeIn(w window) []*history.Fault {
	return slices.DeleteFunc(slices.Clone(c.writeFaults()), func(f *history.Fault) bool {
		return f.Asked == 0 || f.Asked > w.to || f.Healed != 0 && f.Healed < w.from
	})
}

// lateAnswers judges writes from the event that enables their answer. The bounds that count from
// a fault are far longer, and clients hide a lost wake-up by their time-outs.
func (c *recovery) lateAnswers(all []slowWrite) {
	if len(c.run.Noise) > 0 {
		return
	}
	slices.SortStableFunc(all, func(a, b slowWrite) int { return cmp.Compare(a.sent, b.sent) })
	type report struct {
		partition
		index uint64
	}
	told := map[report]bool{}
	for i := range all {
		w := &all[i]
		if w.by == nil || w.complete < w.freed {
			continue
		}
		from, bound := turnOf(w, all), w.bound
		if from > w.freed { // the bound is not made for the other partition
			bound = c.traits().bounds.answer
		}
		if from == never {
			continue
		}
		cause := c.onlyAway(w, window{from, from + int64(bound)})
		switch took := time.Duration(w.complete - from); {
		case cause == nil:
		case took <= bound:
			c.slowAnswer = max(c.slowAnswer, took)
		case !told[report{w.partition, w.by.index}]:
			told[report{w.partition, w.by.index}] = true
			facts := lateAfter(cause, w.partition, bound, from, w.complete).by(w.node)
			facts.Unfinished = !w.answered
			c.late(KindAnswerLate, from, facts, []int32{w.node}, c.stillWaiting(w, took, bound),
				[]string{w.line, eventLine(c.Entries().First(w.by.index))})
		}
	}
}

// turnOf is when a write and those before it on its connection were freed: a node answers each
// connection in order. The writes are sorted by the time of their sending.
func turnOf(w *slowWrite, all []slowWrite) int64 {
	turn := w.freed
	end, _ := slices.BinarySearchFunc(all, w.sent+1, func(x slowWrite, t int64) int { return cmp.Compare(x.sent, t) })
	for _, x := range slices.Backward(all[:end]) {
		if x.sent < w.sent-int64(time.Minute) { // no client waits so long
			break
		}
		if x.producer == w.producer && x.node == w.node && x.complete > w.freed {
			turn = max(turn, x.freed)
		}
	}
	return turn
}

// onlyAway returns the fault that held a write up, if nothing else can have: its node and the
// remaining ISR were healthy, and no fault began or ended while the answer was due.
func (c *recovery) onlyAway(w *slowWrite, due window) (cause *history.Fault) {
	needed := func(id int32) bool { return id == w.node || slices.Contains(w.by.ISR, id) }
	away := map[int32]bool{}
	for _, f := range c.activeIn(window{w.sent - int64(c.failoverBound()), due.to}) {
		if len(f.Nodes) == 0 || slices.ContainsFunc(f.Nodes, needed) {
			return nil
		}
		if f.Healed != 0 && f.Healed < w.sent {
			continue
		}
		steady := f.Proven() && f.Effective <= w.freed-int64(commitReach) && (f.HealAsked == 0 || f.Effective+f.Lasted() >= due.to)
		if !takesAway(f) || !steady {
			return nil
		}
		for _, id := range f.Nodes {
			away[id] = true
		}
		cause = f
	}
	if 2*len(away) >= c.run.Nodes {
		return nil
	}
	return cause
}

func (c *recovery) stillWaiting(w *slowWrite, took, bound time.Duration) string {
	event := fmt.Sprintf("the ISR shrank to %s", nodes(w.by.ISR))
	if w.by.Leader != w.node {
		event = fmt.Sprintf("n%d ceased to be the leader", w.node)
	}
	return fmt.Sprintf("%s: %s at %s, but n%d left the waiting write %s without an answer for %s more, above %s",
		w.partition, event, c.clock(w.by.time), w.node, w.id, took.Round(time.Millisecond), bound)
}
