package core

import (
	"slices"

	"soak/broker/bugs"
	"soak/broker/internal/txn"
	"soak/broker/partlog/batch"
)

// What a partition's leader does about transactions: it asks the coordinator before a producer's
// first write, and writes the markers.

// admission holds a producer's writes, in order, while its coordinator is asked.
type admission struct {
	producerID int64
	writes     []*producePart
}

// ticket is the coordinator's answer: a producer may write in this epoch and transaction.
type ticket struct {
	epoch  int16
	number int32 // 0: it was not asked
}

// admitted decides on a batch of a producer that is not a duplicate. Without an error and without
// now, the write waits for the coordinator and is tried again.
func (n *Node) admitted(p *producePart, h batch.Header) (now bool, code int16) {
	r, req := p.r, p.call.req
	status := r.producers.Status(h.ProducerID)
	switch open := status.First >= 0; {
	case !h.Transactional() && open:
		return false, errInvalidTxnState
	case !h.Transactional(), open && status.Epoch == h.ProducerEpoch:
		return true, errNone
	case req.TransactionID == nil:
		return false, errTransactionalIDAuthorization
	case p.ticket.number == 0 || p.ticket.epoch != h.ProducerEpoch:
		a := &admission{producerID: h.ProducerID, writes: []*producePart{p}}
		r.admissions = append(r.admissions, a)
		producer := txn.Producer{ID: h.ProducerID, Epoch: h.ProducerEpoch}
		n.askCoordinator(*req.TransactionID, producer, r.id, req.Version >= produceEnlists, func(number int32, code int16) {
			n.endAdmission(r, a, ticket{h.ProducerEpoch, number}, code)
		})
		return false, errNone
	case p.ticket.number <= status.Ended: // the marker has overtaken the answer
		return false, writeRefused(errInvalidTxnState, errNone, req.Version >= produceAbortable)
	}
	return true, errNone
}

// queueBehind has a write wait behind an earlier one of its producer, if there is one.
func (r *replica) queueBehind(p *producePart, producerID int64) bool {
	i := slices.IndexFunc(r.admissions, func(a *admission) bool { return a.producerID == producerID })
	if i >= 0 {
		add(&r.admissions[i].writes, p)
	}
	return i >= 0
}

// endAdmission applies the answer to the write that asked. Those behind it find the transaction
// open, or ask for themselves. If it is to be sent again, so are they: alone they would leave a
// gap.
func (n *Node) endAdmission(r *replica, a *admission, t ticket, code int16) {
	if len(takeOut(&r.admissions, func(x *admission) bool { return x == a })) == 0 {
		return // the leader epoch is over
	}
	for i, p := range a.writes {
		refused := writeRefused(code, errNotEnoughReplicas, p.call.req.Version >= produceAbortable)
		switch {
		case code == errNone && i == 0:
			p.ticket = t
		case code != errNone && (i == 0 || refused == errNotEnoughReplicas):
			n.produceFailed(p, refused)
		}
	}
	writes := slices.DeleteFunc(a.writes, func(p *producePart) bool { return p.over })
	if r.held != nil { // they came before those that are held
		r.held.writes = append(writes, r.held.writes...)
		return
	}
	for _, p := range writes {
		n.producePartition(p)
	}
}

// takeAdmissions takes the writes that wait for coordinators.
func (r *replica) takeAdmissions() (writes []*producePart) {
	for _, a := range r.admissions {
		writes = append(writes, a.writes...)
	}
	r.admissions = nil
	return writes
}

// writeRefused turns a coordinator's error into one that a client knows for a write, as Kafka does.
// retry is the one on which it sends the write again.
func writeRefused(code, retry int16, knowsAbortable bool) int16 {
	switch code {
	case errProducerFenced:
		return errInvalidProducerEpoch
	case errInvalidTxnState:
		if knowsAbortable {
			return errTransactionAbortable
		}
		return code
	case errInvalidProducerIDMapping, errPolicyViolation:
		return code
	}
	return retry
}

// writeMarker ends a transaction in a partition, and answers when that is replicated.
func (n *Node) writeMarker(part PartitionID, p txn.Producer, m batch.Marker, done func(code int16)) {
	r := n.repl.parts.get(part)
	replicated := func(ok bool) {
		// A restarted leader with too few replicas in sync takes its whole log for committed. If
		// only it had the marker, the transaction would hang after the loss of its disk.
		if ok && (!r.underMinISR() || r.hw > r.found) {
			done(errNone)
		} else {
			done(errRequestTimedOut)
		}
	}
	switch {
	case r == nil || r.role != replicaLeader || r.held != nil || r.producers == nil:
		done(errNotLeader)
	case r.topic.Name != GroupsTopic:
		if m.Number > r.producers.Status(p.ID).Ended {
			n.appendOwn(r, batch.NewMarker(p.ID, p.Epoch, m, n.nowMillis()))
		}
		n.whenReplicated(r, replicated)
	case !r.shard.started:
		done(errCoordinatorLoading)
	default:
		if !m.Commit && n.cfg.Bugs.Has(bugs.AbortKeepsOffsets) {
			n.bugHit(bugs.AbortKeepsOffsets)
			m.Commit = true
		}
		r.shard.groups.EndTransaction(p.ID, m.Number, m.Commit, replicated)
	}
}
