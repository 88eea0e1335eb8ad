package run

import (
	"fmt"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/secret"
	"soak/internal/node/usage"
	"soak/internal/version"
	"soak/run/internal/footprint"
	"soak/servers/inspect"
)

// Describe returns what is known of a run before it begins. A simulated run has no id of its own in
// its records: one seed is one run, down to their bytes.
func Describe(o Options) *history.Run { return describe(o, o.secrets()) }

func describe(o Options, secrets *secret.Set) *history.Run {
	s, v := o.Plan, version.Get()
	d := &history.Run{
		Format: history.PlainFormat, Version: v.Version, Commit: v.Commit, Command: o.Command, Machine: Machine(), Notes: o.Notes,
		Scenario: s.Name, ScenarioYAML: string(s.YAML()), Driver: o.Driver, DriverWhy: o.Why, Seed: o.Seed, RunHash: o.Seed,
		Nodes: s.Nodes, ElectionInterval: int64(s.ElectionInterval), SessionTimeout: int64(s.SessionTimeout),
		Bugs: o.Bugs, Needs: bugs.Needs(o.Bugs), Minimums: s.Minimums, Contract: s.Contract(),
		Readers: s.Workloads.Consume.Readers, Payloads: s.Workloads.Payloads(),
		Situations: s.Situations, Duration: int64(s.Duration),
		ClientProtocol: s.ClientProtocol, Steered: o.Steered, Schedule: s.Schedule(), Obstacles: o.Obstacles,
		Image: o.Image, Gaps: s.LeftOut.Gaps, Adapts: s.Optional || s.Adapt, TimeLimit: int64(s.TimeLimit),
	}
	if !o.Steered { // such a run ends when its user likes
		d.AskedWorkloads = s.AskedWorkloads()
	}
	if o.Called != nil { // one description serves several runs, and each finds the version
		called := *o.Called
		d.Server = &called
		d.Gaps = history.AddGaps(d.Gaps, inspect.GapsOfFiles(called.Rules)...)
		makePortable(d, secrets, o.SecretVariables)
	}
	if o.Packed {
		d.Format = history.FormatVersion
	}
	if o.Driver != Simulated {
		d.Footprint = new(footprint.Of(s, o.Server))
		if o.Driver == "process" && o.Server == nil { // it raises its limit as Soak does
			d.Footprint.FileLimit = usage.FileLimit()
		}
	}
	switch {
	case o.Driver == Simulated:
		d.Noise, d.Contract.LossPPM = noise(s.Sim), s.Sim.DropPPM
		d.Readers = s.Machine().Readers
		for _, t := range s.Topics {
			d.RecordTopics = append(d.RecordTopics, t.Info(d.NodeIDs()))
		}
	case s.Sim != scenario.Sim{}:
		d.Notes = append(d.Notes, "the scenario's sim section was ignored: it describes a simulated machine, and this run used a real one")
	}
	return d
}

// noise names the permanent disturbances of a simulated machine that can make a client wait.
func noise(m scenario.Sim) []string {
	var out []string
	for _, n := range []struct {
		is   bool
		what string
	}{
		{m.DropPPM > 0, "messages are lost"}, {m.ResetPPM > 0, "connections are reset"}, {m.SpikePPM > 0, "links are slow for a while"}, {m.SlowNode > 0, "a node is slow"},
	} {
		if n.is {
			out = append(out, n.what)
		}
	}
	return out
}

// A healthy cluster recovers on a simulated machine whose noise stays below these bounds.
const (
	slowFactor = 10
	lossPPM    = 50_000
)

// crippled says what of a simulated machine can keep a healthy cluster from recovering, "" if nothing
// can.
func crippled(m scenario.Sim) string {
	switch {
	case m.SlowNode > 0 && m.SlowFactor > slowFactor:
		return fmt.Sprintf("the scenario makes n%d %d times slower", m.SlowNode, m.SlowFactor)
	case m.DropPPM > lossPPM:
		return fmt.Sprintf("the scenario's network loses %.0f %% of all messages", float64(m.DropPPM)/10_000)
	}
	return ""
}

// unrecovered says that a cluster was not healthy at its end; nil if it was.
func unrecovered(what string, s *scenario.Scenario, driver string) *history.Unrecovered {
	if what == "" {
		return nil
	}
	u := &history.Unrecovered{What: what}
	if driver == Simulated {
		u.Because = crippled(s.Sim)
	}
	return u
}
