package txn

import (
	"math"
	"time"

	"soak/broker/bugs"
	"soak/history"
)

// Init is InitProducerId. A new instance names Nobody, and fences whoever had the id. A producer
// that names itself gets its next epoch (KIP-360). Either way an open transaction is aborted first.
func (c *Coordinator) Init(id string, timeoutMillis int32, was Producer, done func(Producer, int16)) {
	switch {
	case id == "" || len(id) > MaxIDBytes || (was.ID < 0) != (was.Epoch < 0):
		done(Nobody, errInvalidRequest)
	case timeoutMillis <= 0 || time.Duration(timeoutMillis)*time.Millisecond > MaxTimeout:
		done(Nobody, errInvalidTimeout)
	default:
		c.init(id, timeoutMillis, was, -1, done)
	}
}

// init has a producer id to spare, or -1.
func (c *Coordinator) init(id string, timeoutMillis int32, was Producer, spare int64, done func(Producer, int16)) {
	again := func(spare int64) { c.init(id, timeoutMillis, was, spare, done) }
	fail := func(code int16) { done(Nobody, code) }
	t, named := c.ids[id], was.ID >= 0
	switch {
	case !c.host.Writable():
		fail(errNotAvailable)
	case t == nil && len(c.ids) >= MaxIDs:
		fail(c.full("transactional ids of a coordinator", MaxIDs))
	case t == nil && spare < 0:
		c.withID(again, fail)
	case t == nil:
		t = &transaction{id: id}
		c.ids[id] = t
		c.handOver(t, Producer{ID: spare}, Nobody, timeoutMillis, done)
	case named && was != t.Producer && was != t.Previous:
		c.answer(errFenced, fail)
	case t.State.prepared():
		c.park(t, func() { again(spare) }, fail)
	case named && was == t.Previous && t.Producer.Epoch <= lastEpoch && t.State != ongoing && t.Timeout != timeoutMillis:
		c.handOver(t, t.Producer, was, timeoutMillis, done)
	case named && was == t.Previous && t.Producer.Epoch <= lastEpoch:
		c.give(t.Producer, done)
	case t.State == ongoing && !named && c.host.Injected(bugs.SuccessorSharesEpoch):
		c.host.Hit(bugs.SuccessorSharesEpoch)
		c.give(t.Producer, done)
	case t.State == ongoing:
		t.cause = history.CauseReplaced
		c.fence(t, was)
		c.park(t, func() { again(spare) }, fail)
	case t.Producer.Epoch < lastEpoch && t.Number < math.MaxInt32:
		c.handOver(t, t.Producer.next(), was, timeoutMillis, done)
	case spare < 0:
		c.withID(again, fail)
	default:
		c.handOver(t, Producer{ID: spare}, was, timeoutMillis, done)
	}
}

func (c *Coordinator) handOver(t *transaction, to, previous Producer, timeoutMillis int32, done func(Producer, int16)) {
	if to.ID != t.Producer.ID {
		t.Number = 0
	}
	t.State, t.Producer, t.Previous, t.Timeout = empty, to, previous, timeoutMillis
	c.store(t)
	c.give(to, done)
}

func (c *Coordinator) give(p Producer, done func(Producer, int16)) {
	c.answer(errNone, func(code int16) {
		if code != errNone {
			p = Nobody
		}
		done(p, code)
	})
}
