package state

import "sort"

// History is the states of one partition, oldest first.
type History []Partition

// With appends a state. The nodes' clocks differ, so it raises the state's times to those of the
// state before.
func (h History) With(next Partition) History {
	last := h.Last()
	next.Time = max(next.Time, last.Time)
	next.At = max(next.At, last.At)
	return append(h, next)
}

// Last returns the newest state, or the zero value if there is none.
func (h History) Last() Partition {
	if len(h) == 0 {
		return Partition{}
	}
	return h[len(h)-1]
}

// At returns the newest state that was known at an instant of the runner's clock.
func (h History) At(instant int64) Partition {
	firstLater := sort.Search(len(h), func(i int) bool { return h[i].At > instant })
	return h[:firstLater].Last()
}
