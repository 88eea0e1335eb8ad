package liveness

const (
	// windowSeconds is the shortest part of a run in which a share is judged. A hiccup of a second
	// does not fill it.
	windowSeconds = 30
	// windowChance is how many bad operations more than its share a part may have. A night has
	// thousands of parts, and one of them is unlucky.
	windowChance = 3
)

// worstWindow finds the consecutive seconds, from the first to before the last, in which bad
// operations exceed their allowed percentage by most. The part must have a least number of
// operations. Healthy time around it does not change the result.
func worstWindow(seconds int, counts func(second int) (all, bad int64), percent, least int64) (from, to int, found bool) {
	// Both are sums over the seconds before an index. excess is in hundredths of an operation.
	total, excess := make([]int64, seconds+1), make([]int64, seconds+1)
	worst, lowest, next := int64(windowChance*100), -1, 0
	for end := 1; end <= seconds; end++ {
		all, bad := counts(end - 1)
		total[end], excess[end] = total[end-1]+all, excess[end-1]+100*bad-percent*all
		for ; end-next >= windowSeconds && total[end]-total[next] >= least; next++ {
			if lowest < 0 || excess[next] < excess[lowest] {
				lowest = next
			}
		}
		if lowest >= 0 && excess[end]-excess[lowest] > worst {
			from, to, found, worst = lowest, end, true, excess[end]-excess[lowest]
		}
	}
	return from, to, found
}
