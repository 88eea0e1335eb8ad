// Package admin is the workload of administrators. They change topics, a group and a transactional
// id of their own, and describe them before and after each change. The checker admin-state judges
// what they record. Only package catalogue imports it.
//
// The checker relies on two things:
//
//   - An object has one client, with one request at a time.
//   - The first change at another coordinator is one that it must write to its log. A deposed
//     coordinator may acknowledge a change that it takes for none.
package admin

import (
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "admin", New: func() workload.Settings { return new(settings) },
	Simulated: true, Extra: true,
	DrawSimulated: workload.Draw{OneIn: 3, Settings: drawSimulated},
	DrawReal:      workload.Draw{OneIn: 3, Settings: drawReal},
}

func drawSimulated(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{
		Every: gen.Pick(r, 400*time.Millisecond, 800*time.Millisecond), Groups: true, Transactions: !r.OneIn(3),
		Patience: gen.Pick(r, 2*time.Second, 7*time.Second, 15*time.Second),
	}
}

// drawReal asks only the coordinators that the run waits for anyway.
func drawReal(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	return &settings{
		Every: 500 * time.Millisecond, Patience: gen.Pick(r, 7*time.Second, 15*time.Second),
		Groups: slices.Contains(sketch.Used, workload.Groups), Transactions: slices.Contains(sketch.Used, workload.Transactions),
	}
}

// settings are the entry admin of a scenario's workloads.
type settings struct {
	Every                time.Duration // between the changes of one object; 0: the workload is off
	Groups, Transactions bool
	QuietGroups          bool
	Patience             time.Duration
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, 500*time.Millisecond, 0, 10*time.Second)
	o.Flag("groups", &s.Groups)
	o.Flag("quiet_groups", &s.QuietGroups)
	o.Flag("transactions", &s.Transactions)
	o.Duration("patience", &s.Patience, 7*time.Second, time.Second, 30*time.Second)
	if s.Every > 0 && s.Every < 10*time.Millisecond {
		o.Fail("every", "every: 10ms is the least", "every: %s would leave the nodes no time for other clients", s.Every)
	}
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Every > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	what := "topics"
	if s.Groups || s.QuietGroups {
		what += ", groups"
	}
	if s.Transactions {
		what += ", transactional ids"
	}
	return fmt.Sprintf("administrators change and describe their own %s, every %s", what, s.Every)
}

// Payloads implements workload.Recording.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindAdmin}}
}

// Smaller implements workload.Shrinking.
func (s *settings) Smaller() []workload.Settings {
	return workload.Changed(s, func(s *settings) { s.Groups, s.QuietGroups = false, false }, func(s *settings) { s.Transactions = false })
}

// Without implements coordinator.Sparing.
func (s *settings) Without(f workload.Feature) workload.Settings {
	c := *s
	switch f {
	case workload.Groups:
		c.Groups, c.QuietGroups = false, false
	case workload.Transactions:
		c.Transactions = false
	}
	return &c
}
