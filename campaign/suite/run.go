package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign/child"
	"soak/campaign/internal/series"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/node/machine"
	"soak/internal/text/hinted"
	"soak/results/scoreboard"
	"soak/results/words"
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
	// Cache is the folder for the tries of surveyed builds.
	Cache string

	Say func(format string, args ...any)
}

// ErrOnBaseline is in the chain of an error that the survey of the baseline has met.
var ErrOnBaseline = errors.New("on the baseline")

// gateRun is one call of Run.
type gateRun struct {
	Options
	board  *scoreboard.Board
	tests  map[string]*Test
	byName map[string]*scoreboard.Test
	cache  cache
	limits series.Limits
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
	phase := "" // the first tries are counted by their kinds
	for g.board.Judge(g.Accepted); ; g.board.Judge(g.Accepted) {
		batches := g.nextBatches()
		if len(batches) == 0 {
			break
		}
		if err := g.tryAll(ctx, phase, batches); err != nil {
			return err
		}
		phase = "repeats"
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
		t.Base = cached[t.Digest]
	}
	g.board.OtherBase = slices.Concat(slices.Collect(maps.Values(cached))...)
	due := func() []batch {
		return g.batchesOf(g.Base, func(t *scoreboard.Test) bool { return scoreboard.NeedsRepeat(t.Base) })
	}
	if len(due()) == 0 {
		g.Say("the baseline's results come from the cache")
	}
	for batches := due(); len(batches) > 0; batches = due() {
		err := g.tryAll(ctx, "baseline", batches)
		unstored := g.remember(g.Base, func(t *scoreboard.Test) []failure.Try { return t.Base })
		if err != nil {
			return fmt.Errorf("%w: %w", ErrOnBaseline, err)
		}
		if unstored != nil {
			return unstored
		}
	}
	return nil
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
	if err := g.cache.store(b, surveyed); err != nil {
		return fmt.Errorf("storing the results in the cache: %w", err)
	}
	return nil
}

// confirmedAtOnce is how many whole runs one round confirms.
const confirmedAtOnce = 2

// nextBatches are the tries that the board asks for. To confirm a whole run takes minutes, so that
// is done for the worst ones first, and no longer once the gate is red.
func (g *gateRun) nextBatches() []batch {
	var costly []*scoreboard.Test
	for _, t := range g.board.Tests {
		isInDoubt := t.Next != scoreboard.Neither && len(t.Evidence) > 0
		if g.board.Baseline != "" && isInDoubt && g.tests[t.Name].kind == wholeRun {
			costly = append(costly, t)
		}
	}
	slices.SortStableFunc(costly, func(a, b *scoreboard.Test) int {
		return cmp.Or(cmp.Compare(b.Evidence[0].Seen, a.Evidence[0].Seen), cmp.Compare(b.Evidence[0].Rank, a.Evidence[0].Rank))
	})
	deferred := costly
	if !g.board.IsRed() {
		deferred = costly[min(len(costly), confirmedAtOnce):]
	}
	needs := func(build scoreboard.Build) func(*scoreboard.Test) bool {
		return func(t *scoreboard.Test) bool { return t.Next == build && !slices.Contains(deferred, t) }
	}
	return slices.Concat(g.batchesOf(g.Build, needs(scoreboard.Tested)), g.batchesOf(g.Base, needs(scoreboard.Base)))
}

// batchesOf has a run for the probe, one for the sequences, and one for each other test.
func (g *gateRun) batchesOf(build *Build, isDue func(*scoreboard.Test) bool) []batch {
	var batches []batch
	for _, scored := range g.board.Tests {
		t := g.tests[scored.Name]
		if !isDue(scored) {
			continue
		}
		at := slices.IndexFunc(batches, func(b batch) bool { return t.kind != wholeRun && b.tests[0].kind == t.kind })
		if at < 0 {
			at, batches = len(batches), append(batches, batch{build: build})
		}
		batches[at].tests = append(batches[at].tests, t)
	}
	return batches
}

