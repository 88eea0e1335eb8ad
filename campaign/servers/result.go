package servers

import (
	"cmp"
	"slices"
	"time"

	"soak/campaign"
	"soak/checkers"
	"soak/history"
)

// Outcome is how a run ended.
type Outcome string

// The outcomes. A run is Broken if the harness failed and nothing was violated.
const (
	Held         Outcome = "holds"
	Violated     Outcome = "violated"
	Inconclusive Outcome = "inconclusive"
	Broken       Outcome = "harness-failed"
)

// Result is what the journal keeps of one run.
type Result struct {
	Seed     uint64               `json:"seed"`
	Outcome  Outcome              `json:"outcome"`
	Failures []campaign.Failure   `json:"failures,omitempty"` // the first of each class, by time
	Gap      campaign.Gap         `json:"gap,omitzero"`       // of a run without a verdict
	Faults   map[string]int       `json:"faults,omitempty"`   // confirmed ones, by kind
	Release  string               `json:"release,omitempty"`  // as the server's log says
	Folder   string               `json:"folder,omitempty"`   // its name; "": it was not kept
	Expected time.Duration        `json:"expected"`           // by the scenario alone
	Took     time.Duration        `json:"took"`
	Aimed    []Aimed              `json:"aimed,omitempty"`
	Values   []history.TriedValue `json:"values,omitempty"` // of a trial of extremes
	// LatePairs are the pairs of late message and transition that the run has had.
	LatePairs []string `json:"late_pairs,omitempty"`
	// Unsafe are the unsafe settings of the user's files. They are not among the failures.
	Unsafe []history.UnsafeSetting `json:"unsafe,omitempty"`
	campaign.Caveats
}

// judgedResult is the result of a run that has a report.
func judgedResult(run *history.Run, report *checkers.Report, faults []history.Fault) Result {
	report = report.WithoutSettings() // they fail the campaign once, and no seed
	r := Result{Seed: run.Seed, Outcome: Held, Faults: map[string]int{}, Caveats: campaign.Judged(run, report).Caveats}
	r.Aimed, r.Unsafe = aimedFaults(run, faults), report.Unsafe
	if run.Server != nil {
		r.Release = run.Server.Version
	}
	if run.Search != nil && run.Search.Extremes != nil {
		r.Values = run.Search.Extremes.Values
	}
	for _, f := range faults {
		if f.Proven() {
			r.Faults[f.Kind]++
		}
		for _, pair := range f.LatePairs() {
			r.LatePairs = append(r.LatePairs, pair.String())
		}
	}
	switch {
	case report.Outcome == checkers.Violated:
		r.Outcome, r.Failures = Violated, failures(run, report)
	case report.HarnessError != "":
		r.Outcome, r.Gap = Broken, campaign.Gap{Checker: campaign.Harness, What: report.HarnessError}
	case report.Outcome != checkers.Holds:
		r.Outcome, r.Gap = Inconclusive, campaign.Judged(run, report).Gap
	}
	return r
}

// unjudgedResult is the result of a run that ended without a report.
func unjudgedResult(seed uint64, why error) Result {
	return Result{Seed: seed, Outcome: Broken, Gap: campaign.Gap{Checker: campaign.Harness, What: why.Error()}}
}

// failures are the first violation of each class. Those without an instant come last.
func failures(run *history.Run, report *checkers.Report) []campaign.Failure {
	found := slices.DeleteFunc(campaign.Judged(run, report).Failures, func(f campaign.Failure) bool { return f.Checker == campaign.Harness })
	slices.SortStableFunc(found, func(a, b campaign.Failure) int {
		if a.At == 0 || b.At == 0 {
			return cmp.Compare(b.At, a.At)
		}
		return cmp.Compare(a.At, b.At)
	})
	return found
}

func (r *Result) has(identity string) bool {
	roots, _ := campaign.Identify(r.Failures)
	return slices.ContainsFunc(roots, func(f campaign.Failure) bool { return f.Identity == identity })
}

func (r *Result) judged() bool { return r.Outcome == Held || r.Outcome == Violated }
