// Package retries is the workload of idempotent producers that do on purpose what faults make
// others do by chance: resend, skip a batch, raise their epoch, or ask the wrong node. The checker
// producer-state judges what they record. Only package catalogue imports it.
//
// The checker relies on this: a partition has one producer, which sends a batch until it is
// acknowledged or refused for good, and no other batch meanwhile.
package retries

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "retries", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
	DrawReal: workload.Draw{OneIn: 3, Settings: drawReal},
}

func drawReal(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	if !slices.Contains(sketch.Offered, workload.Transactions) { // only these prove idempotence
		return nil
	}
	return &settings{Every: gen.Pick(r, usualPause, 2*usualPause), NoGroups: true}
}

const usualPause = 400 * time.Millisecond

// settings are the entry retries of a scenario's workloads.
type settings struct {
	Every time.Duration // between the writes of one producer
	Aged  bool          // epochs and sequences are near their limits
	// NoGroups is for a load in which no node may be a group coordinator.
	NoGroups bool
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, usualPause, 10*time.Millisecond, time.Minute)
	o.Flag("aged", &s.Aged)
	o.Flag("no_groups", &s.NoGroups)
}

// AtLimits implements workload.Ageing.
func (s *settings) AtLimits() workload.Settings {
	return &settings{Every: cmp.Or(s.Every, usualPause), Aged: true}
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	line := fmt.Sprintf("idempotent producers resend batches, raise their epochs and ask the wrong node, every %s", s.Every)
	if s.Aged {
		line += "; their epochs run out, and their sequences wrap around"
	}
	return line
}

// Payloads implements workload.Recording. They have no minimum: a server may refuse the topics.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindProducerID}, {Kind: history.KindSequenced}, {Kind: history.KindPair}}
}

// Smaller implements workload.Shrinking. The workload can only be left out.
func (*settings) Smaller() []workload.Settings { return nil }

// Demands implements workload.Demanding.
func (*settings) Demands() workload.Demands { return workload.Demands{Idempotent: true} }