// tryAll makes the runs of one round. Sequences have the machine to themselves: they fill it, and a
// response that comes late changes their results. The probe and whole runs mostly wait.
func (g *gateRun) tryAll(ctx context.Context, phase string, batches []batch) error {
	turns := []struct {
		name        string
		ofSequences bool
		limits      series.Limits
	}{{"sequences", true, series.Limits{Jobs: 1}}, {"probe and faults", false, g.limits}}
	for _, turn := range turns {
		isOfOther := func(b batch) bool { return (b.tests[0].kind == sequence) != turn.ofSequences }
		ofTurn := slices.DeleteFunc(slices.Clone(batches), isOfOther)
		if len(ofTurn) == 0 {
			continue
		}
		began := time.Now()
		err := g.tryRound(ctx, cmp.Or(phase, turn.name), ofTurn, turn.limits)
		g.board.AddTime(cmp.Or(phase, turn.name), time.Since(began))
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *gateRun) tryRound(ctx context.Context, phase string, batches []batch, limits series.Limits) error {
	runs := g.Runs
	runs.Out, runs.Transient = g.Work, true
	ofRound, cancel := context.WithCancel(ctx)
	defer cancel()
	err := series.Local(&round{gate: g, phase: phase, batches: batches}, limits, func(b batch) (timedTries, error) {
		if why := b.build.whyNotOffered(b.tests[0]); why != "" {
			return timedTries{tries: b.notOffered(why)}, nil
		}
		began := time.Now()
		watched := runs
		watched.Watch = g.progressOf(b, phase)
		tries, err := b.try(ofRound, watched)
		if errors.Is(err, context.Canceled) {
			return timedTries{}, series.ErrStopped
		}
		if err != nil { // the other runs would only wait for the same server
			cancel()
		}
		return timedTries{tries, time.Since(began)}, err
	})
	return cmp.Or(err, ctx.Err())
}

// progressOf says now and then how far a run with many tests has come.
func (g *gateRun) progressOf(b batch, phase string) func(child.Progress) {
	const every = 30 * time.Second
	said := time.Now()
	return func(line child.Progress) {
		if line.Type == "search" && b.tests[0].kind == sequence && time.Since(said) >= every {
			said = time.Now()
			g.Say("%-16s %s: %d have ended", phase, b.name(), line.Sequences)
		}
	}
}

func (b batch) notOffered(why string) []failure.Try {
	var tries []failure.Try
	for _, t := range b.tests {
		tries = append(tries, failure.Try{Test: t.Name, Outcome: failure.Unsupported, Why: why})
	}
	return tries
}

type timedTries struct {
	tries []failure.Try
	took  time.Duration
}

// round is the series.Plan of some batches.
type round struct {
	gate         *gateRun
	phase        string
	batches      []batch
	begun, ended int
}

func (r *round) Next() (next batch, due bool, err error) {
	if r.begun == len(r.batches) {
		return batch{}, false, nil
	}
	r.begun++
	return r.batches[r.begun-1], true, nil
}

func (r *round) Record(b batch, made timedTries, _ series.Crowd) error {
	g, onBase := r.gate, b.build != r.gate.Build
	outcomes := map[failure.TestOutcome]int{}
	for _, try := range made.tries {
		outcomes[try.Outcome]++
		if g.byName[try.Test] == nil { // the nodes have ended beside tests that pass alone
			g.addTest(&Test{Name: try.Test, kind: b.tests[0].kind})
		}
		if t := g.byName[try.Test]; onBase {
			try.Folder = ""
			t.Base = append(t.Base, try)
		} else {
			t.Tries = append(t.Tries, try)
		}
	}
	r.ended++
	name := b.name()
	if onBase && r.phase != "baseline" {
		name += " on the baseline"
	}
	g.Say("%-16s %2d/%-2d  %s: %s (%s)", r.phase, r.ended, len(r.batches), name, outcomeWords(outcomes), words.Duration(made.took.Round(time.Second)))
	return nil
}

func outcomeWords(counts map[failure.TestOutcome]int) string {
	var clauses []string
	for _, outcome := range []failure.TestOutcome{failure.Passes, failure.Fails, failure.Undecided, failure.Unsupported} {
		if counts[outcome] == 1 && len(counts) == 1 {
			return string(outcome)
		}
		if counts[outcome] > 0 {
			clauses = append(clauses, fmt.Sprint(outcome, " ", counts[outcome]))
		}
	}
	return strings.Join(clauses, ", ")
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
