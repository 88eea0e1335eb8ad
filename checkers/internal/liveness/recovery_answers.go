package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// commitReach is the time in which a commit reaches all healthy nodes. A fault that came later may
// have kept it from some.
const commitReach = 250 * time.Millisecond

// deletionHoldsUp is how long a deleted topic can keep a broker of Kafka from applying the metadata
// log. It waits for a write of its group coordinator and then of its share coordinator, and each
// takes 5 s to fail while a replica in sync is away.
const deletionHoldsUp = 10 * time.Second

// slowWrite is a write of a plain producer that waited at a node.
type slowWrite struct {
	judge.Partition
	id, line       string
	producer       uint32
	node           int32
	sent, complete int64
	answered       bool

	// freed is when nothing held it up any more, by the committed states of its partition.
	freed int64
	by    *judge.ISRAt // the state that freed it; nil if none held it up, or none freed it
	bound time.Duration
}

// slowWrites finds those of the loaded partition. Older runs did not record when writes were sent.
func (c *recovery) slowWrites(p judge.Partition, states []judge.ISRAt) (out []slowWrite) {
	for _, i := range c.slow {
		op := c.sent.At(i)
		q := op.Produce
		w := slowWrite{
			Partition: p, id: op.ID, line: judge.OperationLine(op), producer: q.Producer, node: op.Node,
			sent: q.Sent, complete: op.Complete, answered: op.Outcome == history.OK, freed: judge.Never,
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
func (c *recovery) freed(w *slowWrite, states []judge.ISRAt) (at int64, by *judge.ISRAt) {
	holds := func(s *judge.ISRAt) bool {
		var away []int32
		for _, f := range c.activeIn(judge.Window{From: w.sent, To: max(w.sent, s.Time)}) {
			away = append(away, f.Nodes...)
		}
		// Only the reference broker is known to answer at once if too few replicas are left.
		tooFew := !c.Traits().NodeEvents && len(s.ISR) < cmp.Or(c.Topic(w.Topic).MinISR, c.Run.Contract.MinISR)
		return s.Leader == w.node && (tooFew || slices.ContainsFunc(s.ISR, func(id int32) bool { return slices.Contains(away, id) }))
	}
	now, later := splitAt(states, w.sent)
	if now == nil || !holds(now) {
		return w.sent, nil
	}
	for i := range later {
		if s := &later[i]; !holds(s) {
			return s.Time, s
		}
	}
	return judge.Never, nil
}

// answerDue returns from when an answer is due, and its bound. In virtual time nothing is late by
// chance. There it counts from the leader's own report, and may take a few times as long as the
// partition's writes took before the fault.
func (c *recovery) answerDue(w *slowWrite) (from int64, bound time.Duration) {
	const lookBack, times, slack = 5 * time.Second, 4, 100 * time.Millisecond
	loose, active := c.Traits().Bounds.Answer, c.activeIn(judge.Window{From: w.sent, To: w.freed})
	// While a peer is silent, a broker of Kafka can apply the metadata log seconds late.
	silent := func(f *history.Fault) bool { return chaos.Does(f.Kind, chaos.Freezing, chaos.Cutting, chaos.Holding) }
	if c.Traits().MetadataLog && slices.ContainsFunc(active, silent) {
		loose = max(loose, c.Traits().Bounds.Failover)
	}
	if !c.Traits().VirtualTime || len(active) == 0 {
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
	reports := c.leading[w.Partition]
	i := slices.IndexFunc(reports, func(l leading) bool {
		return l.node == w.node && l.epoch == w.by.LeaderEpoch && l.time >= w.freed-int64(commitReach) &&
			l.told.Event().Body.(*history.Partition).PartitionEpoch >= w.by.PartitionEpoch
	})
	if usual == 0 || i < 0 || reports[i].time+int64(tight) > w.freed+int64(loose) {
		return w.freed, loose
	}
	return max(w.freed, reports[i].time), tight
}

// heldUpByDeletions has grounds if topics that were deleted during a fault explain a late answer.
func (c *recovery) heldUpByDeletions(w *slowWrite, cause *history.Fault, over time.Duration) []judge.Grounds {
	if !c.Traits().MetadataLog {
		return nil
	}
	deleted := int64(len(c.Timeline().Deletions(judge.Window{From: cause.Asked, To: w.freed})))
	if over > time.Duration(deleted)*deletionHoldsUp {
		return nil
	}
	return []judge.Grounds{{
		Excuse: judge.ExcuseDeletion, Place: fmt.Sprint("n", w.node), Window: judge.Window{From: w.freed, To: w.complete},
		Why: fmt.Sprintf("it had to clean up after %s while a replica was unavailable", judge.Plural(deleted, "deleted topic")),
	}}
}

// activeIn are the faults that can hinder writes in a window.
func (c *recovery) activeIn(w judge.Window) []*history.Fault {
	return slices.DeleteFunc(slices.Clone(c.WriteFaults()), func(f *history.Fault) bool {
		return f.Asked == 0 || f.Asked > w.To || f.Healed != 0 && f.Healed < w.From
	})
}

// lateAnswers judges writes from the event that enables their answer. The bounds that count from
// a fault are far longer, and clients hide a lost wake-up by their time-outs.
func (c *recovery) lateAnswers(all []slowWrite) {
	if len(c.Run.Noise) > 0 {
		return
	}
	slices.SortStableFunc(all, func(a, b slowWrite) int { return cmp.Compare(a.sent, b.sent) })
	type report struct {
		judge.Partition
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
			bound = max(bound, c.Traits().Bounds.Answer)
		}
		if from == judge.Never {
			continue
		}
		cause := c.onlyAway(w, judge.Window{From: from, To: from + int64(bound)})
		switch took := time.Duration(w.complete - from); {
		case cause == nil:
		case took <= bound:
			c.slowAnswer = max(c.slowAnswer, took)
		case !told[report{w.Partition, w.by.Index}]:
			pleas := c.heldUpByDeletions(w, cause, took-bound)
			told[report{w.Partition, w.by.Index}] = pleas == nil // an excused write hides no later one
			facts := lateAfter(cause, w.Partition, bound, from, w.complete).By(w.node)
			facts.Unfinished = !w.answered
			c.late(judge.KindAnswerLate, from, facts, []int32{w.node}, c.stillWaiting(w, took, bound),
				[]string{w.line, judge.EventLine(c.Entries().First(w.by.Index))}, pleas...)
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
func (c *recovery) onlyAway(w *slowWrite, due judge.Window) (cause *history.Fault) {
	needed := func(id int32) bool { return id == w.node || slices.Contains(w.by.ISR, id) }
	away := map[int32]bool{}
	for _, f := range c.activeIn(judge.Window{From: w.sent - int64(c.failoverBound()), To: due.To}) {
		if len(f.Nodes) == 0 || slices.ContainsFunc(f.Nodes, needed) {
			return nil
		}
		if f.Healed != 0 && f.Healed < w.sent {
			continue
		}
		steady := f.Proven() && f.Effective <= w.freed-int64(commitReach) && (f.HealAsked == 0 || f.Effective+f.Lasted() >= due.To)
		if !takesAway(f) || !steady {
			return nil
		}
		for _, id := range f.Nodes {
			away[id] = true
		}
		cause = f
	}
	if !c.Run.Spares(slices.Collect(maps.Keys(away))) {
		return nil
	}
	return cause
}

func (c *recovery) stillWaiting(w *slowWrite, took, bound time.Duration) string {
	event := fmt.Sprintf("the ISR shrank to %s", judge.NodeNames(w.by.ISR))
	if w.by.Leader != w.node {
		event = fmt.Sprintf("n%d ceased to be the leader", w.node)
	}
	return fmt.Sprintf("%s: %s at %s, but n%d left the waiting write %s without an answer for %s more, above %s",
		w.Partition, event, c.Clock(w.by.Time), w.node, w.id, took.Round(time.Millisecond), bound)
}
