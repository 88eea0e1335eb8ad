package narrate

import (
	"cmp"
	"slices"

	"soak/checkers"
)

// Acceptance is what the entries of a known file make of a run.
type Acceptance struct {
	Outcome checkers.Outcome `json:"outcome"` // of the harm and the gaps that no entry accepts
	Why     string           `json:"why"`
	Used    []string         `json:"entries"` // those that have accepted something
}

// With puts an acceptance before the summary. The run's own verdict stays, as a row.
func (s Summary) With(a Acceptance) Summary {
	if len(a.Used) == 0 {
		return s
	}
	with := Summary{Outcome: a.Outcome, Headline: a.Why, Accepted: a.Outcome == checkers.Holds}
	for _, entry := range a.Used {
		with.Add(Caveat, "accepted", entry)
	}
	with.Add(Harm, "the run", s.Outcome.String()+": "+s.Headline)
	isAdvice := func(row Row) bool { return with.Accepted && row.Label == "what to do" }
	with.Rows = append(with.Rows, slices.DeleteFunc(slices.Clone(s.Rows), isAdvice)...)
	return with
}

// Word is the verdict. A run that passes only by entries of a known file does not hold.
func (s Summary) Word() string {
	if s.Accepted {
		return "ACCEPTED"
	}
	return cmp.Or(s.SeriesWord, s.Outcome.String())
}
