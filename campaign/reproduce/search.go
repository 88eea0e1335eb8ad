package reproduce

import (
	"path/filepath"
	"strings"

	"soak/chaos/profiles"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafkarelease"
	"soak/internal/runfiles"
	"soak/internal/secret"
	"soak/results/again"
)

// The search has repeated a finding before it reported it, so few tries must do.
const (
	steps        = "steps" // in the file of rates
	triesOfSteps = 2
)

// finding is nil unless the run's search has found the failure.
func (c *Case) finding() *history.SearchFinding {
	if c.failure == nil {
		return nil
	}
	return c.failure.Root.Facts.Sequence
}

// chooseSteps takes a finding's steps instead of the run. One without steps needs the whole search.
func (c *Case) chooseSteps(f *history.SearchFinding, o Options) (choice, error) {
	stored, err := c.stored()
	if err != nil {
		return choice{}, err
	}
	p := stored.OnlySteps("finding", f.Steps)
	if o.Whole || len(f.Steps) == 0 {
		p.Search, p.AvoidKnownBugs = stored.Search, stored.AvoidKnownBugs
	}
	p.Search.Against = c.against
	if len(p.Search.Steps) == 0 {
		return choice{p, whole, "the run's search"}, nil
	}
	return choice{p, steps, "the finding's sequence"}, nil
}

// chooseSecond finds the server that the run's search was against. Only the run's own copy of a
// profile file is read, and that needs consent.
func (c *Case) chooseSecond() error {
	if c.finding() == nil {
		return nil
	}
	stored, err := c.stored()
	if err != nil {
		return err
	}
	named := stored.Search.Against
	_, builtIn := profiles.Source(named)
	if c.against = named; named == "" || builtIn || kafkarelease.Check(named) == nil && !isFile(named) {
		return nil
	}
	c.against = c.file(again.Against)
	text, err := runfiles.Read(c.against)
	if err != nil {
		return problem("soak run "+c.file(filepath.Base(c.finding().File))+" sends its steps", "the run does not hold the profile of its second server")
	}
	c.foreign = append(c.foreign, "profile of the second server:\n"+string(text))
	if !strings.Contains(string(text), secret.Placeholder) {
		return nil
	}
	if c.madeHere() && isFile(named) {
		if own, err := profiles.Read(named, nil); err == nil && isCopyOf(string(text), own.Source) {
			c.against = named
			return nil
		}
	}
	return problem("name your copy of it in the finding's file, and give that to soak run", "the profile of the second server has secrets, which a run does not keep")
}

// withoutSearch is a plan for a failure of the load, which the search has no part in.
func withoutSearch(p *scenario.Scenario) error {
	if p.OnlySearches() {
		return problem("soak reproduce sends the steps of a finding again", "the run only searched, and has no schedule")
	}
	p.Search = scenario.Search{}
	return nil
}

// shrunkBySearch says that a finding needs no more shrinking.
func (c *Case) shrunkBySearch(f *history.SearchFinding) (*Shrunk, error) {
	if f.File == "" {
		return nil, problem("soak reproduce repeats the search", "the search has no steps for this finding, so there is nothing to shrink")
	}
	lines := []string{oneLine(c.failure.ID) + ": the search has shrunk it to these steps"}
	for _, step := range f.Steps {
		lines = append(lines, "  "+oneLine(step))
	}
	return &Shrunk{File: c.file(filepath.Base(f.File)), Lines: lines}, nil
}
