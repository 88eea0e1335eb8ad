package cli

import (
	"path/filepath"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
	"soak/results"
	"soak/results/narrate"
)

// explainNight sums a night up, and explains the first round of a failure.
func (e *env) explainNight(f *results.Folder, run *history.Run, r *checkers.Report, name string) error {
	failure, err := chooseFailure(r, name)
	if err != nil {
		return err
	}
	told := r
	if name != "" && failure != nil {
		told = narrate.Only(r, failure)
	}
	for line := range strings.Lines(narrate.Narrator{Run: run}.Summary(told, 0).Text()) {
		e.print("%s\n", e.style().Text(strings.TrimSuffix(line, "\n")))
	}
	if failure == nil {
		return nil
	}
	round, id := roundWith(f, r, failure)
	if round == nil {
		return nil
	}
	e.print("\n%s\n", e.heading("The round "+round.Path()))
	return e.explainRun(round, id)
}

// roundWith finds the first round of a night that shows a failure and is still kept, and the name
// of the failure there. The folder is nil if there is none.
func roundWith(f *results.Folder, r *checkers.Report, failure *checkers.Failure) (_ *results.Folder, id string) {
	j, err := night.Read(f.Path())
	if err != nil {
		return nil, ""
	}
	numbers := narrate.Rounds(r, failure)
	for _, round := range j.Done {
		if !slices.Contains(numbers, round.Number) || round.Kept(f.Path()) == "" {
			continue
		}
		folder, err := results.Open(f.Path(), filepath.Join(f.Path(), round.Folder))
		if err != nil || night.In(folder.Path()) {
			continue
		}
		if own, err := folder.Report(); err == nil {
			for _, x := range own.Failures() {
				if x.Has(failure.Root.Checker, failure.Root.Violation) {
					return folder, x.ID
				}
			}
		}
	}
	return nil, ""
}
