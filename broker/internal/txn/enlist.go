package txn

import (
	"math"
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/history"
)

// Enlist adds partitions to a producer's transaction, which begins with the first. It answers the
// transaction's number. Clients of the older protocol ask for it; for the current one, a
// partition's leader does.
func (c *Coordinator) Enlist(id string, p Producer, parts []meta.PartitionID, done func(number int32, code int16)) {
	fail := func(code int16) { done(0, code) }
	t := c.ids[id]
	if code := t.check(p); code != errNone {
		c.answer(code, fail)
		return
	}
	if t.State.prepared() {
		c.park(t, func() { c.Enlist(id, p, parts, done) }, fail)
		return
	}
	all, code := c.union(t.parts, parts)
	switch {
	case code != errNone:
		fail(code)
	case len(all) == len(t.parts):
		c.confirm(t, done)
	case !c.host.Writable():
		fail(errNotAvailable)
	case t.State != ongoing && c.open >= MaxOpen:
		fail(c.full("open transactions of a coordinator", MaxOpen))
	case t.State != ongoing && t.Number == math.MaxInt32:
		fail(errIDMapping) // InitProducerId gives it another id
	default:
		if t.State != ongoing {
			t.State, t.Number, t.Began = ongoing, t.Number+1, c.host.Now()
			c.open++
			c.watch(t)
		}
		t.parts = all
		c.store(t)
		c.confirm(t, done)
	}
}

// union refuses partitions that this node does not know: their markers would count as written.
func (c *Coordinator) union(had, more []meta.PartitionID) ([]meta.PartitionID, int16) {
	all := slices.Clip(had)
	for _, part := range more {
		if _, exists := c.cluster.TopicName(part); !exists {
			return nil, errUnknownPartition
		}
		if !slices.Contains(all, part) {
			all = append(all, part)
		}
		if len(all) > MaxPartitions {
			return nil, c.full("partitions of a transaction", MaxPartitions)
		}
	}
	return all, errNone
}

// Verify answers the number of a producer's open transaction, if the partition is in it (KIP-890).
func (c *Coordinator) Verify(id string, p Producer, part meta.PartitionID, done func(number int32, code int16)) {
	t := c.ids[id]
	code := t.check(p)
	if code == errNone && (t.State != ongoing || !slices.Contains(t.parts, part)) {
		code = errInvalidState
	}
	if code != errNone {
		c.answer(code, func(code int16) { done(0, code) })
		return
	}
	c.confirm(t, done)
}

func (c *Coordinator) confirm(t *transaction, done func(number int32, code int16)) {
	number := t.Number
	c.answer(errNone, func(code int16) { done(number, code) })
}

// watch aborts an ongoing transaction when its time is over. Began may be by another node's clock,
// so the wait is never longer than the timeout.
func (c *Coordinator) watch(t *transaction) {
	timeout := time.Duration(t.Timeout) * time.Millisecond
	t.unwatch = c.host.After(min(timeout, max(timeout-time.Duration(c.host.Now()-t.Began), 0)), func() {
		if c.host.Injected(bugs.TxnTimeoutIgnored) {
			c.host.Hit(bugs.TxnTimeoutIgnored)
			return
		}
		if c.host.Injected(bugs.TimeoutWithoutMarkers) {
			c.host.Hit(bugs.TimeoutWithoutMarkers)
			t.parts = nil
		}
		if c.host.Injected(bugs.TimeoutKeepsOffsets) {
			t.parts = slices.DeleteFunc(slices.Clone(t.parts), c.forgetsOffsets)
		}
		t.cause = history.CauseTxnTimeout
		c.fence(t, t.Producer) // it has no successor, so it may ask for the new epoch (KIP-588)
	})
}

// forgetsOffsets is the bug timeout-keeps-offsets: it is true for a group coordinator's partition.
func (c *Coordinator) forgetsOffsets(part meta.PartitionID) bool {
	name, _ := c.cluster.TopicName(part)
	if name != "__consumer_offsets" {
		return false
	}
	c.host.Hit(bugs.TimeoutKeepsOffsets)
	return true
}
