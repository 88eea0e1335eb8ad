package checkers

import (
	"cmp"
	"slices"
)

// window is a period of time, in Unix ns.
type window struct{ from, to int64 }

// without cuts times out of windows, which must be disjoint and ascending. The cuts may overlap,
// and be in any order. One that ends at 0 has no end.
func without(windows, cuts []window) (out []window) {
	cuts = slices.SortedFunc(slices.Values(cuts), func(a, b window) int { return cmp.Compare(a.from, b.from) })
	for _, w := range windows {
		for _, cut := range cuts {
			if cut.from >= w.to {
				break
			}
			if cut.from > w.from {
				out = append(out, window{w.from, cut.from})
			}
			w.from = max(w.from, cmp.Or(cut.to, w.to))
		}
		if w.from < w.to {
			out = append(out, w)
		}
	}
	return out
}

// lengthOf adds up disjoint windows.
func lengthOf(windows []window) (sum int64) {
	for _, w := range windows {
		sum += w.to - w.from
	}
	return sum
}

// inside reports whether one of the windows, which are disjoint and ascending, has all of a time.
func inside(windows []window, w window) bool {
	i, _ := slices.BinarySearchFunc(windows, w.from, func(x window, t int64) int { return cmp.Compare(x.to, t) })
	return i < len(windows) && windows[i].from <= w.from && w.to <= windows[i].to
}

// span is the shortest window that has both. The zero window has nothing.
func (w window) span(x window) window {
	if w == (window{}) {
		return x
	}
	return window{min(w.from, x.from), max(w.to, x.to)}
}

// covered reports whether one of the windows has an instant in it. It drops those that ended before
// it: the caller asks in the order of time.
func covered(windows *[]window, at int64) bool {
	for len(*windows) > 0 && (*windows)[0].to < at {
		*windows = (*windows)[1:]
	}
	return len(*windows) > 0 && (*windows)[0].from <= at
}
