package offsets

import (
	"math"
	"slices"
	"testing"
)

func TestAgedOffsetsPassTheirLimitsWithoutOverflow(t *testing.T) {
	for i, limit := range offsetLimits {
		g := &group{actor: &actor{settings: settings{Aged: true}}, number: i + 1}
		var offsets []int64
		for n := range int64(20) {
			offsets = append(offsets, g.offset(n))
		}
		passes := slices.Max(offsets) > limit || limit == math.MaxInt64
		if !passes || !slices.Contains(offsets, limit) || slices.Min(offsets) < limit-10 {
			t.Errorf("around %d: %v", limit, offsets)
		}
	}
}
