package compare

import (
	"cmp"
	"slices"

	"github.com/aclements/go-moremath/mathx"
	"github.com/aclements/go-moremath/stats"
)

// RankTest is the result of the Mann–Whitney U test (Mann and Whitney, 1947; Wilcoxon's rank sum)
// of two samples.
type RankTest struct {
	N1, N2 int
	P      float64 // two-sided: how often chance alone gives ranks at least that unequal
	Exact  bool    // from the exact distribution, not its normal approximation
	// Effect is the probability that a value of the second sample is the larger of two that are
	// drawn one from each sample, ties counted half (Vargha and Delaney's A): 0.5 means no
	// difference, 1 that every value of the second is larger than every one of the first.
	Effect float64
}

// rankTest compares two samples, neither of which may be empty.
func rankTest(first, second []float64) RankTest {
	r := RankTest{N1: len(first), N2: len(second), P: 1, Effect: 0.5}
	u, err := stats.MannWhitneyUTest(second, first, stats.LocationDiffers)
	if err != nil { // all values are the same
		return r
	}
	r.P, r.Effect = min(1, u.P), u.U/float64(r.N1*r.N2)
	limit := stats.MannWhitneyExactLimit
	if all := slices.Sorted(slices.Values(slices.Concat(first, second))); len(slices.Compact(all)) < r.N1+r.N2 {
		limit = stats.MannWhitneyTiesExactLimit
	}
	r.Exact = max(r.N1, r.N2) <= limit
	return r
}

// chanceOfRise is Fisher's exact test: how often chance alone puts so many of all failed runs on
// the new side.
func chanceOfRise(oldFailed, oldRuns, newFailed, newRuns int) float64 {
	failedAmongNew := stats.HypergeometicDist{N: oldRuns + newRuns, K: oldFailed + newFailed, Draws: newRuns}
	return 1 - failedAmongNew.CDF(float64(newFailed-1))
}

// leastP is the smallest p that samples of these sizes can give: that of the two arrangements in
// which they overlap nowhere.
func leastP(n1, n2 int) float64 { return min(1, 2/mathx.Choose(n1+n2, n1)) }

// holm corrects p-values for their number (Holm, 1979), in place: the smallest counts as many times
// as there are values, the next one time less, and so on.
func holm(ps []*float64) {
	slices.SortStableFunc(ps, func(a, b *float64) int { return cmp.Compare(*a, *b) })
	most := 0.0
	for i, p := range ps {
		most = max(most, min(1, *p*float64(len(ps)-i)))
		*p = most
	}
}
