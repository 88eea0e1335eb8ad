package records

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers/internal/judge"
)

// stretch is a range of offsets that one operation of the final read found records for, valid or
// not.
type stretch struct {
	from, to int64
	op       *judge.Piece
}

// holes finds offsets below a replica's own high watermark at which it has no record. Record topics
// are not compacted. So a log has a record at every offset, from 0 or from where retention let it
// start, and a missing one is a lost one. Only a test's own clients can put markers in between.
func (a *audit) holes(r judge.Replica) {
	d := a.checker.Drains()
	limit := d.Settled(r)
	pieces := d.Pieces(r)
	if len(pieces) == 0 {
		return
	}
	var held []stretch
	hold := func(from, to int64, op *judge.Piece) {
		if n := len(held); n > 0 && held[n-1].to == from { // no hole is between them
			held[n-1].to = to
			return
		}
		held = append(held, stretch{from, to, op})
	}
	for _, op := range pieces {
		if op.Dense {
			hold(op.Holds.From, op.Holds.To, op)
		} else {
			for _, s := range op.Spans(&a.buf) {
				hold(s.Offset, s.Offset+int64(s.Count), op)
			}
		}
		for _, b := range op.Bad {
			held = append(held, stretch{b.Offset, b.Offset + 1, op})
		}
		if a.checker.Run.Steered {
			for _, m := range op.Markers {
				held = append(held, stretch{m, m + 1, op})
			}
		}
	}
	slices.SortStableFunc(held, func(x, y stretch) int { return cmp.Compare(x.from, y.from) })
	held = append(held, stretch{limit, limit, pieces[len(pieces)-1]})
	at := a.checker.Retention.Gone(r)
	for _, s := range held {
		if to := min(s.from, limit); at < to {
			a.hole(r, at, to, s.op)
		}
		at = max(at, s.to)
	}
}

// hole reports the missing offsets from `from` up to `to`, excluding `to`.
func (a *audit) hole(r judge.Replica, from, to int64, x *judge.Piece) {
	if a.checker.Counted(KindHole) {
		return
	}
	where := fmt.Sprintf("offset %d", from)
	if to-from > 1 {
		where = fmt.Sprintf("the offsets %d to %d", from, to-1)
	}
	v := judge.Violation{
		Kind: KindHole, Time: x.Operation().Complete, Nodes: []int32{r.Node},
		Facts:    judge.About(a.partition).By(r.Node).Span(from, to-from),
		Sentence: fmt.Sprintf("%s on n%d holds no record at %s, below its own high watermark", a.partition, r.Node, where),
	}
	cite(&v, source{piece: x, node: r.Node}, from)
	a.checker.Violate(v)
}
