package groups

import "soak/workloads/workload"

// Smaller implements workload.Shrinking.
func (s *Settings) Smaller() []workload.Settings {
	var changes []func(*Settings)
	for _, f := range s.chosen() {
		changes = append(changes, func(c *Settings) { c.Flavours = []Flavour{f} })
	}
	return workload.Changed(s, append(changes,
		func(c *Settings) { c.ChangeEvery = 0 },
		func(c *Settings) { c.Members = 2 },
	)...)
}
