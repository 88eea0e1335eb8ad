package judge

// Runs splits a list into elements that belong together: the n-th behind the first follows it.
func Runs[T any](all []T, follows func(first, next *T, n int) bool) [][]T {
	var out [][]T
	for len(all) > 0 {
		n := 1
		for n < len(all) && follows(&all[0], &all[n], n) {
			n++
		}
		out, all = append(out, all[:n]), all[n:]
	}
	return out
}

// Btoi is 1 for true, and 0 for false.
func Btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
