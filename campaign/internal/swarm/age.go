package swarm

import (
	"soak/workloads/catalogue"
	"soak/workloads/gen"
)

// age has one seed in five work at the limits of counters. It comes after all other choices, so it
// changes no fault, and no other seed.
func (d *drawer) age(r *gen.Rand) {
	if !r.OneIn(5) || d.Simulated { // simulated transactions do not age
		return
	}
	if d.s.Workloads.Produce.Idempotent {
		aged := catalogue.AgedProducers()
		d.s.Workloads = d.s.Workloads.With(aged.Name, aged.Settings)
	}
	d.s.Workloads = d.s.Workloads.AtLimits()
}
