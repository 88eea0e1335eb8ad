package results

import (
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
)

// ReportWithFacts reads the stored verdict. If it is older than the facts of violations, they are
// taken from the records, for each checker that finds the same today. No file changes.
func (f *Folder) ReportWithFacts(run *history.Run) (*checkers.Report, error) {
	stored, err := f.Report()
	if err != nil {
		return nil, err
	}
	broken := narrate.Broken(stored)
	if run == nil || len(broken) == 0 || broken[0].Totals.Violations > 0 {
		return stored, nil
	}
	// Damaged records give no facts. The stored sentences are shown instead.
	if today, _, err := checkers.Judge(f.path, run); err == nil {
		for _, was := range broken {
			for _, is := range narrate.Broken(today) {
				adoptFacts(was, is)
			}
		}
	}
	return stored, nil
}

func adoptFacts(was, is *checkers.Verdict) {
	same := func(a, b checkers.Violation) bool { return a.Kind == b.Kind && a.Time == b.Time }
	if was.Checker != is.Checker || !slices.EqualFunc(was.Violations, is.Violations, same) {
		return
	}
	was.Totals = is.Totals
	for i := range was.Violations {
		was.Violations[i].Facts = is.Violations[i].Facts
	}
}
