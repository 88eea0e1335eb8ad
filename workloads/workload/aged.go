package workload

import "time"

// Ageing is implemented by Settings whose clients can work at the limits of their counters, such as
// epochs, sequences and offsets. Campaigns and nights on real servers draw that now and then.
type Ageing interface {
	// AtLimits returns a copy whose clients do so.
	AtLimits() Settings
}

// Preparing is implemented by Settings whose Actor may need minutes until it has Started. The
// scenario's clock waits for it at the end of the phase steady.
type Preparing interface {
	// Preparation is about how long that takes; 0 if these settings need none.
	Preparation() time.Duration
}

// PreparationOf is how long workloads prepare, side by side.
func PreparationOf(active []Configured) (longest time.Duration) {
	for _, c := range active {
		if p, prepares := c.Settings.(Preparing); prepares {
			longest = max(longest, p.Preparation())
		}
	}
	return longest
}
