// Package inflight is the workload that has rare requests waiting at each node whenever a fault
// begins or ends. Servers seldom run the code that fails such a request, and may forget it there.
// The checker responses judges the traffic. Only package catalogue imports it.
package inflight

import (
	"fmt"
	"slices"
	"time"

	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "inflight", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
	DrawReal: workload.Draw{OneIn: 3, Settings: drawReal},
}

// drawReal asks only the coordinators that the run waits for anyway.
func drawReal(_ *gen.Rand, sketch workload.Sketch) workload.Settings {
	return &settings{
		Every:  2 * time.Second,
		Groups: slices.Contains(sketch.Used, workload.Groups), Transactions: slices.Contains(sketch.Used, workload.Transactions),
	}
}

// settings are the entry inflight of a scenario's workloads.
type settings struct {
	Every                time.Duration // between the requests of one client
	Groups, Transactions bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, 2*time.Second, 100*time.Millisecond, time.Minute)
	o.Flag("groups", &s.Groups)
	o.Flag("transactions", &s.Transactions)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("patient clients send administrative requests to each node, every %s", s.Every)
}

// Demands implements workload.Demanding.
func (*settings) Demands() workload.Demands {
	return workload.Demands{Connections: connectionsPerNode, Files: partitionCount}
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *settings) { s.Groups = false }, func(s *settings) { s.Transactions = false })
}

// Without implements coordinator.Sparing.
func (s *settings) Without(f workload.Feature) workload.Settings {
	c := *s
	c.Groups = c.Groups && f != workload.Groups
	c.Transactions = c.Transactions && f != workload.Transactions && f != workload.Idempotence
	return &c
}

// Lacking implements workload.Adapting.
func (s *settings) Lacking(f workload.Feature) workload.Settings { return s.Without(f) }
