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
	a := plan.assess(&Entry{Scenario: scenario}, d, now)
	s := &SingleRun{repetition: Repetition{Scenario: scenario, Driver: d.Run.Driver, Attempts: []Attempt{a}}}
	s.repetition.conclude()
	s.Acceptance = narrate.Acceptance{Outcome: checkers.Inconclusive, Why: a.Why, Used: a.entries()}
	switch a.Outcome {
	case Holds, KnownFailure:
		s.Outcome = checkers.Holds
	case Violated:
		s.Outcome = checkers.Violated
	}
	result := &Result{Started: now, Repetitions: []Repetition{s.repetition}}
	s.Entries = result.Entries()
	return s
}

// JUnit has what is accepted as skipped cases.
func (s *SingleRun) JUnit() ([]byte, error) { return results.EncodeSuites(s.repetition.suite(0)) }
