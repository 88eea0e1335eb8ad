package transactions

import "soak/workloads/workload"

// Smaller implements workload.Shrinking.
func (s *Settings) Smaller() []workload.Settings {
	return workload.Changed(s,
		func(c *Settings) { c.Pipeline = 0 },
		func(c *Settings) { c.Producers = 0 },
		func(c *Settings) { c.Producers = min(c.Producers, 1) },
		func(c *Settings) { c.Pipeline = min(c.Pipeline, 1) },
		func(c *Settings) { c.FenceEvery = 0 },
		func(c *Settings) { c.AbandonEvery, c.AbandonFirst = 0, 0 },
		func(c *Settings) { c.Writes = max(c.Writes/2, 1) },
		func(c *Settings) { c.Partitions = int32(max(c.Writes, 2)) },
		func(c *Settings) { c.Batch = 1 },
		func(c *Settings) { c.Readers = 1 },
	)
}
