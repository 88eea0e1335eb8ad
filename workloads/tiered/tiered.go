// Package tiered is the workload of clients that return to old offsets of tiered record topics, and
// that watch where those logs start. The checker tiered-logs judges what it records. Only package
// catalogue imports it.
package tiered

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue. It is not drawn: a tiered topic brings it along.
var Kind = workload.Kind{Name: "tiered", New: func() workload.Settings { return new(settings) }}

// settings are the entry tiered of a scenario's workloads.
type settings struct {
	Readers int
	Every   time.Duration // between the fetches of one reader
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "readers", &s.Readers, 2, 1, 16)
	o.Duration("every", &s.Every, 500*time.Millisecond, 10*time.Millisecond, time.Minute)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("%d readers that return to old offsets of tiered topics every %s; the log starts are watched", s.Readers, s.Every)
}

// Payloads implements workload.Recording. They have no minimum: the checker demands remote reads.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindTierRange}, {Kind: history.KindTierRead}}
}
