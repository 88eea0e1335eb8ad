package groups

import "soak/workloads/workload"

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	var changes []func(*settings)
	for _, f := range s.chosen() {
		changes = append(changes, func(c *settings) { c.Flavours = []flavour{f} })
	}
	return workload.Changed(s, append(changes,
		func(c *settings) { c.ChangeEvery = 0 },
		func(c *settings) { c.Members = 2 },
	)...)
}
