package index

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestNumbersOfEachSizeComeBackFromGroupsOfEachLength(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var e encoded
	var want []int64
	for length := range 3 * groupSize {
		var c coder
		for range length {
			edges := []int64{0, math.MinInt64, math.MaxInt64, int64(r.Uint64()) >> r.IntN(64)}
			c.put(edges[min(r.IntN(8), 3)])
		}
		want = append(want, c.numbers...)
		e.take(&c)
		if c.load(e); !slices.Equal(c.numbers, want) {
			t.Fatalf("after a record of %d numbers: %v, want %v", length, c.numbers, want)
		}
	}
}
