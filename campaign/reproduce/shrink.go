package reproduce

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign"
	"soak/campaign/internal/excerpt"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
	"soak/internal/input/runfiles"
	"soak/internal/text/exitcode"
	"soak/results/words"
	"soak/run"
)

// Shrunk is the short scenario that Shrink has written.
type Shrunk struct {
	File   string
	Lines  []string // its size, rate and faults; the file begins with them
	Folder string   // of a run of it that failed; may be ""
}

// shrunkFile is shrunk.yaml for a run's first failure, and shrunk-2.yaml for its second.
func (c *Case) shrunkFile() string {
	if i := slices.IndexFunc(c.report.Failures(), func(f checkers.Failure) bool { return f.ID == c.failure.ID }); i > 0 {
		return c.file(fmt.Sprintf("shrunk-%d.yaml", i+1))
	}
	return c.file(campaign.ShrunkFile)
}

// ShrunkScenario is the scenario that `soak shrink` has left in a run's folder for a failure, or
// nil. The comment at the head of each file names the failure that it shows.
func ShrunkScenario(folder string, f *checkers.Failure) *scenario.Scenario {
	ofRealRuns := "# " + oneLine(f.ID) + ": "
	ofSimulation := fmt.Sprintf("\n# Then %s: ", campaign.Class{Checker: f.Root.Checker, Kind: f.Root.Kind})
	names, _ := fs.Glob(os.DirFS(folder), "shrunk*.yaml") // the pattern is well formed
	for _, name := range names {
		text, err := runfiles.Read(filepath.Join(folder, name))
		isOfFailure := strings.HasPrefix(string(text), ofRealRuns) || strings.Contains(string(text), ofSimulation)
		if err != nil || !isOfFailure {
			continue
		}
		if plan, err := scenario.Parse(name, text); err == nil {
			return plan
		}
	}
	return nil
}

// Shrink looks for a short scenario with the same failure. When ctx or the budget ends, it writes
// the best so far. The next call for the same build goes on from there.
func (c *Case) Shrink(ctx context.Context, o Options) (*Shrunk, error) {
	if err := c.needConsent(); err != nil {
		return nil, err
	}
	if night.In(c.folder.Path()) {
		return nil, problem("soak reproduce repeats the night", "no single round shows this failure, so there is no schedule to shrink")
	}
	if f := c.finding(); f != nil {
		return c.shrinkFinding(ctx, f, o)
	}
	if c.spec.App.Given() {
		return nil, problem("soak explain names the fault, and soak app --faults NAME injects only that", "an application's test has no schedule to shrink")
	}
	plan, err := c.schedule()
	if err != nil {
		return nil, err
	}
	checksum, err := c.prepare(ctx, plan, &o)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, o.Budget)
	defer cancel()
	d, err := c.openCluster(ctx, checksum, o)
	if err != nil {
		return nil, err
	}
	defer d.journal.Close()
	o.Say("shrinking %s, for at most %s, with %s at a time", size(plan), o.Budget, words.Plural(int64(o.Jobs), "cluster"))
	small, err := campaign.Shrink(campaign.ShrinkOptions{
		Plans: []*scenario.Scenario{plan}, Real: c.excerpts(plan), Seed: c.run.Seed, Class: campaign.Class{Kind: c.failure.ID},
		Doer: d, Width: o.Jobs, Time: o.Budget, Now: time.Now, Stop: ctx.Done(), Say: d.say,
	})
	if errors.Is(err, campaign.ErrDoesNotFail) || err == nil && small.Rate.Shown == 0 {
		return nil, exitcode.Wrap(exitcode.Inconclusive, fmt.Sprintf("no short scenario has shown %s reliably, in %s", c.failure.ID, words.Plural(int64(len(d.done)), "run")), nil,
			"the same command goes on, and a longer --time tries more of the schedule; soak reproduce --whole tells whether this build has the failure")
	}
	if err != nil {
		return nil, err
	}
	c.roots = d.deeperRoots()
	folder := d.keepOnly(small.Plan)
	if d.alwaysFailedOver(small.Plan) { // a slower build must not hold because the fault was too short for it
		small.Plan.Situations = append(small.Plan.Situations, history.Failover)
	}
	return c.write(plan, small, folder)
}

// schedule is the executed one, for the server of the tries.
func (c *Case) schedule() (*scenario.Scenario, error) {
	p, err := c.executed()
	if err != nil {
		return nil, err
	}
	for i := range p.Faults {
		if c.spec.Driver == run.Simulated { // which would not look at roles and situations
			p.Faults[i].Nodes = nil
		}
	}
	if c.profile != nil {
		p.Server, p.OwnSettings = c.profile.Name, c.spec.Config != ""
	}
	return p, nil
}

func (c *Case) write(from *scenario.Scenario, small *campaign.Shrunk, folder string) (*Shrunk, error) {
	r := small.Rate
	lines := []string{fmt.Sprintf("%s: %s became %s, which fail in %d of %d runs", oneLine(c.failure.ID), size(from), size(small.Plan), r.Shown, r.Runs)}
	for _, fault := range small.Plan.FaultLines() {
		lines = append(lines, "  "+oneLine(fault))
	}
	if excerpt.Calm(small.Plan) && len(small.Plan.Faults) > 0 {
		lines = append(lines, "It needs none of the run's faults. The short pause is there because an undisturbed run cannot hold.")
	}
	lines = append(lines, "Then "+oneLine(small.Failure.Sentence)+".", fmt.Sprintf("A run that fails takes up to %s, with its start and its verdict.", r.Took.Round(time.Second)))
	if c.roots != nil {
		lines = append(lines, "Runs showed "+oneLine(strings.Join(c.roots, " or "))+", which can cause it, and counts as the same failure. After the fix, try --whole too.")
	}
	if r.Lacks != "" {
		lines = append(lines, "Without the failure it may be INCONCLUSIVE: "+oneLine(r.Lacks)+".")
	}
	text := "# " + strings.Join(lines, "\n# ") + "\n" + string(small.Plan.YAML())
	if err := history.WriteFileAtomic(c.shrunkFile(), []byte(text)); err != nil {
		return nil, err
	}
	if !small.Minimal {
		lines = append(lines, "Not every cut was tried: the same command goes on from here.")
	}
	return &Shrunk{c.shrunkFile(), lines, folder}, c.record(series{Scenario: digest(text), Shrunk: true, Roots: c.roots, Shown: r.Shown, Runs: r.Runs})
}
