package checkers

import (
	"strings"

	"soak/checkers/internal/judge"
)

// nameDisks adds to a violated run what a power loss had undone before, and to any other run what
// its disk faults could not reach.
func (r *Report) nameDisks(s *judge.Shared) {
	r.Untested = judge.UntestedOnDisk(s.Faults())
	if r.Outcome != Violated {
		if len(r.Untested) > 0 {
			r.Sentence += "; not tested: " + strings.Join(r.Untested, ", ")
		}
		return
	}
	var first *Violation
	for _, v := range r.Verdicts {
		for i, x := range v.Violations {
			if strings.Contains(x.Sentence, judge.InThatPowerLoss) { // a lost record knows its own
				return
			}
			if x.Time != 0 && (first == nil || x.Time < first.Time) {
				first = &v.Violations[i]
			}
		}
	}
	if first == nil {
		return
	}
	if words := s.UndoneBefore(first); words != "" {
		r.Causes = append(r.Causes, Cause{What: words, Remedy: "sync each change before the server relies on it"})
		r.Sentence += "; " + words
	}
}
