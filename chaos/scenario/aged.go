package scenario

import (
	"fmt"

	"soak/workloads/workload"
)

// AtLimits returns the workloads with all clients that can at the limits of their counters.
func (w Workloads) AtLimits() Workloads {
	for _, c := range w.Active() {
		if settings, can := c.Settings.(workload.Ageing); can {
			w = w.With(c.Name, settings.AtLimits())
		}
	}
	return w
}

// chooseAge has one round in four work at the limits of counters, unless the preparation for that
// would be longer than half of the round. Its stream is its own, so all other choices stay.
func (n *Night) chooseAge(s *Scenario) {
	aged := s.Workloads.AtLimits()
	fits := workload.PreparationOf(aged.Active()) <= s.load()/2
	if fits && streamOf(n.Seed, fmt.Sprint("age of round ", n.drawn)).OneIn(4) {
		s.Workloads = aged
	}
}
