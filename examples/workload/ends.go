// Package ends is a workload that asks where partitions end, with its record and its checker. It
// is a module of its own, as yours would be. README.md leads through it.
package ends

import (
	"fmt"
	"time"

	"example.org/ends/record"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "ends", New: func() workload.Settings { return new(settings) },
	Simulated: true, Attached: true,
	DrawSimulated: workload.Draw{Settings: draw}, // without OneIn: only for seeds that ask for it
}

func draw(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{Every: gen.Pick(r, 100*time.Millisecond, time.Second), Minimum: 1}
}

// settings are the entry ends of a scenario's workloads.
type settings struct {
	Every   time.Duration // 0: the workload is off
	Minimum int64         // answers; a run with fewer is inconclusive
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, time.Second, 0, time.Hour)
	workload.Number(o, "minimum", &s.Minimum, 1, 1, 1<<40)
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Every > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string { return fmt.Sprintf("asks for all end offsets every %s", s.Every) }

// Payloads implements workload.Recording.
func (s *settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: record.KindEnd, Minimum: s.Minimum}}
}
