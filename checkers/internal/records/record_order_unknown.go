package records

import (
	"cmp"
	"slices"

	"soak/checkers/internal/judge"
)

// furthest is the replica that was read furthest below its high watermark, and up to which offset.
func (o *partitionOrder) furthest() (best judge.Replica, limit int64) {
	for i, r := range o.Drains().Replicas(o.Partition) {
		if settled := o.Drains().Settled(r); i == 0 || settled > limit {
			best, limit = r, settled
		}
	}
	return best, limit
}

// inLog finds the records of unknown outcome that are in the log. It looks below the high watermark
// of the replica that was read furthest. If a record is there twice, the first copy counts.
func (o *partitionOrder) inLog() []placed {
	if len(o.unknown) == 0 {
		return nil
	}
	best, limit := o.furthest()
	for _, ops := range o.unknown {
		slices.SortStableFunc(ops, func(a, b unlocated) int { return cmp.Compare(a.seq, b.seq) })
	}
	at := map[int32]map[uint64]int64{} // operation → sequence → offset
	var buf judge.SpanBuffer
	for _, piece := range o.Drains().Pieces(best) {
		for _, s := range piece.Spans(&buf) {
			ops := o.unknown[judge.Sender{ID: s.Producer, Incarnation: s.Incarnation}]
			end := s.Seq + uint64(s.Count)
			i, _ := slices.BinarySearchFunc(ops, s.Seq, func(op unlocated, seq uint64) int {
				return cmp.Compare(op.seq+uint64(op.count), seq+1) // the first operation that ends above s.Seq
			})
			for ; i < len(ops) && ops[i].seq < end; i++ {
				op := ops[i]
				for seq := max(s.Seq, op.seq); seq < min(end, op.seq+uint64(op.count)); seq++ {
					offset := s.Offset + int64(seq-s.Seq)
					if offset >= limit {
						break
					}
					if at[op.i] == nil {
						at[op.i] = map[uint64]int64{}
					}
					if old, known := at[op.i][seq]; !known || offset < old {
						at[op.i][seq] = offset
					}
				}
			}
		}
	}
	var out []placed
	for _, ops := range o.unknown {
		for _, op := range ops {
			if len(at[op.i]) == 0 {
				continue
			}
			o.located += int64(len(at[op.i]))
			x := op.placed
			x.first = -1
			for _, offset := range at[op.i] {
				if x.first < 0 || offset < x.first {
					x.first = offset
				}
				x.last = max(x.last, offset)
			}
			out = append(out, x)
		}
	}
	slices.SortFunc(out, func(a, b placed) int {
		if c := cmp.Compare(a.invoke, b.invoke); c != 0 {
			return c
		}
		return cmp.Compare(o.sent.At(int(a.i)).ID, o.sent.At(int(b.i)).ID)
	})
	return out
}
