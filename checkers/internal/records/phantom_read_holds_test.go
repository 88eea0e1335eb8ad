package records

import (
	"cmp"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"soak/checkers/internal/judge"
	"soak/history"
)

// A span that holds accepts is compared no further. So it must not accept what at would doubt,
// even in a log whose spans overlap.
func TestHoldsAcceptsOnlyWhatIsTheSameAtEachOffset(t *testing.T) {
	span := rapid.Custom(func(t *rapid.T) history.Span {
		offset := rapid.Int64Range(0, 8).Draw(t, "offset")
		return history.Span{
			Offset: offset, Seq: uint64(offset) + rapid.Uint64Range(0, 1).Draw(t, "shift"),
			Producer: rapid.Uint32Range(1, 2).Draw(t, "producer"), Count: rapid.Int32Range(1, 4).Draw(t, "count"),
		}
	})
	accepted := 0
	rapid.Check(t, func(t *rapid.T) {
		l := judge.FinalLog{Spans: rapid.SliceOfN(span, 0, 6).Draw(t, "log"), Next: rapid.Int64Range(4, 12).Draw(t, "next")}
		slices.SortStableFunc(l.Spans, func(a, b history.Span) int { return cmp.Compare(a.Offset, b.Offset) })
		for _, s := range append(rapid.SliceOfN(span, 10, 10).Draw(t, "read"), l.Spans...) {
			limit := s.Offset + int64(s.Count)
			if !l.Holds(s, limit) {
				continue
			}
			accepted++
			for offset := s.Offset; offset < limit; offset++ {
				if same, _, _, _ := l.At(offset, s); !same {
					t.Fatalf("%+v is accepted, and differs at offset %d", s, offset)
				}
			}
		}
	})
	if accepted == 0 {
		t.Error("no span was accepted")
	}
}
