package chaos

import "time"

// LongestStop bounds the grace period of a node, also of one that asks for no bound.
const LongestStop = time.Hour

// Stopper is a cluster whose nodes have their own grace period for an orderly stop, and are killed
// after it. Drivers may implement it.
type Stopper interface {
	// GracePeriod is how long the targets of a stop may take. It is 0 for other faults.
	GracePeriod(Spec) time.Duration
	// Forced reports whether a target of the stop that was just injected had to be killed.
	Forced(Spec) bool
}
