package scenario

import "soak/history"

// Contract is what the reference broker and these clients guarantee in a run of the scenario.
func (s *Scenario) Contract() history.Contract {
	p := s.Workloads.Produce
	c := history.Contract{Acks: -1, Flush: "sync", Idempotent: p.Idempotent, ValueBytes: p.Shape.RecordBytes(p.ValueBytes), SmallestValue: p.Shape.SmallestValue}
	c.SmallQueue = s.Thresholds.QueuedBytes != 0
	if s.Flush != "" {
		c.Flush = s.Flush
	}
	for i, topic := range s.Topics {
		if n := int(topic.MinInsyncReplicas); i == 0 || n < c.MinISR {
			c.MinISR = n
		}
	}
	return c
}
