// Package bursts is the workload that sends each common request on several connections at once, so
// that a server's races show. The checkers responses and no-crash judge what comes of it. Only
// package catalogue imports it.
package bursts

import (
	"fmt"
	"slices"
	"time"

	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "bursts", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
	DrawReal: workload.Draw{OneIn: 3, Settings: drawReal},
}

// drawReal asks only the coordinators that the run waits for anyway.
func drawReal(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	transacts := slices.Contains(sketch.Used, workload.Transactions)
	return &settings{
		Every: 2 * time.Second, Topics: r.OneIn(2),
		Groups: slices.Contains(sketch.Used, workload.Groups), ProducerIDs: transacts, Transactions: transacts,
	}
}

// settings are the entry bursts of a scenario's workloads.
type settings struct {
	Every                                     time.Duration // between two bursts
	Groups, ProducerIDs, Transactions, Topics bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, time.Second, 100*time.Millisecond, time.Minute)
	o.Flag("groups", &s.Groups)
	o.Flag("producer_ids", &s.ProducerIDs)
	o.Flag("transactions", &s.Transactions)
	o.Flag("topics", &s.Topics)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("%d clients send one type of request at the same moment, every %s", clientCount, s.Every)
}

// Demands implements workload.Demanding.
func (s *settings) Demands() workload.Demands {
	d := workload.Demands{Connections: connectionsPerNode, Logs: clientCount}
	if s.Topics {
		d.Deletions = int(time.Minute / s.Every) // on average, less than one topic a burst
	}
	return d
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s,
		func(s *settings) { s.Groups = false }, func(s *settings) { s.Topics = false },
		func(s *settings) { s.Transactions = false }, func(s *settings) { s.ProducerIDs = false })
}

// Without implements coordinator.Sparing.
func (s *settings) Without(f workload.Feature) workload.Settings {
	c := *s
	switch f {
	case workload.Groups:
		c.Groups = false
	case workload.Transactions:
		c.Transactions = false
	case workload.Idempotence:
		c.ProducerIDs, c.Transactions = false, false
	case workload.TopicDeletion:
		c.Topics = false
	}
	return &c
}

// Lacking implements workload.Adapting.
func (s *settings) Lacking(f workload.Feature) workload.Settings { return s.Without(f) }
