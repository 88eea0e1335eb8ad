package reproduce

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/localfile"
	"soak/internal/input/runfiles"
	"soak/internal/input/secret"
	"soak/internal/kafka/kafkarelease"
	"soak/results"
	"soak/results/again"
	"soak/results/words"
	"soak/servers/profiles"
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
	p := stored.OnlySteps("finding", c.shortestSteps(f))
	p.Search.Finding = f.Signature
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
	if c.against = named; named == "" || builtIn || kafkarelease.Check(named) == nil && !localfile.IsRegular(named) {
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
	if c.madeHere() && localfile.IsRegular(named) {
		if own, err := profiles.Read(named); err == nil && isCopyOf(string(text), own.Source) {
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

// shortestSteps are those of an earlier soak shrink, or else the finding's own.
func (c *Case) shortestSteps(f *history.SearchFinding) []string {
	text, err := runfiles.Read(c.shrunkFile())
	if err != nil {
		return f.Steps
	}
	p, err := scenario.Parse(c.shrunkFile(), text)
	if err != nil || p.Search.Finding != f.Signature {
		return f.Steps
	}
	return p.Search.Steps
}

// shrinkFinding goes on where the search's time for shrinking ran out.
func (c *Case) shrinkFinding(ctx context.Context, f *history.SearchFinding, o Options) (*Shrunk, error) {
	if f.File == "" {
		return nil, problem("soak reproduce repeats the search", "the search has no steps for this finding, so there is nothing to shrink")
	}
	stored := &Shrunk{File: c.file(filepath.Base(f.File)), Lines: withSteps(oneLine(c.failure.ID)+": the search has shrunk it to these steps", f.Steps)}
	if f.Minimal {
		return stored, nil
	}
	chosen, err := c.chooseSteps(f, Options{})
	if err != nil {
		return nil, err
	}
	plan := chosen.plan
	plan.Search.Shrink = max(o.Budget, time.Second)
	if _, err := c.prepare(ctx, plan, &o); err != nil {
		return nil, err
	}
	o.Say("shrinking %s, for at most %s", size(plan), o.Budget)
	t, err := c.try(ctx, plan, c.run.Seed, o)
	if err != nil {
		return nil, err
	}
	shorter := findingIn(t.Folder, f.Signature)
	if shorter == nil {
		stored.Lines = append(stored.Lines, "They cannot be shrunk further, as they have not shown the failure on this build.")
		return stored, nil
	}
	if shorter.Minimal && len(shorter.Steps) == len(f.Steps) {
		return stored, nil
	}
	head := fmt.Sprintf("%s: %s became %s", oneLine(c.failure.ID), size(plan), words.Plural(int64(len(shorter.Steps)), "step"))
	lines := withSteps(head, shorter.Steps)
	if !shorter.Minimal {
		lines = append(lines, "Not every cut was tried: the same command goes on from here.")
	}
	text, err := runfiles.Read(filepath.Join(t.Folder, filepath.Base(shorter.File)))
	if err != nil {
		return nil, err
	}
	return &Shrunk{c.shrunkFile(), lines, t.Folder}, history.WriteFileAtomic(c.shrunkFile(), text)
}

// findingIn is nil unless the run in a folder has the finding, with steps.
func findingIn(path, signature string) *history.SearchFinding {
	folder, err := results.Open("", path)
	if err != nil {
		return nil
	}
	tried, err := folder.Run()
	if err != nil || tried.Search == nil {
		return nil
	}
	for _, f := range tried.Search.Findings {
		if f.Signature == signature && f.File != "" {
			return &f
		}
	}
	return nil
}

func withSteps(head string, steps []string) []string {
	lines := []string{head}
	for _, step := range steps {
		lines = append(lines, "  "+oneLine(step))
	}
	return lines
}
