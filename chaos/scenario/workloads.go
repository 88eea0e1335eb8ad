package scenario

import (
	"fmt"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/workloads/catalogue"
	"soak/workloads/workload"
)

// Workloads says what clients do. A zero rate switches one off.
type Workloads struct {
	Produce    Produce
	Metadata   Metadata
	Autocreate Autocreate
	Consume    Consume

	More *MoreWorkloads // nil: none
}

// The settings of the workloads that Go programs can set. docs/scenarios.md describes them.
type (
	// Produce has Rate, Producers, Batch, ValueBytes, Shape, Acks, Idempotent and Lifetime.
	Produce workload.Produce
	// Metadata has Rate, Clients and Names.
	Metadata workload.Metadata
	// Autocreate has PerMinute.
	Autocreate workload.Autocreate
	// Consume has Readers and StaleEpochs.
	Consume workload.Consume
)

// MoreWorkloads holds the other workloads of a scenario file. It never changes after Parse, so
// copies of a scenario share it.
type MoreWorkloads struct{ byName map[string]entry }

type entry struct {
	settings workload.Settings
	optional bool // see Workloads.Optional
}

// settings returns where a workload's settings are kept, and whether the scenario has any. They are
// nil for a workload without a field that the scenario does not name.
func (w *Workloads) settings(k workload.Kind) (s workload.Settings, set bool) {
	switch k.New().(type) {
	case *workload.Produce:
		return (*workload.Produce)(&w.Produce), w.Produce != Produce{}
	case *workload.Metadata:
		return (*workload.Metadata)(&w.Metadata), w.Metadata != Metadata{}
	case *workload.Autocreate:
		return (*workload.Autocreate)(&w.Autocreate), w.Autocreate != Autocreate{}
	case *workload.Consume:
		return (*workload.Consume)(&w.Consume), w.Consume != Consume{}
	}
	if w.More != nil {
		s = w.More.byName[k.Name].settings
	}
	return s, s != nil
}

func (w *Workloads) fields(o *yamlfile.Object) {
	for _, k := range catalogue.Kinds() {
		s, set := w.settings(k)
		o.Object(k.Name, set, func(o *yamlfile.Object) {
			if s == nil {
				s = k.New()
				*w = w.With(k.Name, s)
			}
			o.Flow = true
			s.Fields(o)
			if _, mayLack := s.(workload.Requiring); mayLack || k.Administers {
				optional := w.isOptional(k.Name)
				if o.Flag("optional", &optional); o.Reading() {
					w.More.byName[k.Name] = entry{s, optional}
				}
			}
		})
	}
}

// Active lists the workloads that are switched on, in the order of their table.
func (w Workloads) Active() []workload.Configured {
	var out []workload.Configured
	for _, k := range catalogue.Kinds() {
		if s, set := w.settings(k); set && s.On() {
			out = append(out, workload.Configured{Kind: k, Settings: s})
		}
	}
	return out
}

// Payloads lists the workloads' own kinds of operation, for the run's description.
func (w Workloads) Payloads() []history.PayloadUse {
	var out []history.PayloadUse
	for _, c := range w.Active() {
		out = append(out, c.Payloads()...)
	}
	return out
}

// Simulable returns an *Error if the simulator lacks the clients of a workload.
func (w Workloads) Simulable() error {
	for _, c := range w.Active() {
		if !c.Simulated {
			return &Error{
				Msg:  fmt.Sprintf("the simulator cannot run the workload %s: it needs real clients", c.Name),
				Hint: "use --driver process or docker, or leave the workload out",
			}
		}
	}
	return nil
}
