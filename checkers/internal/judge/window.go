package judge

import (
	"cmp"
	"math"
	"slices"

	"soak/internal/kafka/state"
)

// Window is a period of time, in Unix ns.
type Window = state.Window

// Without cuts times out of windows, which must be disjoint and ascending. The cuts may overlap,
// and be in any order. One that ends at 0 has no end.
func Without(windows, cuts []Window) (out []Window) {
	cuts = slices.SortedFunc(slices.Values(cuts), func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	for _, w := range windows {
		for _, cut := range cuts {
			if cut.From >= w.To {
				break
			}
			if cut.From > w.From {
				out = append(out, Window{From: w.From, To: cut.From})
			}
			w.From = max(w.From, cmp.Or(cut.To, w.To))
		}
		if w.From < w.To {
			out = append(out, w)
		}
	}
	return out
}

// LengthOf adds up disjoint windows.
func LengthOf(windows []Window) (sum int64) {
	for _, w := range windows {
		sum += w.To - w.From
	}
	return sum
}

// Inside reports whether one of the windows, which are disjoint and ascending, has all of a time.
func Inside(windows []Window, w Window) bool {
	i, _ := slices.BinarySearchFunc(windows, w.From, func(x Window, t int64) int { return cmp.Compare(x.To, t) })
	return i < len(windows) && windows[i].From <= w.From && w.To <= windows[i].To
}

// Covered reports whether one of the windows has an instant in it. It drops those that ended before
// it: the caller asks in the order of time.
func Covered(windows *[]Window, at int64) bool {
	for len(*windows) > 0 && (*windows)[0].To < at {
		*windows = (*windows)[1:]
	}
	return len(*windows) > 0 && (*windows)[0].From <= at
}

// Overlaps counts the pairs of windows that share an instant. It sorts them.
func Overlaps(windows []Window) (count int64) {
	slices.SortStableFunc(windows, func(a, b Window) int { return cmp.Compare(a.From, b.From) })
	var running []int64 // ends of the windows that may still be open
	for _, w := range windows {
		running = slices.DeleteFunc(running, func(to int64) bool { return to < w.From })
		count += int64(len(running))
		running = append(running, w.To)
	}
	return count
}

const NanosOfSecond = int64(1e9)

// Never is the time of what did not happen.
const Never = math.MaxInt64
