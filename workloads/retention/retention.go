// Package retention is the workload of records with old timestamps. They have expired already,
// so a run of minutes tests retention without a short retention.ms or small segments. The checker
// log-retention judges what it records. Only package catalogue imports it.
package retention

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "retention", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
	DrawReal: workload.Draw{OneIn: 3, Settings: drawReal},
}

func drawReal(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{Every: 1500 * time.Millisecond, ClosedSegments: r.OneIn(2)}
}

// settings are the entry retention of a scenario's workloads.
type settings struct {
	Every          time.Duration // between the writes to one partition
	BySize         bool
	ClosedSegments bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, time.Second, 10*time.Millisecond, time.Minute)
	o.Flag("by_size", &s.BySize)
	o.Flag("closed_segments", &s.ClosedSegments)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("records that have expired already, beside others that must stay, every %s", s.Every)
}

// Payloads implements workload.Recording. They have no minimum: a server may refuse the topics.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindAgedWrite}, {Kind: history.KindLogRange}}
}

// Smaller implements workload.Shrinking. The workload can only be left out.
func (*settings) Smaller() []workload.Settings { return nil }

// Lacking implements workload.Adapting.
func (s *settings) Lacking(f workload.Feature) workload.Settings {
	c := *s
	c.BySize = c.BySize && f != workload.SizeRetention
	return &c
}
