package timing

import (
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestQuantilesAreWithinHalfAPercent(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		values := rapid.SliceOfN(rapid.Int64Range(1, int64(time.Hour)), 1, 200).Draw(t, "values")
		q := rapid.Float64Range(0, 1).Draw(t, "q")
		var h Histogram
		for i, v := range values {
			var one Histogram
			one.Add(v)
			if i%3 == 0 {
				h.Merge(&one)
			} else {
				h.Add(v)
			}
		}
		slices.Sort(values)
		want := float64(values[max(1, int(math.Ceil(q*float64(len(values)))))-1])
		if got := float64(h.Quantile(q)); math.Abs(got-want) > 0.005*want+0.5 { // it is rounded
			t.Fatalf("quantile %g is %g, want %g", q, got, want)
		}
	})
}
