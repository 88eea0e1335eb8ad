package reproduce

import (
	"path/filepath"
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/input/night"
	"soak/internal/input/runspec"
	"soak/results"
)

// oldData is the checker whose failures need the earlier rounds.
const oldData = "old-data"

// Round finds the first round of a night that has a failure and is still kept, and the failure as
// that round has it. It returns its arguments if the folder is no night's, or if no round can show
// the failure alone.
func Round(folder *results.Folder, failure *checkers.Failure) (*results.Folder, *checkers.Failure, error) {
	if !night.In(folder.Path()) || failure.Root.Checker == oldData {
		return folder, failure, nil
	}
	if err := checkInside(folder.Path()); err != nil {
		return nil, nil, err
	}
	journal, err := night.Read(folder.Path())
	if err != nil {
		return nil, nil, err
	}
	for _, r := range journal.Done {
		name := r.Kept(folder.Path())
		if r.Outcome != night.Violated || name == "" {
			continue
		}
		round, err := results.Open("", filepath.Join(folder.Path(), name))
		if err != nil {
			return nil, nil, err
		}
		report, err := round.Report()
		if err != nil {
			return nil, nil, err
		}
		all := report.Failures()
		if i := slices.IndexFunc(all, func(f checkers.Failure) bool { return f.ID == failure.ID }); i >= 0 {
			return round, &all[i], nil
		}
	}
	return folder, failure, nil
}

// isRound reports whether the stored run had a cluster that earlier rounds had aged.
func (c *Case) isRound() bool { return night.In(filepath.Dir(c.folder.Path())) }

// chooseNight has each try repeat the night: in one build, its seed draws the same rounds again.
func (c *Case) chooseNight() (choice, error) {
	journal, err := night.Read(c.folder.Path())
	if err != nil {
		return choice{}, err
	}
	c.night = &journal.Plan
	p, err := c.stored()
	return choice{p, whole, "the night's rounds, until the failure shows"}, err
}

// asNight changes a try of one round into that of the night. A built-in scenario must be named, as
// its rounds are drawn from more than it says.
func (c *Case) asNight(s runspec.Spec) runspec.Spec {
	asked, known := runspec.Parse(c.run.Command)
	if _, builtIn := scenario.Source(asked.Scenario); known && builtIn {
		s.Scenario, s.YAML, s.Shape = asked.Scenario, "", asked.Shape
	}
	s.Round, s.Shape.Intervals, s.Shape.Duration = c.night.Length, 0, c.nightLength()
	s.FailOn = c.failure.Root.Checker + "/" + c.failure.Root.Kind
	return s
}

func (c *Case) nightLength() time.Duration { return time.Duration(c.night.Rounds) * c.night.Length }
