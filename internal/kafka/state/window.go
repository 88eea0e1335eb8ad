package state

import (
	"cmp"
	"slices"
	"sort"
)

// Window is a period of time, in Unix ns.
type Window struct{ From, To int64 }

// Length is 0 for a window that ends before it begins.
func (w Window) Length() int64 { return max(0, w.To-w.From) }

// Has reports whether an instant lies in the window. Both ends count.
func (w Window) Has(at int64) bool { return w.From <= at && at <= w.To }

// Within returns the part of the window that lies in another.
func (w Window) Within(other Window) Window {
	return Window{max(w.From, other.From), min(w.To, other.To)}
}

// Span returns the shortest window that covers both. If w is the zero value, that is the other.
func (w Window) Span(other Window) Window {
	if w == (Window{}) {
		return other
	}
	return Window{min(w.From, other.From), max(w.To, other.To)}
}

// Windows are disjoint, and in the order of time.
type Windows []Window

// Merge joins the windows that overlap or touch. It sorts its argument.
func Merge(windows []Window) Windows {
	slices.SortFunc(windows, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	var merged Windows
	for _, w := range windows {
		last := len(merged) - 1
		if last >= 0 && w.From <= merged[last].To {
			merged[last].To = max(merged[last].To, w.To)
		} else {
			merged = append(merged, w)
		}
	}
	return merged
}

// Touch reports whether one of the windows shares an instant with the period from..to.
func (ws Windows) Touch(from, to int64) bool {
	firstNotOver := sort.Search(len(ws), func(i int) bool { return ws[i].To >= from })
	return firstNotOver < len(ws) && ws[firstNotOver].From <= to
}
