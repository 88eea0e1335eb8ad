package transactions

import "soak/workloads/workload"

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s,
		func(c *settings) { c.Pipeline = 0 },
		func(c *settings) { c.Producers, c.Aged = 0, 0 },
		func(c *settings) { c.Aged = 0 },
		func(c *settings) { c.Producers = min(c.Producers, 1) },
		func(c *settings) { c.Pipeline = min(c.Pipeline, 1) },
		func(c *settings) { c.FenceEvery = 0 },
		func(c *settings) { c.AbandonEvery, c.AbandonFirst = 0, 0 },
		func(c *settings) { c.Writes = max(c.Writes/2, 1) },
		func(c *settings) { c.Partitions = int32(max(c.Writes, 2)) },
		func(c *settings) { c.Batch = 1 },
		func(c *settings) { c.Readers = 1 },
	)
}
