package txn

import (
	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/broker/partlog/batch"
)

// End is EndTxn before version 5. The epoch stays, so a late request cannot be told from one for
// the next transaction, and ends that: KAFKA-17754 is a flaw of this protocol.
func (c *Coordinator) End(id string, p Producer, commit bool, done func(code int16)) {
	t := c.ids[id]
	switch code := t.check(p); {
	case code != errNone:
		c.answer(code, done)
	case t.State != ongoing:
		c.answer(t.repeats(commit), done)
	case !c.host.Writable():
		done(errNotAvailable)
	default:
		t.Marker = p
		c.prepare(t, commit)
		c.answer(errNone, done)
	}
}

// repeats is the answer to a request for an end that was decided already.
func (t *transaction) repeats(commit bool) int16 {
	if t.State.decided() && t.State.committed() == commit {
		return errNone
	}
	return errInvalidState
}

// EndAndBump is EndTxn from version 5 on: it answers the producer's next epoch (KIP-890).
func (c *Coordinator) EndAndBump(id string, p Producer, commit bool, done func(Producer, int16)) {
	if c.host.Injected(bugs.EndKeepsEpoch) {
		c.host.Hit(bugs.EndKeepsEpoch)
		c.End(id, p, commit, func(code int16) { done(p, code) })
		return
	}
	c.endAndBump(id, p, commit, -1, done)
}

// endAndBump has a producer id to spare, or -1.
func (c *Coordinator) endAndBump(id string, p Producer, commit bool, spare int64, done func(Producer, int16)) {
	again := func(spare int64) { c.endAndBump(id, p, commit, spare, done) }
	fail := func(code int16) { done(Nobody, code) }
	t := c.ids[id]
	code := t.check(p)
	repeated := code == errFenced && p == t.Previous && t.State.decided() && t.Producer.Epoch <= lastEpoch
	switch {
	case repeated && t.repeats(commit) == errNone && c.host.Injected(bugs.EndRetryFenced):
		c.host.Hit(bugs.EndRetryFenced)
		c.answer(code, fail)
	case repeated && t.repeats(commit) == errNone:
		c.give(t.Producer, done)
	case repeated:
		c.answer(errInvalidState, fail)
	case code != errNone:
		c.answer(code, fail)
	case t.State.prepared():
		c.park(t, func() { again(spare) }, fail)
	case t.State != ongoing && commit:
		c.answer(errInvalidState, fail)
	case !c.host.Writable():
		fail(errNotAvailable)
	case p.Epoch == lastEpoch && spare < 0:
		c.withID(again, fail)
	default:
		t.Previous, t.Marker, t.Producer = p, p.next(), p.next()
		if p.Epoch == lastEpoch {
			t.Producer = Producer{ID: spare}
		}
		if t.State == ongoing {
			c.prepare(t, commit)
		} else { // the client cannot know whether a write of its has begun one
			t.State = completeAbort
			c.store(t)
		}
		c.give(t.Producer, done)
	}
}

// fence aborts an ongoing transaction at a new epoch. previous may ask for that epoch.
func (c *Coordinator) fence(t *transaction, previous Producer) {
	t.Producer, t.Previous = t.Producer.next(), previous
	t.Marker = t.Producer
	c.prepare(t, false)
}

func (c *Coordinator) prepare(t *transaction, commit bool) {
	t.unwatch()
	t.State = prepareAbort
	if commit {
		t.State = prepareCommit
	}
	c.store(t)
	c.markWhenReplicated(t)
}

// markWhenReplicated writes no marker for an outcome that the next coordinator might not know.
func (c *Coordinator) markWhenReplicated(t *transaction) {
	c.host.Replicated(func(ok bool) {
		switch {
		case c.closed:
		case !ok:
			c.markWhenReplicated(t)
		case len(t.parts) == 0:
			c.host.After(0, func() { c.complete(t) })
		default:
			left := len(t.parts)
			for _, part := range t.parts {
				c.mark(t, part, func() {
					if left--; left == 0 {
						c.complete(t)
					}
				})
			}
		}
	})
}

func (c *Coordinator) mark(t *transaction, part meta.PartitionID, done func()) {
	c.cluster.Mark(part, t.Marker, batch.Marker{Commit: t.State.committed(), Number: t.Number}, func(ok bool) {
		switch {
		case c.closed:
		case ok:
			done()
		default:
			c.host.After(markRetry, func() { c.mark(t, part, done) })
		}
	})
}

func (c *Coordinator) complete(t *transaction) {
	committed := t.State.committed()
	t.State, t.parts = completeAbort, nil
	if committed {
		t.State = completeCommit
	}
	c.open--
	c.store(t)
	for _, p := range t.unpark() {
		p.again()
	}
}
