package gate

import (
	"fmt"
	"slices"

	"soak/history/failure"
	"soak/results"
)

// JUnit is the gate for build servers: a test suite for every attempt, with a case for each checker and each threshold. Violated and inconclusive are failures of
// those types, a threshold that was crossed is one of the type "threshold", a harness that failed is an error. What does not count is skipped, with why: what does not
// apply, known failures, and what was lacking in an attempt that was made again.
func (r *Result) JUnit() ([]byte, error) {
	var suites []results.Suite
	for i := range r.Repetitions {
		rep := &r.Repetitions[i]
		for k := range rep.Attempts {
			suites = append(suites, rep.suite(k))
		}
		if rep.Outcome == NotRun && len(rep.Attempts) == 0 {
			s := results.Suite{Name: rep.Words(), Time: "0.000", Cases: []results.Case{{Name: "run", Class: rep.class(0),
				Failure: &results.CaseProblem{Type: Inconclusive, Message: "not run: " + rep.Why}}}}
			s.Count()
			suites = append(suites, s)
		}
	}
	if r.Missing != "" {
		s := results.Suite{Name: "shards", Time: "0.000", Cases: []results.Case{{Name: "all shards", Class: "soak.merge",
			Failure: &results.CaseProblem{Type: Inconclusive, Message: r.Missing}}}}
		s.Count()
		suites = append(suites, s)
	}
	if len(r.Comparisons) > 0 {
		suites = append(suites, r.baselineSuite())
	}
	return results.EncodeSuites(suites...)
}

func (r *Result) baselineSuite() results.Suite {
	s := results.Suite{Name: "baseline " + r.Baseline, Time: "0.000"}
	for _, c := range r.Comparisons {
		x := results.Case{Name: c.Name, Class: "soak.baseline"}
		switch c.Outcome {
		case Regression:
			x.Failure = &results.CaseProblem{Type: Regression, Message: c.Why}
		case NoData:
			x.Failure = &results.CaseProblem{Type: Inconclusive, Message: c.Why}
		}
		s.Cases = append(s.Cases, x)
	}
	s.Count()
	return s
}

// class is the class of an attempt's cases. Build servers keep one case of a class and name, so each repetition has its
// own class, and so has an attempt that was made again.
func (r *Repetition) class(attempt int) string {
	c := "soak." + r.Scenario + "." + r.Driver
	if r.Of > 1 {
		c += fmt.Sprintf(".repetition-%d", r.Number)
	}
	if attempt < len(r.Attempts)-1 {
		c += fmt.Sprintf(".attempt-%d", attempt+1)
	}
	return c
}

func (r *Repetition) suite(attempt int) results.Suite {
	a := &r.Attempts[attempt]
	s := results.Suite{Name: r.Words()}
	switch {
	case a.report == nil && a.Outcome != Harness: // its result was lost on another machine
		s.Cases = []results.Case{{Name: "run", Failure: &results.CaseProblem{Type: a.Outcome, Message: a.Why}}}
	case a.report == nil:
		s.Cases = []results.Case{{Name: "harness", Error: &results.CaseProblem{Type: "harness", Message: a.Why}}}
	default:
		s = results.SuiteOf(a.run, a.report)
		s.Name = r.Words()
	}
	if len(r.Attempts) > 1 {
		s.Name += fmt.Sprintf(", attempt %d of %d", attempt+1, len(r.Attempts))
	}
	s.Time = fmt.Sprintf("%.3f", a.Seconds)
	for i := range s.Cases {
		c := &s.Cases[i]
		if known := a.explained(c.Name); known != "" && c.Failure != nil && c.Failure.Type == Violated {
			c.Failure, c.Skipped = nil, &results.CaseProblem{Type: KnownFailure, Message: known}
		}
		lacksEvidence := c.Failure != nil && c.Failure.Type == Inconclusive
		if lacksEvidence && a.Outcome == KnownFailure { // entries have accepted all gaps
			c.Failure, c.Skipped = nil, &results.CaseProblem{Type: KnownFailure, Message: c.Failure.Message}
		}
		for _, g := range a.Gaps {
			if g.Known != "" && c.Name == results.GapCase(g.Gap) {
				c.Failure, c.Skipped = nil, &results.CaseProblem{Type: KnownFailure, Message: g.Known}
			}
		}
	}
	for _, t := range a.Thresholds {
		c := results.Case{Name: "threshold " + t.Measure + " " + t.Threshold, Output: t.Marked()}
		switch t.Outcome {
		case Crossed:
			c.Failure = &results.CaseProblem{Type: Crossed, Message: t.Words}
		case NoData:
			c.Failure = &results.CaseProblem{Type: Inconclusive, Message: t.Words}
		}
		s.Cases = append(s.Cases, c)
	}
	if a.short != "" {
		s.Cases = append(s.Cases, results.Case{Name: "minimums", Failure: &results.CaseProblem{Type: Inconclusive, Message: a.short}})
	}
	for i := range s.Cases {
		c := &s.Cases[i]
		c.Class = r.class(attempt)
		if p := superseded(c); a.Retried && p != nil {
			c.Failure, c.Error, c.Skipped = nil, nil, &results.CaseProblem{Type: p.Type, Message: "tried again: " + p.Message}
		}
	}
	s.Count()
	return s
}

// superseded is what of an attempt that was made again does not count any more: what it lacked, never what it found.
func superseded(c *results.Case) *results.CaseProblem {
	if c.Failure != nil && c.Failure.Type == Inconclusive {
		return c.Failure
	}
	return c.Error
}

// explained has the words of an entry if all that a checker has found is accepted; "" otherwise.
func (a *Attempt) explained(checker string) string {
	hasChecker := func(x failure.Finding) bool {
		return x.Checker == checker || slices.ContainsFunc(x.Signatures, func(s failure.Signature) bool { return s.Checker == checker })
	}
	at := slices.IndexFunc(a.Findings, func(f FindingUse) bool { return f.Checker == checker })
	if at < 0 || slices.ContainsFunc(a.Unaccepted, hasChecker) {
		return ""
	}
	return a.Findings[at].Known
}
