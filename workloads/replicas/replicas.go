// Package replicas is the workload that keeps asking each node about its own replicas. So a wrong
// ISR shows at once, and not only if the leader dies in that moment. The checker in-sync judges
// what it records. Only package catalogue imports it.
package replicas

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "replicas", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
	DrawReal: workload.Draw{OneIn: 3, Settings: drawReal},
}

func drawReal(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{Every: gen.Pick(r, 250*time.Millisecond, 500*time.Millisecond)}
}

// settings are the entry replicas of a scenario's workloads.
type settings struct{ Every time.Duration }

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	o.Duration("every", &s.Every, 250*time.Millisecond, 50*time.Millisecond, 2*time.Second)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("clients ask each node for its ISRs and log end offsets, every %s", s.Every)
}

// Payloads implements workload.Recording. They have no minimum: a server may have no followers.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindReplicas}}
}

// Demands implements workload.Demanding.
func (*settings) Demands() workload.Demands {
	return workload.Demands{Connections: connectionsPerNode, Files: 1}
}

// Smaller implements workload.Shrinking. The workload can only be left out.
func (*settings) Smaller() []workload.Settings { return nil }
