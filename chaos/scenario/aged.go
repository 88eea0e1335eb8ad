package scenario

import (
	"fmt"
	"math"
	"time"

	"soak/workloads/gen"
	"soak/workloads/workload"
)

// AtLimits returns the workloads with all clients that can at the limits of their counters.
func (w Workloads) AtLimits() Workloads { return w.atLimitsWithin(math.MaxInt64) }

// atLimitsWithin leaves a workload as it is if it would need a longer preparation.
func (w Workloads) atLimitsWithin(preparation time.Duration) Workloads {
	for _, c := range w.Active() {
		settings, can := c.Settings.(workload.Ageing)
		if !can {
			continue
		}
		c.Settings = settings.AtLimits()
		if workload.PreparationOf([]workload.Configured{c}) <= preparation {
			w = w.With(c.Name, c.Settings)
		}
	}
	return w
}

// chooseAge has one round in four work at the limits of counters, as far as half of the round is
// enough to prepare that. Its stream is its own, so all other choices stay.
func (n *Night) chooseAge(s *Scenario) {
	const slowdown = 10 // of a preparation that shares three replicas with a round's other workloads
	if gen.Stream(n.Seed, fmt.Sprint("age of round ", n.drawn)).OneIn(4) {
		s.Workloads = s.Workloads.atLimitsWithin(s.load() / 2 / slowdown)
	}
}
