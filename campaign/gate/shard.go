package gate

import (
	"fmt"
	"slices"

	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/results"
	"soak/results/observe"
)

// outcomeOfShard stands for "passed" in a shard, which alone is no passed gate.
const outcomeOfShard = "nothing-found"

// Shard leaves of the plan each nth repetition. Retries stay with their repetition.
func (p *Plan) Shard(part shard.Part) error {
	for i := range p.Entries {
		if e := &p.Entries[i]; e.Cluster.Given() {
			return &results.Problem{
				Msg:  fmt.Sprintf("%s:%d: --shard cannot split a gate with an attached cluster: two shards would break it together", p.File, e.Line),
				Hint: "give that entry a gate of its own",
			}
		}
	}
	p.shard, p.part = part, part.Words()+"; soak merge gives the gate's verdict"
	return nil
}

// manifest is the zero value for a whole gate.
func (p *Plan) manifest(version string) shard.Manifest {
	if p.shard.Whole() {
		return shard.Manifest{}
	}
	plan := map[string]string{"the build of soak": version + " " + runspec.OwnBuild(), "the label": p.Label}
	asked := []any{p.Name, p.Budget, p.Retry, p.Known.Entries}
	for i := range p.Entries {
		e := &p.Entries[i]
		var thresholds []string
		for _, t := range e.Thresholds {
			thresholds = append(thresholds, t.Words())
		}
		asked = append(asked, e.Scenario, e.Drivers, e.Repetitions, e.Seeds, e.Minimums, thresholds, e.Portable().Hidden())
		for what, sum := range e.Tests {
			plan[fmt.Sprintf("%s of entry %d", what, i+1)] = sum
		}
	}
	plan["the gate file"] = shard.Sum(asked...)
	return shard.Manifest{Kind: shard.Gate, Part: p.shard, Plan: plan}
}

// judgement is what gate.json lacks of an attempt, and the merged pages need.
type judgement struct {
	Short      string     `json:"short,omitempty"`
	AcceptedBy [][]string `json:"accepted_by,omitempty"` // for each of its failures
}

// judgements are the details of a shard's manifest, by run.
func (r *Result) judgements() map[string]judgement {
	all := map[string]judgement{}
	for _, x := range r.rows() {
		a := x.Attempt
		if a == nil || len(a.Failures) == 0 && a.short == "" {
			continue
		}
		j := judgement{Short: a.short}
		for _, f := range a.Failures {
			j.AcceptedBy = append(j.AcceptedBy, f.by)
		}
		all[a.Run] = j
	}
	return all
}

// restore gives a stored attempt what assess had given it.
func (a *Attempt) restore(folder *results.Folder, j judgement) (err error) {
	a.Folder, a.short = folder.Path(), j.Short
	for i := range min(len(a.Failures), len(j.AcceptedBy)) {
		a.Failures[i].by = j.AcceptedBy[i]
	}
	err = a.readRun(folder)
	if a.Outcome == Harness && err != nil { // as when it was assessed
		return nil
	}
	return err
}

// readRun loads the run and the report of a stored attempt from its folder. Older releases did not
// store Unaccepted, so it is rebuilt from the failures that no entry has accepted.
func (a *Attempt) readRun(folder *results.Folder) (err error) {
	a.run, err = folder.Run()
	if err != nil {
		return err
	}
	a.report, err = folder.Report()
	if a.report == nil {
		return err
	}
	a.seen = observe.Run(folder.Path(), a.run, a.report)
	if a.Unaccepted != nil { // it was stored
		return nil
	}
	for _, x := range a.seen.Findings {
		isUnaccepted := slices.ContainsFunc(a.Failures, func(f FailureUse) bool { return f.ID == x.ID && f.Known == "" })
		if isUnaccepted {
			a.Unaccepted = append(a.Unaccepted, x)
		}
	}
	return nil
}
