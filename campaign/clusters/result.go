package clusters

import (
	"time"

	"soak/campaign"
	"soak/checkers"
	"soak/history"
	"soak/results/listing"
	"soak/results/observe"
)

// The outcomes of a run, before anything is accepted.
const (
	Held         = listing.Holds
	Violated     = listing.Violated
	Inconclusive = listing.Inconclusive
	Broken       = listing.HarnessFailed // and nothing was violated
)

// Result is what the journal keeps of one run.
type Result struct {
	Seed     uint64               `json:"seed"`
	Outcome  listing.Verdict      `json:"outcome"`
	Failures []campaign.Failure   `json:"failures,omitempty"` // only in older journals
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
	// Judged are the checkers that have held in a violated run.
	Judged []string `json:"judged_checkers,omitempty"`
	campaign.Observed
}

// judgedResult is the result of a run that has a report. dir has its records.
func judgedResult(dir string, run *history.Run, report *checkers.Report, faults []history.Fault) Result {
	report = report.WithoutSettings() // they fail the campaign once, and no seed
	var began int64
	if len(run.Phases) > 0 {
		began = run.Phases[0].Start
	}
	r := Result{Seed: run.Seed, Outcome: Held, Faults: map[string]int{}}
	seen := observe.Run(dir, run, report)
	r.Observed = campaign.Condense(seen, report, began)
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
		r.Outcome, r.Judged = Violated, seen.Judged.Checkers
	case report.HarnessError != "":
		r.Outcome = Broken
	case report.Outcome != checkers.Holds:
		r.Outcome = Inconclusive
	}
	return r
}

// unjudgedResult is the result of a run that ended without a report.
func unjudgedResult(seed uint64, why error) Result {
	gap := campaign.Gap{Checker: campaign.Harness, What: why.Error()}
	return Result{Seed: seed, Outcome: Broken, Observed: campaign.Observed{Gap: gap}}
}

// Seen returns the findings and gaps of the run, also if an older release has stored it.
func (r *Result) Seen() *campaign.Observed { return new(r.Converted(r.Outcome, r.Failures)) }

func (r *Result) judged() bool { return r.Outcome == Held || r.Outcome == Violated }
