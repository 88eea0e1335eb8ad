package index

import (
	"cmp"
	"maps"
	"slices"

	"soak/history"
)

// Boot is one boot of a node.
type Boot struct {
	Node   int32
	Number uint64
}

// Compare orders by node, then by number.
func (a Boot) Compare(b Boot) int {
	return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Number, b.Number))
}

// sequences finds missing events by the gaps in their numbers. Events that a kill cut from the end
// of a boot leave no gap. Events without a number, such as the runner's own, are ignored.
type sequences struct {
	next    map[Boot]uint64            // one above the highest number seen
	missing map[Boot]map[uint64]uint64 // first → last of each hole
}

func newSequences() sequences {
	return sequences{next: map[Boot]uint64{}, missing: map[Boot]map[uint64]uint64{}}
}

func (s *sequences) see(e *history.Event) {
	if e.Node == 0 || e.Seq == 0 {
		return
	}
	b := Boot{e.Node, e.Boot}
	next := max(s.next[b], 1)
	switch {
	case e.Seq > next:
		if s.missing[b] == nil {
			s.missing[b] = map[uint64]uint64{}
		}
		s.missing[b][next] = e.Seq - 1
		s.next[b] = e.Seq + 1
	case e.Seq == next:
		s.next[b] = e.Seq + 1
	default:
		s.late(b, e.Seq)
	}
}

// late fills a gap with an event that arrived after a later one. This happens if two readers write
// to one file.
func (s *sequences) late(b Boot, seq uint64) {
	holes := s.missing[b]
	for first, last := range holes {
		if seq < first || seq > last {
			continue
		}
		delete(holes, first)
		if first < seq {
			holes[first] = seq - 1
		}
		if seq < last {
			holes[seq+1] = last
		}
		return
	}
}

// Complete reports whether no event of a boot is missing, up to the last one seen.
func (s *sequences) Complete(b Boot) bool { return len(s.missing[b]) == 0 }

// Missed reports whether an event is missing between two events of one boot.
func (s *sequences) Missed(b Boot, from, to uint64) bool {
	for first, last := range s.missing[b] {
		if first < to && last > from {
			return true
		}
	}
	return false
}

// NextSeq is one above the highest number of an event of a boot.
func (s *sequences) NextSeq(b Boot) uint64 { return s.next[b] }

// BootsSeen counts the boots that emitted any event, kept or not.
func (s *sequences) BootsSeen() int { return len(s.next) }

// Gap sums up the missing events of a boot.
type Gap struct {
	Boot         Boot
	Count, First uint64
}

// Gaps are in the order of nodes and boots.
func (s *sequences) Gaps() (out []Gap) {
	for _, b := range slices.SortedFunc(maps.Keys(s.missing), Boot.Compare) {
		g := Gap{Boot: b}
		for from, to := range s.missing[b] {
			g.Count, g.First = g.Count+to-from+1, min(cmp.Or(g.First, from), from)
		}
		if g.Count > 0 {
			out = append(out, g)
		}
	}
	return out
}
