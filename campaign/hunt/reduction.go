package hunt

import (
	"slices"
	"strings"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history/failure"
	"soak/workloads/workload"
)

// A failure that ends the default run early hides all that would have come after it. So the hunt
// makes that run again with less, until one comes to its end. Such a reduced run may find failures,
// but never stands in for the whole run.

// reduction is what a reduced run leaves out.
type reduction struct {
	// Load counts the reducedLoads that were tried. The run has the last of them; 0: the whole load.
	Load int `json:"load,omitempty"`
	// Faults are kinds of fault.
	Faults []string `json:"faults,omitempty"`
}

// reducedLoad is a part of the default run's load.
type reducedLoad struct {
	words string
	keeps func(workload.Configured) bool
}

// reducedLoads are tried in this order. The first two separate what applications do from what
// changes topics, so a failure that needs both spares each of them.
var reducedLoads = []reducedLoad{
	{words: "only writers, readers, groups and transactions", keeps: func(c workload.Configured) bool {
		return slices.Contains([]string{"produce", "consume", "groups", "offsets", "transactions"}, c.Name)
	}},
	{words: "no groups or transactions", keeps: func(c workload.Configured) bool {
		return len(c.Requires()) == 0
	}},
	{words: "only writers and readers", keeps: func(c workload.Configured) bool {
		return c.Name == "produce" || c.Name == "consume"
	}},
}

// mostFaultsLeftOut bounds the kinds of fault that are blamed before the load is, as a failure may
// have come during a fault only by chance.
const mostFaultsLeftOut = 2

// next is the reduction to try after a failure has ended a run with this one. It reports false if
// nothing more can be left out.
func (r reduction) next(stopper *failure.Finding) (_ reduction, exists bool) {
	if len(stopper.Signatures) > 0 && len(r.Faults) < mostFaultsLeftOut {
		place := stopper.Signatures[0].Place
		isFault := slices.ContainsFunc(chaos.Kinds(), func(k chaos.Kind) bool { return k.Name == place })
		if isFault && !slices.Contains(r.Faults, place) {
			r.Faults = append(slices.Clone(r.Faults), place)
			return r, true
		}
	}
	r.Load++
	return r, r.Load <= len(reducedLoads)
}

// load is nil if the run has the whole load, or one that only a newer release knows.
func (r reduction) load() *reducedLoad {
	if r.Load < 1 || r.Load > len(reducedLoads) {
		return nil
	}
	return &reducedLoads[r.Load-1]
}

func (r reduction) words() string {
	var clauses []string
	if load := r.load(); load != nil {
		clauses = append(clauses, load.words)
	}
	if r.Faults != nil {
		clauses = append(clauses, "no "+strings.Join(r.Faults, " or "))
	}
	return strings.Join(clauses, ", and ")
}

// apply returns the default run's scenario without what the reduction leaves out.
func (r reduction) apply(plan *scenario.Scenario) *scenario.Scenario {
	if load := r.load(); load != nil {
		plan = plan.WithOnlyWorkloads(load.keeps)
	}
	if r.Faults != nil {
		plan = plan.WithoutFaults(r.Faults...)
	}
	return plan
}

// stopper is the failure that has ended a run early; nil if none has.
func (o *Outcome) stopper() *failure.Finding {
	if !o.Blocked || o.CutShort || len(o.Findings) == 0 {
		return nil
	}
	for _, rank := range []failure.Rank{failure.Stop, failure.Crash, failure.Hang} {
		if at := slices.IndexFunc(o.Findings, func(f failure.Finding) bool { return f.Rank == rank }); at >= 0 {
			return &o.Findings[at]
		}
	}
	return &o.Findings[0]
}

// nextReduction is that of the next reduced run. None is due unless a failure has ended the last
// default run early, or while a reduced run is under way, as its outcome decides the next.
func (p *Plan) nextReduction() (r reduction, isDue bool) {
	if slices.ContainsFunc(p.underWay, func(t *Task) bool { return t.Part == reducedPart }) {
		return r, false
	}
	var blocksDefault, blocksReduced *failure.Finding
	hadReduced := false
	for _, run := range p.runs {
		switch t := &run.Task; {
		case t.Alone, run.Outcome.Verdict == Interrupted:
		case t.Part == defaultPart:
			blocksDefault = run.Outcome.stopper()
		case t.Part == reducedPart:
			r, blocksReduced, hadReduced = t.Reduction, run.Outcome.stopper(), true
		}
	}
	switch {
	case blocksDefault == nil:
		return r, false
	case !hadReduced:
		return r.next(blocksDefault)
	case blocksReduced != nil:
		return r.next(blocksReduced)
	}
	return r, true
}

// blockers are the failures that have ended the runs early in a part that the hunt needs, if most
// of that part's runs ended so.
func (m *memory) blockers() (names []failure.Name) {
	for _, part := range parts {
		var stoppers []failure.Name
		runs := 0
		for _, run := range m.runs {
			if run.Task.Part != part.name || run.Outcome.CutShort {
				continue
			}
			runs++
			if stopper := run.Outcome.stopper(); stopper != nil {
				stoppers = append(stoppers, stopper.Name)
			}
		}
		if part.proof != "" && 2*len(stoppers) > runs {
			names = append(names, stoppers...)
		}
	}
	return names
}
