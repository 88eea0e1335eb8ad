package suite

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"soak/campaign/child"
	"soak/campaign/internal/series"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/node/machine"
	"soak/internal/text/hinted"
	"soak/results/scoreboard"
)

// Options say what Run does.
type Options struct {
	Tests []Test
	Build *Build
	// Base is the baseline if Soak can start it. Stored is one that is known only by an earlier gate.
	// At most one is set.
	Base   *Build
	Stored *scoreboard.Board

	Board    scoreboard.Board // the fields that describe the gate
	Accepted scoreboard.Acceptance

	// Runs makes the runs. Those that the board links to stay in Runs.Out.
	Runs child.Runner
	Work string // a folder for the runs under way, which Run removes
	Jobs int    // the most runs at a time; 0: as many as the profile and the machine allow
	// FailFast ends the suite as soon as the gate is red.
	FailFast bool
	// Cache is the folder for the tries of surveyed builds.
	Cache string

	Say func(format string, args ...any)
}

// ErrOnBaseline is in the chain of an error that the survey of the baseline has met.
var ErrOnBaseline = errors.New("on the baseline")

// errRed ends a suite with FailFast.
var errRed = errors.New("the gate is red")

// gateRun is one call of Run.
type gateRun struct {
	Options
	board  *scoreboard.Board
	tests  map[string]*Test
	byName map[string]*scoreboard.Test
	cache  cache
	limits series.Limits
	// wasBusy says that programs outside this gate have slowed the machine down at the end of some
	// run.
	wasBusy bool
}

// Run tries the tests until each has its standing, or ctx ends. The board is never nil.
func Run(ctx context.Context, o Options) (*scoreboard.Board, error) {
	g := &gateRun{Options: o, board: &o.Board, tests: map[string]*Test{}, byName: map[string]*scoreboard.Test{}, cache: cache{o.Cache}}
	g.board.Server, g.board.Soak, g.board.CanTryBase = o.Build.Name, runspec.OwnChecksum(), o.Base != nil
	for i := range o.Tests {
		g.addTest(&o.Tests[i])
	}
	err := g.run(ctx)
	if ctx.Err() != nil {
		g.board.Cut, err = "the suite was interrupted", nil
	} else if errors.Is(err, errRed) {
		g.board.Cut, err = "the suite has ended at its first failure", nil
	} else if err != nil {
		g.board.Cut = "the suite has ended with an error"
	}
	g.board.Judge(o.Accepted)
	return g.board, errors.Join(err, g.keepEvidence())
}

func (g *gateRun) addTest(t *Test) {
	scored := &scoreboard.Test{Name: t.Name, Digest: t.digest()}
	if g.Stored != nil {
		if at := slices.IndexFunc(g.Stored.Tests, func(old *scoreboard.Test) bool { return old.Digest == scored.Digest }); at >= 0 {
			scored.Base = withoutFolders(g.Stored.Tests[at].Tries)
		}
	}
	scored.Tries = g.Build.triesWithoutRun(t)
	g.tests[t.Name], g.byName[t.Name] = t, scored
	g.board.Tests = append(g.board.Tests, scored)
}

func (g *gateRun) run(ctx context.Context) (err error) {
	if g.limits, err = g.chooseLimits(); err != nil {
		return err
	}
	if err := os.MkdirAll(g.Work, 0o755); err != nil {
		return err
	}
	if err := g.loadBaseline(ctx); err != nil {
		return err
	}
	if err := g.tryUntilJudged(ctx, false); err != nil {
		return err
	}
	if g.board.Baseline != "" {
		return nil
	}
	return g.remember(g.Build, func(t *scoreboard.Test) []failure.Try { return t.Tries })
}

func (g *gateRun) chooseLimits() (series.Limits, error) {
	limits := series.Limits{Jobs: g.Jobs, IsBusy: machine.IsBusy}
	if g.Jobs > 0 {
		return limits, child.Admit(g.Build.profile, g.Jobs)
	}
	if g.Build.profile.SideBySide {
		limits.Room = &series.Room{Read: machine.NewMeter().Read}
	} else {
		limits.Jobs = 1
	}
	return limits, nil
}

// loadBaseline gives each test the baseline's tries. It surveys the tests that the cache lacks.
func (g *gateRun) loadBaseline(ctx context.Context) error {
	if g.Stored != nil {
		return g.loadStored()
	}
	if g.Base == nil {
		return nil
	}
	cached := g.cache.read(g.Base)
	for _, t := range g.board.Tests {
		t.Base = g.Base.triesWithoutRun(g.tests[t.Name])
		if t.Base == nil {
			t.Base = cached[t.Digest]
		}
	}
	g.board.OtherBase = slices.Concat(slices.Collect(maps.Values(cached))...)
	if !slices.ContainsFunc(g.board.Tests, func(t *scoreboard.Test) bool { return scoreboard.NeedsRepeat(t.Base) }) {
		g.Say("the baseline's results come from the cache")
		return nil
	}
	err := g.tryUntilJudged(ctx, true)
	unstored := g.remember(g.Base, func(t *scoreboard.Test) []failure.Try { return t.Base })
	if err != nil {
		return fmt.Errorf("%w: %w", ErrOnBaseline, err)
	}
	return unstored
}

// loadStored refuses a gate that lacks a test, which could then judge nothing.
func (g *gateRun) loadStored() error {
	for _, old := range g.Stored.Tests {
		g.board.OtherBase = append(g.board.OtherBase, old.Tries...)
	}
	for _, t := range g.board.Tests {
		if len(t.Base) == 0 {
			return &hinted.Problem{
				Msg:  "--baseline: " + g.board.Baseline + " has not run the test " + t.Name,
				Hint: "name a gate with all these tests, or the other build, as in --baseline binary=./base/server",
			}
		}
	}
	return nil
}

func (g *gateRun) remember(b *Build, triesOf func(*scoreboard.Test) []failure.Try) error {
	surveyed := cachedTries{}
	for _, t := range g.board.Tests {
		surveyed[t.Digest] = triesOf(t)
	}
	if err := g.cache.store(b, surveyed, g.wasBusy); err != nil {
		return fmt.Errorf("storing the results in the cache: %w", err)
	}
	return nil
}

// keepEvidence moves the runs that the board links to out of the work folder, and removes the rest.
func (g *gateRun) keepEvidence() error {
	var failed []error
	for _, kept := range g.board.KeptRuns() {
		failed = append(failed, os.Rename(filepath.Join(g.Work, kept.Folder), filepath.Join(g.Runs.Out, kept.Folder)))
	}
	if err := errors.Join(failed...); err != nil {
		return fmt.Errorf("keeping the runs that have failed: %w", err)
	}
	return os.RemoveAll(g.Work)
}
