// Package sticky is the workload of clients that stay with one node. Other producers leave a node
// as soon as another one names a new leader. These ask nobody else. So a node that is cut off gets
// writes and topic changes throughout the fault, and has some waiting when it is healed.
//
// Their operations are ordinary writes and topic operations, which the usual checkers judge.
// Only package catalogue imports it.
package sticky

import (
	"fmt"
	"time"

	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "sticky", New: func() workload.Settings { return new(settings) },
	Simulated: true, Extra: true,
	DrawSimulated: workload.Draw{OneIn: 3, Settings: draw},
	DrawReal:      workload.Draw{OneIn: 3, Settings: draw},
}

func draw(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{Every: gen.Pick(r, 250*time.Millisecond, 500*time.Millisecond)}
}

// settings are the entry sticky of a scenario's workloads.
type settings struct {
	Every   time.Duration // between the writes of one client; 0: the workload is off
	Readers bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, 250*time.Millisecond, 0, time.Minute)
	o.Flag("readers", &s.Readers)
	if s.Every > 0 && s.Every < 10*time.Millisecond {
		o.Fail("every", "every: 10ms is the least", "every: %s would leave the nodes no time for other clients", s.Every)
	}
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Every > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("each node has clients that never leave it; they write every %s, and change topics", s.Every)
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *settings) { s.Every = max(s.Every, time.Second) })
}
