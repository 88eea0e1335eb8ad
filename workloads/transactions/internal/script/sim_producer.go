package script

import (
	"slices"
	"time"

	"soak/history"
)

// producer makes one transaction after the other.
type producer struct {
	*identity
	topic          string
	fence, abandon Period
	overtaken      int
	current        *process // nil or cut: the next transaction needs another
	// committed: since it last abandoned a transaction. Until then it has no trouble of its own, or
	// on a bad network nothing else would be left of a run.
	committed bool
	// givenUp is the partition of the last write that got no answer, -1 if none. It is left alone: if
	// that write opened a transaction late, the producer's next marker there would hide that it hangs.
	givenUp int32
}

// run begins transactions until the load is over.
func (p *producer) run() {
	p.fence = p.period(p.FenceEvery)
	if p.last.Producer == 1 { // consumers stand still while it is open, so one producer is enough
		p.abandon = p.period(p.AbandonEvery).FirstAfter(p.env.Now(), p.AbandonFirst)
	}
	for !p.env.LoadOver.IsSet() {
		if p.current == nil || p.current.IsCut() {
			p.replace()
		} else {
			p.transact()
		}
	}
}

// replace starts a successor, and reports whether the load has lasted for that.
func (p *producer) replace() bool {
	return p.env.Until(p.env.LoadOver, func() { p.current = p.start() })
}

func (p *producer) transact() {
	t := p.current.begin()
	defer t.leave()
	var first *write
	order := p.shuffled()
	for partitions := range slices.Chunk(order[:p.Writes], p.Together()) {
		p.env.Sleep(p.Pause)
		written, err := p.write(t, partitions)
		if err != nil {
			p.givenUp = partitions[0]
			t.giveUp()
			t.record(err)
			return
		}
		if first == nil {
			first = written
		}
	}
	p.env.Sleep(p.Pause)
	switch {
	case p.committed && p.abandon.Due(p.env.Now()):
		t.op.Abandoned, p.committed = true, false
		t.Cut()
		t.record(nil)
		p.awaitAbort(first)
	case p.committed && p.fence.Due(p.env.Now()):
		p.overtake(t, order[p.Writes:])
	default:
		t.record(t.end(p.rand.Intn(100) >= p.Aborts))
		p.committed = p.committed || t.op.Result == history.TxnCommitted
	}
}

// shuffled is the partitions that a transaction may write to.
func (p *producer) shuffled() []int32 {
	order := make([]int32, 0, p.Partitions)
	for n := range p.Partitions {
		if n != p.givenUp || p.Writes == int(p.Partitions) {
			order = slices.Insert(order, p.rand.Intn(len(order)+1), n)
		}
	}
	return order
}

// write returns the first of its writes.
func (p *producer) write(t *transaction, partitions []int32) (*write, error) {
	var writes []*write
	for _, n := range partitions {
		writes = append(writes, t.add(history.TopicPartition{Topic: p.topic, Partition: n}, slices.Repeat([]int64{NoSource}, p.Batch)))
	}
	return writes[0], t.send(writes)
}

// overtake starts a successor while the transaction is open. The old process does not know, and
// goes on: it may write to one of the unused partitions, and tries to commit.
func (p *producer) overtake(t *transaction, unused []int32) {
	if !p.replace() {
		return
	}
	t.op.Fenced = true
	p.env.Sleep(time.Microsecond) // of two things in one instant, no checker knows the order
	var err error
	// The write fails, and then no commit is tried. So the first time has none.
	if p.overtaken++; len(unused) > 0 && p.overtaken%3 == 2 {
		_, err = p.write(t, unused[:1])
	}
	if err == nil {
		err = t.end(true)
	}
	t.Cut()
	t.record(err)
}

// awaitAbort waits until consumers can read past a write. A successor that started before would
// abort the transaction itself, and hide a coordinator that never does.
func (p *producer) awaitAbort(w *write) {
	for p.stable.last[w.to] <= w.offset && !p.env.LoadOver.IsSet() {
		p.env.WaitFor(p.env.LoadOver, RetryPause)
	}
}
