package keyed

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// The codes by which a leader says that a sequence does not fit.
const (
	codeOutOfOrder      = 45
	codeUnknownProducer = 59
)

// The codes by which it says that the batch itself is wrong.
const (
	codeCorrupt          = 2
	codeTooLarge         = 10
	codeInvalidTimestamp = 32
	codeInvalidRecord    = 87
)

func callsInvalid(code int16) bool {
	return slices.Contains([]int16{codeCorrupt, codeTooLarge, codeInvalidTimestamp, codeInvalidRecord}, code)
}

// judgeRefusal finds a valid batch that is called wrong. A user's server may have rules of its own.
// So may a profile of Kafka for timestamps, and some releases call a batch invalid if its
// transaction is not open.
func (l *log) judgeRefusal(w write) {
	if w.Invalid != "" || !callsInvalid(w.Code) {
		return
	}
	damaged := slices.ContainsFunc(l.c.Faults(), func(f *history.Fault) bool {
		return judge.Overlapping(f, judge.Window{To: w.op.Complete}) && (chaos.Does(f.Kind, chaos.Rotting) || chaos.Does(f.Kind, chaos.Failing))
	})
	doubtful := damaged || w.Code == codeInvalidTimestamp || w.Code == codeInvalidRecord && w.Txn != 0
	a := l.anomaly(judge.KindValidRefused, -1, fmt.Sprintf("refuses batch %d with %s, though it is valid", w.Batch, w.op.Error), w.op)
	if why := l.c.traits.SettingBehind(w.Code, false); why != "" {
		a = a.Plead(l.grounds(judge.ExcuseSetting, a, why))
	} else if doubtful && l.c.traits.MayRefuseBatches {
		a = a.Plead(l.grounds(judge.ExcuseServersDiffer, a, "the server may say that of a damaged log, a timestamp or an ended transaction"))
	}
	l.report(a)
}

// judgeWrites finds batches that were refused, though they were their producer's next, or one of
// its last. A producer has one batch of a partition at a time without an acknowledgement.
func (l *log) judgeWrites() {
	last := map[history.ProducerEpoch]*batch{} // that is acknowledged
	acked := map[uint32]bool{}
	for _, w := range l.writes {
		l.judgeRefusal(w)
		b := l.batches[w.Batch]
		if w.op.Outcome == history.OK && !acked[w.Batch] {
			acked[w.Batch], last[w.Producer] = true, b
		}
		known := last[w.Producer] // the batch that the leader must know
		if acked[w.Batch] {
			known = b
		}
		if w.Code != codeOutOfOrder && w.Code != codeUnknownProducer || known == nil || known.ack == nil || known.base < l.deletable(w.op.Complete) {
			continue
		}
		// A deposed leader may lack it.
		if known.ack.Node == w.op.Node || known.epoch >= 0 && known.epoch <= w.LeaderEpoch {
			what := fmt.Sprintf("refuses sequence %d of %s with %s, though it has sequence %d at offset %d", w.Sequence, w.Producer, w.op.Error, known.Sequence, known.base)
			l.accuse(judge.KindProducerForgotten, known.base, what, known.op, known.ack, w.op)
		}
	}
}

// producersBack is how many of the last records are searched for their producers.
const producersBack = 200

// judgeProducers compares each producer with its last batch below the high watermark.
func (l *log) judgeProducers(q lookup) {
	if l.struck(q.op.Node, judge.Window{From: q.op.Invoke, To: q.op.Complete}) != nil {
		return // the node may have lost its log between the two requests
	}
	done, all := map[int64]bool{-1: true}, l.below(q.Offset)
	for _, e := range slices.Backward(all[max(0, len(all)-producersBack):]) {
		b := e.batch
		if done[b.Producer.ID] || b.base < l.deletable(q.op.Complete) {
			continue
		}
		done[b.Producer.ID] = true
		wrong := func(what string) {
			l.accuse(judge.KindProducerForgotten, b.base, fmt.Sprintf("%s, though it has sequence %d of %s at offset %d", what, b.Sequence, b.Producer, b.base), b.op, q.op)
		}
		i := slices.IndexFunc(q.Producers, func(p history.KeyedProducer) bool { return p.ID == b.Producer.ID })
		if i < 0 {
			wrong("does not list a producer")
			continue
		}
		switch p := q.Producers[i]; {
		case p.Epoch < b.Producer.Epoch || p.Epoch == b.Producer.Epoch && p.Sequence < b.Sequence+int32(len(b.Records))-1:
			wrong(fmt.Sprintf("gives sequence %d of epoch %d as a producer's last", p.Sequence, p.Epoch))
		case b.Txn == 0 && p.Open >= 0:
			wrong(fmt.Sprintf("says that a producer without transactions has one open from offset %d", p.Open))
		case l.open(e, q.op) && p.Open != l.firstOf(e).offset:
			a := l.anomaly(judge.KindProducerForgotten, b.base, fmt.Sprintf("gives %d as the first offset of an open transaction, which began at %d", p.Open, l.firstOf(e).offset), b.op, q.op)
			a.Written = l.c.creation.Invoke // a marker that was lost at any time leaves it open from earlier on
			l.report(a)
		}
	}
}
