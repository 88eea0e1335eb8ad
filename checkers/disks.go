package checkers

import (
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// diskGaps are for the writes that the run's disk faults could not reach.
func diskGaps(untested []string) (gaps []history.Gap) {
	for _, what := range untested {
		gaps = append(gaps, history.Gap{
			Name:   "disk:" + strings.ReplaceAll(what, " ", "-"),
			What:   "the disk faults could not reach " + what,
			Advice: `see "Disks of another server" in docs/faults.md`,
		})
	}
	return gaps
}

// nameDisks adds to a violated run what a power loss had undone before, and to a run that holds
// what its disk faults could not reach.
func (r *Report) nameDisks(s *judge.Shared) {
	if r.Outcome == Holds && len(r.Untested) > 0 {
		r.Sentence += "; not tested: " + strings.Join(r.Untested, ", ")
	}
	if r.Outcome != Violated {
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
