package timing

import (
	"maps"
	"math"
	"slices"
)

// ratio is the width of a bucket: each is 1 % above the one before.
const ratio = 1.01

var logRatio = math.Log(ratio)

// Histogram is of lengths in nanoseconds. The zero value is empty. A run of hours has thousands of
// histograms, so each holds only the buckets in use. HdrHistogram would take 25 kB for each.
type Histogram struct {
	N   int64 // how many there are
	Max int64

	buckets map[int]int64
}

// Add counts a length.
func (h *Histogram) Add(ns int64) {
	if h.buckets == nil {
		h.buckets = map[int]int64{}
	}
	h.buckets[int(math.Log(float64(max(ns, 1)))/logRatio)]++
	h.N++
	h.Max = max(h.Max, ns)
}

// Merge counts what another one has.
func (h *Histogram) Merge(o *Histogram) {
	if h.buckets == nil {
		h.buckets = map[int]int64{}
	}
	for bucket, n := range o.buckets {
		h.buckets[bucket] += n
	}
	h.N += o.N
	h.Max = max(h.Max, o.Max)
}

// Quantile is the length that a share of all does not exceed (nearest rank), to within half a
// percent: the middle of its bucket, rounded to a nanosecond. The longest is exact. It is 0 where
// there is none.
func (h *Histogram) Quantile(q float64) int64 {
	rank := max(1, int64(math.Ceil(q*float64(h.N))))
	var seen int64
	for _, bucket := range slices.Sorted(maps.Keys(h.buckets)) {
		if seen += h.buckets[bucket]; seen >= rank && rank < h.N {
			middle := math.Exp((float64(bucket) + 0.5) * logRatio)
			return min(int64(math.Round(middle)), h.Max)
		}
	}
	return h.Max
}
