package records

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// gap is a batch on a replica that stands behind a gap in its producer's sequence.
type gap struct {
	history.SequenceGap
	by   judge.Sender
	seq  uint64 // of its first record
	read *judge.Piece
}

// skipped checks that an idempotent producer's batch is in the log only behind the one that was
// sent before it. The final read finds the gaps by the sequences that brokers see. Acknowledgements
// do not suffice: franz-go drops the answer to a batch that came behind a failed one.
func (o *partitionOrder) skipped(found []placed) {
	if slices.ContainsFunc(o.Run.RecordTopics, func(t history.TopicInfo) bool { return t.Name == o.Topic && !t.KeepsAll() }) {
		return // what is missing may have been deleted
	}
	best, _ := o.furthest()
	gaps := o.gaps(best)
	if len(gaps) == 0 {
		return
	}
	stored := map[int32]int64{} // records in the log, by operation
	for _, x := range found {
		stored[x.i] = x.last - x.first + 1
	}
	sent := map[judge.Sender][]unlocated{}
	for i, op := range o.sent.All() {
		by := judge.ProducerOf(op.Produce)
		if op.Produce.Idempotent && slices.ContainsFunc(gaps, func(g gap) bool { return g.by == by }) && !neverSent(op) {
			x := unlocated{o.place(i, op), op.Produce.Count}
			x.sure = op.Outcome == history.OK || stored[x.i] >= int64(x.count)
			sent[by] = append(sent[by], x)
		}
	}
	for _, ops := range sent {
		slices.SortStableFunc(ops, func(a, b unlocated) int { return cmp.Compare(a.seq, b.seq) })
	}
	for _, g := range gaps {
		o.skip(best, g, sent[g.by])
	}
}

// earlier reports whether a replica has a record of the gap's producer before the gap.
func (o *partitionOrder) earlier(r judge.Replica, g gap) bool {
	var buf judge.SpanBuffer
	return slices.ContainsFunc(o.Drains().Pieces(r), func(x *judge.Piece) bool {
		return x.From < g.Offset && slices.ContainsFunc(x.Spans(&buf), func(s history.Span) bool {
			return judge.Sender{ID: s.Producer, Incarnation: s.Incarnation} == g.by && s.Offset < g.Offset
		})
	})
}

// neverSent reports whether an operation ended before its client had sent anything to a node. In somebody's cluster
// with a broker 0, one that this broker refused counts as well: a gap may then be excused, never invented.
func neverSent(op *history.Operation) bool { return op.Outcome == history.Failed && op.Node == 0 }

// gaps lists the gaps on a replica, by offset. Two pieces may have read the same one.
func (o *partitionOrder) gaps(r judge.Replica) []gap {
	var out []gap
	var buf judge.SpanBuffer
	for _, x := range o.Drains().Pieces(r) {
		if len(x.Gaps) == 0 {
			continue
		}
		spans := x.Spans(&buf)
		for _, g := range x.Gaps {
			i := slices.IndexFunc(spans, func(s history.Span) bool { return g.Offset >= s.Offset && g.Offset < s.Offset+int64(s.Count) })
			if i >= 0 && !slices.ContainsFunc(out, func(old gap) bool { return old.Offset == g.Offset }) {
				s := spans[i]
				out = append(out, gap{g, judge.Sender{ID: s.Producer, Incarnation: s.Incarnation}, s.Seq + uint64(g.Offset-s.Offset), x})
			}
		}
	}
	slices.SortFunc(out, func(a, b gap) int { return cmp.Compare(a.Offset, b.Offset) })
	return out
}

// skip reports a gap. The missing records are those that the producer had sent last before the
// batch. If they were acknowledged or are elsewhere in the log, other rules judge them.
func (o *partitionOrder) skip(r judge.Replica, g gap, sent []unlocated) {
	next, _ := slices.BinarySearchFunc(sent, g.seq, func(op unlocated, seq uint64) int { return cmp.Compare(op.seq+uint64(op.count), seq+1) })
	if next == len(sent) || sent[next].seq > g.seq {
		return
	}
	l := lack{first: -1}
	// A client may spread one operation over two batches: then its own first part may be missing.
	end := g.seq
	for i, missing := next, uint64(g.Missing); missing > 0; {
		if n := min(missing, end-sent[i].seq); n > 0 {
			if l.first < 0 {
				l.to = end - 1
			}
			l.first, l.from = i, end-n
			missing -= n
		}
		if i--; i < 0 || sent[i].sure {
			break
		}
		end = sent[i].seq + uint64(sent[i].count)
	}
	if l.first < 0 || o.Counted(judge.KindSequenceGap) {
		return
	}
	o.lacks(r, g, l, sent[l.first], sent[next])
}

// lack is the records that are missing in a gap, by their sequences.
type lack struct {
	from, to uint64
	first    int // number of the operation that sent the first
}

func (o *partitionOrder) lacks(r judge.Replica, g gap, l lack, lost, kept unlocated) {
	op, verb := o.sent.At(int(kept.i)), "stands"
	if op.Outcome == history.OK {
		verb = "was acknowledged"
	}
	what, earlier := fmt.Sprintf("sequences %d to %d", l.from, l.to), "just before"
	if l.from == l.to {
		what = fmt.Sprintf("sequence %d", l.from)
	}
	if lost.invoke < kept.invoke {
		earlier = fmt.Sprintf("%.3f s earlier", float64(kept.invoke-lost.invoke)/1e9)
	}
	read := g.read.Cited(func(d *history.DrainOp) {
		d.Bad, d.Stretches, d.Gaps = nil, nil, []history.SequenceGap{g.SequenceGap}
	})
	cited := []any{op, read}
	if lost.i != kept.i {
		cited = slices.Insert(cited, 0, any(o.sent.At(int(lost.i))))
	}
	facts := o.appended(op).At(g.Offset, g.Offset).SentBy(g.by.Sequences(l.from, l.to))
	facts.Records = int64(l.to - l.from + 1)
	v := judge.ShownBy(judge.KindSequenceGap, []int32{r.Node}, facts,
		fmt.Sprintf("%s: %s %s at offset %d, but the log lacks %s, which the producer had sent %s", o.Partition, judge.RecordName(g.by, g.seq), verb, g.Offset, what, earlier), cited...)
	v.Time = op.Complete
	found := judge.Anomaly{Violation: v, Written: lost.invoke}
	if o.anyFirst && !o.earlier(r, g) {
		found = found.Plead(judge.Grounds{Excuse: judge.ExcuseNewProducer, Place: o.Partition.String(), Window: judge.Window{From: lost.invoke, To: op.Complete},
			Why: "it is the producer's first batch there, and this server accepts any sequence in that"})
	}
	o.Suspect(found)
}
