package gate

import (
	"time"

	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/narrate"
)

// SingleRun is a run outside a gate, held against the entries of a known file.
type SingleRun struct {
	narrate.Acceptance
	// Entries would accept what is left; "" if nothing is, or if no entry can.
	Entries string

	repetition Repetition
}

// Single judges one run as a gate of only that run would.
func (p *Plan) Single(scenario string, run *history.Run, rep *checkers.Report, now time.Time) *SingleRun {
	start, end := results.Span(run)
	a := p.assess(&Entry{Scenario: scenario}, Done{Run: run, Report: rep, Took: time.Duration(end - start)}, now)
	s := &SingleRun{repetition: Repetition{Scenario: scenario, Driver: run.Driver, Attempts: []Attempt{a}}}
	s.repetition.conclude()
	s.Acceptance = narrate.Acceptance{Outcome: checkers.Inconclusive, Why: a.Why, Used: a.entries()}
	switch a.Outcome {
	case Holds, KnownFailure:
		s.Outcome = checkers.Holds
	case Violated:
		s.Outcome = checkers.Violated
	}
	s.Entries = (&Result{Started: now, Repetitions: []Repetition{s.repetition}}).Entries()
	return s
}

// JUnit has what is accepted as skipped cases.
func (s *SingleRun) JUnit() ([]byte, error) { return results.EncodeSuites(s.repetition.suite(0)) }
