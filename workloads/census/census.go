// Package census is the workload of topics that nobody uses. It creates them early, and asks every
// node about them after the load. No later request has repaired what a fault did to them. The
// checker convergence judges what it records. Only package catalogue imports it.
package census

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "census", New: func() workload.Settings { return new(settings) }, Simulated: true, Extra: true,
	DrawReal: workload.Draw{OneIn: 3, Settings: drawReal},
}

func drawReal(r *gen.Rand, _ workload.Sketch) workload.Settings {
	return &settings{Partitions: gen.Pick[int32](r, 4, 12), Patience: 20 * time.Second}
}

// settings are the entry census of a scenario's workloads.
type settings struct {
	Partitions int32         // of its widest topic
	Patience   time.Duration // after the load, until the nodes must agree
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Number(o, "partitions", &s.Partitions, 12, 1, 256)
	o.Duration("patience", &s.Patience, 20*time.Second, time.Second, 30*time.Second)
}

// On implements workload.Settings.
func (*settings) On() bool { return true }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	return fmt.Sprintf("idle topics of up to %d partitions, on which all nodes must agree after the load", s.Partitions)
}

// Payloads implements workload.Recording. They have no minimum: a server may refuse the topics.
func (*settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{{Kind: history.KindCensus}}
}

// Demands implements workload.Demanding.
func (s *settings) Demands() workload.Demands { return workload.Demands{Files: int(s.Partitions)} }

// Smaller implements workload.Shrinking. The workload can only be left out.
func (*settings) Smaller() []workload.Settings { return nil }
