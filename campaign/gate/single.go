package gate

import (
	"time"

	"soak/checkers"
	"soak/results"
	"soak/results/known"
	"soak/results/narrate"
)

// SingleRun is a run outside a gate, held against the entries of a known file.
type SingleRun struct {
	narrate.Acceptance
	// Entries would accept what is left; "" if nothing is, or if no entry can.
	Entries string

	repetition Repetition
}

// Single judges one finished run against a known file. It builds a gate with one attempt, so that
// commands with --known follow exactly the rules of a gate.
func Single(file *known.File, scenario string, d Done, now time.Time) *SingleRun {
	start, end := results.Span(d.Run)
	d.Took = time.Duration(end - start)
	plan := &Plan{Known: *file}
	attempt := plan.assess(&Entry{Scenario: scenario}, d, now)
	repetition := Repetition{Scenario: scenario, Driver: d.Run.Driver, Attempts: []Attempt{attempt}}
	repetition.conclude()
	acceptance := narrate.Acceptance{Outcome: checkers.Inconclusive, Why: attempt.Why, Used: attempt.entries()}
	switch attempt.Outcome {
	case Holds, KnownFailure:
		acceptance.Outcome = checkers.Holds
	case Violated:
		acceptance.Outcome = checkers.Violated
	}
	result := &Result{Started: now, Repetitions: []Repetition{repetition}}
	return &SingleRun{Acceptance: acceptance, Entries: result.Entries(), repetition: repetition}
}

// JUnit has what is accepted as skipped cases.
func (s *SingleRun) JUnit() ([]byte, error) { return results.EncodeSuites(s.repetition.suite(0)) }
