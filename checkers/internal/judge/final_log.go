package judge

import (
	"cmp"
	"slices"
	"sort"

	"soak/history"
)

// FinalLog is what one replica held in the end, in and around a stretch of offsets: spans sorted by
// offset, and how far the replica was read.
type FinalLog struct {
	Spans []history.Span
	Next  int64
	end   bool
	Gone  int64 // below it, records may have been deleted by retention
	near  int   // the span that a consumer will most likely read next
}

func (l *FinalLog) HoldsAny(of Offsets) bool {
	i := sort.Search(len(l.Spans), func(i int) bool { return l.Spans[i].Offset+int64(l.Spans[i].Count) > of.From })
	return of.From < of.To && i < len(l.Spans) && l.Spans[i].Offset < of.To
}

func (c *Shared) FinalLogs(p Partition, of Offsets) []FinalLog {
	var out []FinalLog
	for _, r := range c.Drains().Replicas(p) {
		out = append(out, c.FinalLog(r, of, nil))
	}
	return out
}

// FinalLog reads the spans into buf, if they fit.
func (c *Shared) FinalLog(r Replica, of Offsets, buf []history.Span) FinalLog {
	l := FinalLog{Spans: buf[:0], Gone: c.Retention.Gone(r)}
	l.Next, l.end = c.Drains().Read(r)
	var piece SpanBuffer
	for _, x := range c.Drains().Pieces(r) {
		if x.Holds.From < of.To && x.Holds.To > of.From {
			l.Spans = append(l.Spans, x.Spans(&piece)...)
		}
	}
	byOffset := func(a, b history.Span) int { return cmp.Compare(a.Offset, b.Offset) }
	if !slices.IsSortedFunc(l.Spans, byOffset) {
		slices.SortStableFunc(l.Spans, byOffset)
	}
	return l
}

// Holds reports whether one span of the log, and no other, has the records of s below a limit.
func (l *FinalLog) Holds(s history.Span, limit int64) bool {
	i := l.near
	if i >= len(l.Spans) || l.Spans[i].Offset != s.Offset {
		i = sort.Search(len(l.Spans), func(i int) bool { return l.Spans[i].Offset > s.Offset }) - 1
	}
	l.near = i + 1
	if i < 0 || i > 0 && l.Spans[i-1].Offset == s.Offset || i+1 < len(l.Spans) && l.Spans[i+1].Offset < limit {
		return false
	}
	x := &l.Spans[i]
	return limit <= min(l.Next, x.Offset+int64(x.Count)) &&
		x.Producer == s.Producer && x.Incarnation == s.Incarnation && x.Seq+uint64(s.Offset-x.Offset) == s.Seq
}

// At compares a log with the span s from an offset on. It returns what is true of the next count
// records: whether the log holds the same ones (same), whether it is known what it holds (known),
// and whether retention may have deleted them (retired).
func (l *FinalLog) At(offset int64, s history.Span) (same, known, retired bool, count int64) {
	rest := s.Offset + int64(s.Count) - offset
	if offset >= l.Next {
		if offset < l.Gone {
			return false, false, true, min(rest, l.Gone-offset)
		}
		return false, l.end, false, rest
	}
	rest = min(rest, l.Next-offset)
	i, exact := slices.BinarySearchFunc(l.Spans, offset, func(x history.Span, at int64) int { return cmp.Compare(x.Offset, at) })
	if !exact && i > 0 {
		if x := l.Spans[i-1]; offset < x.Offset+int64(x.Count) {
			i--
			exact = true
		}
	}
	if !exact { // no record, or an invalid one
		if i < len(l.Spans) {
			rest = min(rest, l.Spans[i].Offset-offset)
		}
		if offset < l.Gone {
			return false, false, true, min(rest, l.Gone-offset)
		}
		return false, true, false, rest
	}
	x := l.Spans[i]
	rest = min(rest, x.Offset+int64(x.Count)-offset)
	same = x.Producer == s.Producer && x.Incarnation == s.Incarnation && x.Seq+uint64(offset-x.Offset) == s.Seq+uint64(offset-s.Offset)
	return same, true, false, rest
}
