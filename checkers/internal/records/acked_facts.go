package records

import (
	"cmp"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// lostFacts are the facts of consecutive lost records of one producer.
func (a *audit) lostFacts(run []loss) judge.Facts {
	first, last := run[0], run[len(run)-1]
	f := a.brokenAck(first.op, first.offset).At(first.offset, last.offset).SentBy(judge.ProducerOf(first.op.Produce).Sequences(first.seq, last.seq))
	f.Records = int64(len(run))
	if f.Takeover == nil && (first.class == "middle" || first.class == "prefix") {
		judge.Blame(&f) // a failover loses the end of a log
	}
	if w := first.op.Produce.Wire; w != nil && w.Code != 0 {
		judge.Blame(&f) // nothing shows that the server ever stored it
	}
	if i := slices.IndexFunc(a.strangers, func(s unexpectedRecord) bool { return s.kind == KindCorrupt && s.offset == first.offset }); i >= 0 {
		f.PossibleCauses = nil
		f.Cause = judge.RottedBy(a.checker.Faults(), []int32{a.strangers[i].from.node}, f.Subject(), 0)
	}
	return f
}

// conflictFacts are the facts of n consecutive offsets with two records each. If neither record was
// acknowledged, nothing shows which replica is wrong.
func (a *audit) conflictFacts(c conflict, n int) judge.Facts {
	first, second := c.inOrder()
	f := judge.About(a.partition)
	if first.from.acknowledged() {
		f = a.brokenAck(first.from.op(), c.offset)
		// Any replica may hold a wrong record although the acknowledgement was right.
		if a.wasRead(first) {
			f.AtFault = nil
			judge.Blame(&f)
		}
	}
	f.Overwritten = second.from.acknowledged() && (!a.wasRead(first) || !a.wasRead(second))
	return f.Span(c.offset, int64(n)).SentBy(first.producer.Sequences(first.seq, first.seq))
}

// wasRead reports whether the final read found a record on any replica.
func (a *audit) wasRead(v value) bool {
	return a.sends.producers[v.producer].flags(v.seq)&flagRead != 0
}

// brokenAck says who acknowledged a record that is not at its offset, and what happened to it.
func (a *audit) brokenAck(op *history.Operation, offset int64) judge.Facts {
	f, ack := judge.About(a.partition), a.acknowledgement(op)
	f.Retried = op.Produce.Retried
	f.Takeover, f.Truncation = a.fate(ack, offset)
	if ack.known {
		f.LeaderEpoch = new(ack.epoch)
	}
	if ack.node < 0 {
		return f
	}
	// Where nodes report their takeovers and none lacked the record, no failover lost it.
	if change := cmp.Or(f.Takeover, f.Truncation); change != nil || !ack.known || offset < 0 {
		judge.Blame(&f, a.checker.Suspects(a.sightings(op, ack.node, offset, change))...)
	}
	return f.By(ack.node)
}

// fate finds who took over as leader with a log that ends below an acknowledged record, and who
// truncated the record. Each is nil if no node reported it.
func (a *audit) fate(ack acknowledgement, offset int64) (takeover, truncation *judge.LogChange) {
	first := func(changes []judge.LogChange) (found *judge.LogChange) {
		for _, c := range changes {
			if offset >= 0 && ack.before(c.LeaderEpoch, c.Time) && c.LogEnd <= offset && (found == nil || c.Time < found.Time) {
				found = new(c)
			}
		}
		return found
	}
	return first(a.checker.tenures[a.partition]), first(a.sends.truncated)
}

// sumLosses adds the partition's losses, sorted by producer and sequence, to the verdict's totals.
func (a *audit) sumLosses(losses []loss) {
	if len(losses) == 0 {
		return
	}
	sum := &a.checker.Totals.Lost
	sum.Partitions = append(sum.Partitions, a.partition.String())
	var last judge.RecordID
	for i, l := range losses {
		// A record that was sent again may have two acknowledgements.
		if id := (judge.RecordID{Sender: judge.ProducerOf(l.op.Produce), Seq: l.seq}); i == 0 || id != last {
			sum.Records, last = sum.Records+1, id
		}
		sum.From, sum.To = min(cmp.Or(sum.From, l.op.Complete), l.op.Complete), max(sum.To, l.op.Complete)
	}
}
