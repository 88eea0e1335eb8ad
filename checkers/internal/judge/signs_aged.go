package judge

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/history/traffic"
)

// This file has the signs of bugs in the last epoch of a transactional id.

func (x exhibit) lastEpochUnfenced() bool {
	return x.orItsHang(func(y exhibit) bool {
		return y.failsUnexpectedly(kmsg.InitProducerID, func(history.ProducerEpoch) bool { return true })
	})
}

func (x exhibit) beyondLastEpoch() bool {
	commitFails := func(y exhibit) bool {
		return y.failsUnexpectedly(kmsg.EndTxn, func(p history.ProducerEpoch) bool { return p.Epoch > history.LastEpoch })
	}
	// The coordinator cannot fence that epoch either, so the producer's successors fail as well.
	return x.orItsHang(commitFails) || x.lastEpochUnfenced() && x.beside(commitFails)
}

func (x exhibit) rotationForgotten() bool {
	restarts := func(f *history.Fault) bool { return chaos.KindOf(f.Kind).Restarts() }
	return x.after(restarts) && x.exchange(func(e *traffic.Exchange) bool {
		isOfLastEpoch := e.Producer.Epoch == history.LastEpoch
		return e.Is(kmsg.EndTxn) && isOfLastEpoch && e.Code == kerr.InvalidProducerIDMapping.Code
	})
}

// orItsHang is true in a run with aged ids for a violation with a sign, and for transactions that
// stand still beside one.
func (x exhibit) orItsHang(sign func(exhibit) bool) bool {
	if !x.in.Run.Records(history.KindLastEpoch) {
		return false
	}
	stands := x.is(KindHanging, KindTxnOverdue) || x.is(KindNoProgress) && x.Facts.Symptom == "transactions"
	return sign(x) || stands && x.beside(sign)
}

// failsUnexpectedly reports whether the evidence has UNKNOWN_SERVER_ERROR for such a request of
// such a transactional producer.
func (x exhibit) failsUnexpectedly(key kmsg.Key, such func(history.ProducerEpoch) bool) bool {
	unexpected := kerr.UnknownServerError.Code
	recorded := x.operation(func(op *history.Operation) bool {
		r, is := op.Payload().(*history.TxnRequestOp)
		if !is || string(r.Request) != traffic.Request(key).String() {
			return false
		}
		return r.Code == unexpected && such(r.Sent)
	})
	return recorded || x.exchange(func(e *traffic.Exchange) bool {
		if !e.Is(key) || e.TransactionalID == "" {
			return false
		}
		return e.Code == unexpected && such(e.Producer)
	})
}
