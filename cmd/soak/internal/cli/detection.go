package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"soak/broker/bugs"
	"soak/campaign"
	"soak/campaign/clusters"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/drivers/docker"
	"soak/results/words"
	"soak/run"
	"soak/run/launch"
)

// mostSeeds bounds a slip: more runs than anybody waits for.
const mostSeeds = 100_000

func (f *selftestFlags) checkDetection(fs *pflag.FlagSet) error {
	switch {
	case f.seeds < 1 || f.seeds > mostSeeds:
		return usage(fmt.Sprintf("--seeds %d: want 1 to %d", f.seeds, mostSeeds), "leave it out for 10")
	case f.blackBox && f.driver == "docker":
		return usage("--black-box runs in the simulator or as processes", "use --driver process")
	case fs.Changed("tries"):
		return usage("--tries is for selftest without --scenario", "--seeds says how many runs each bug has")
	}
	return exclusive(fs, "markdown", "json", "quiet")
}

// detection shows how often a scenario finds each bug.
func (e *env) detection(f *selftestFlags, entries []bugs.Entry) (int, error) {
	plan, err := load(f.scenario, scenario.Flags{})
	if err != nil {
		return 0, err
	}
	if err := launch.Runnable(context.Background(), f.driver, plan, silent); err != nil && !f.blackBox { // a profile adapts the scenario
		return 0, err
	}
	e.quiet = e.quiet || e.json
	e.stoppable("ending after the runs under way (once more to stop at once)")
	o := campaign.DetectionOptions{Scenario: plan, Bugs: entries, From: f.from, Seeds: f.seeds, Simulated: f.driver == run.Simulated, Stop: e.stop.ctx.Done()}
	o.BlackBox, o.Width = f.blackBox, f.jobs
	began := time.Now()
	d, err := e.detect(f, o)
	if d == nil {
		return 0, err
	}
	t := &detectionTable{d: d, name: plan.Name, driver: f.driver, seeds: f.seeds, took: time.Since(began)}
	code := e.stop.or(t.exit())
	e.printDetection(f, t, code)
	if err != nil {
		code = stronger(code, e.fail(harness("the selftest", err, "--from SEED continues with later seeds")))
	}
	return code, nil
}

// detect does the runs: in worker processes of the simulator, or one after the other on a real
// cluster.
func (e *env) detect(f *selftestFlags, o campaign.DetectionOptions) (*campaign.Detection, error) {
	if !o.Simulated || o.BlackBox {
		return e.detectForReal(f, o)
	}
	pool := e.newPool(f.jobs)
	o.Doer = pool
	began, due := time.Now(), seldom()
	o.Progress = func(p campaign.Progress) {
		if took := time.Since(began); due(took) {
			left := time.Duration(float64(took) / float64(p.Done) * float64(p.Of-p.Done))
			e.say("%d of %d runs, about %s left", p.Done, p.Of, left.Round(time.Second))
		}
	}
	d, err := campaign.Detect(o)
	return d, errors.Join(err, pool.Close())
}

func (e *env) detectForReal(f *selftestFlags, o campaign.DetectionOptions) (*campaign.Detection, error) {
	if _, _, err := launch.ChooseDriver(e.stop.ctx, f.driver, "", e.getenv, docker.Available); err != nil {
		return nil, err
	}
	e.stop.calm("stopping: the current run is healed and judged (a second signal stops at once)")
	runs, each := o.Seeds*(len(o.Bugs)+1), words.Duration(o.Scenario.ExpectedInAll().Round(time.Second))
	switch {
	case o.BlackBox && o.Simulated:
		e.say("%d simulated runs of the black-box broker, %d at a time", runs, o.Width)
	case o.BlackBox:
		e.say("%d runs of the black-box broker, about %s each, %d at a time", runs, each, o.Width)
	default:
		e.say("%d runs, about %s each; bugs that the scenario cannot show are left out", runs, each)
	}
	o.Progress = e.tellBugRun
	return clusters.Detect(e.stop.ctx, e.childRuns(e.out), clusters.Detection{Scenario: f.scenario, Driver: f.driver, KeepAll: f.keep, Note: e.note}, o)
}

// tellBugRun prints a line for a run.
func (e *env) tellBugRun(p campaign.Progress) {
	r := p.Run
	if r.Folder == "" && r.Result == campaign.ResultLacking {
		return // it was not worth a run
	}
	why := ""
	if r.Result == campaign.ResultFound {
		why = fmt.Sprintf(" by %s after %s", r.By[0], words.Duration(r.At))
	} else if r.Why != "" {
		why = ", " + r.Why
	}
	e.say("%d of %d  %s, seed %d: %s%s", p.Done, p.Of, cmp.Or(p.Bug, "unmodified broker"), r.Seed, r.Result, why)
}

func (e *env) printDetection(f *selftestFlags, t *detectionTable, code int) {
	if f.markdown {
		e.print("%s", t.markdown())
		return
	}
	if e.json || !e.quiet {
		e.list(t.entries(code))
	}
	if !e.json {
		e.printText("%s", t.sentence())
	}
}

// detectionTable shows a detection.
type detectionTable struct {
	d      *campaign.Detection
	name   string // of the scenario
	driver string
	seeds  int
	took   time.Duration
}

// exit is 1 if a bug was missed or the unmodified broker accused. If no unmodified run holds, no
// run can: nothing was tested, which is 3.
func (t *detectionTable) exit() int {
	var missed, accused, failed bool
	for _, x := range append([]campaign.BugRuns{t.d.Unmodified}, t.d.Bugs...) {
		for _, r := range x.Runs {
			missed = missed || r.Result == campaign.ResultMissed
			accused = accused || r.Violated && x.Bug.Name == ""
			failed = failed || r.Why == campaign.HarnessFailed
		}
	}
	switch {
	case missed || accused:
		return exitViolated
	case failed:
		return exitHarness
	case t.d.Unmodified.Count(campaign.ResultHeld) == 0:
		return exitInconclusive
	}
	return exitHolds
}

func (t *detectionTable) entries(code int) []entry {
	entries := []entry{{row: []string{"BUG", "FOUND", "MISSED", "LACKING", "OTHER", "AFTER", "FOUND BY, OR WHY NOT"}}}
	for i := range t.d.Bugs {
		x := &t.d.Bugs[i]
		found, missed, lacking, other := x.Count(campaign.ResultFound), x.Count(campaign.ResultMissed), x.Count(campaign.ResultLacking), x.Count(campaign.ResultOther)
		after := "-"
		if at := x.Median(); at > 0 {
			after = words.Duration(at)
		}
		entries = append(entries, entry{
			map[string]any{"type": "bug", "name": x.Bug.Name, "found": found, "missed": missed, "lacking": lacking, "other": other,
				"median_seconds": x.Median().Seconds(), "runs": bugRunsJSON(x.Runs)},
			[]string{x.Bug.Name, countOrDash(found), countOrDash(missed), countOrDash(lacking), countOrDash(other), after, why(x)},
		})
	}
	u := &t.d.Unmodified
	return append(entries, entry{
		map[string]any{"type": "verdict", "exit": code, "scenario": t.name, "driver": t.driver, "seeds": t.seeds, "took_seconds": t.took.Seconds(),
			"stopped": t.d.Stopped, "held": u.Count(campaign.ResultHeld), "unmodified": bugRunsJSON(u.Runs)},
		[]string{"unmodified broker", "-", "-", "-", countOrDash(u.Count(campaign.ResultOther)), "-", t.held()},
	})
}

func countOrDash(n int) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}

// why names the checkers that found a bug, and the reasons of the runs that could not. Counts stand
// only where the columns before do not say them.
func why(x *campaign.BugRuns) string {
	var parts []string
	for _, list := range [][]campaign.Reason{x.Finders(), x.Reasons(campaign.ResultLacking), x.Reasons(campaign.ResultOther)} {
		for _, r := range list {
			if len(list) > 1 {
				r.Text += fmt.Sprintf(" %d", r.Runs)
			}
			parts = append(parts, r.Text)
		}
	}
	return strings.Join(parts, ", ")
}

// held says of the unmodified broker in how many seeds it held, and what came of the others.
func (t *detectionTable) held() string {
	u := &t.d.Unmodified
	text := fmt.Sprintf("held with %d of %s", u.Count(campaign.ResultHeld), show.Plural(int64(len(u.Runs)), "seed"))
	for _, r := range u.Reasons(campaign.ResultOther) {
		text += fmt.Sprintf(", %s %d", r.Text, r.Runs)
	}
	return text
}

func (t *detectionTable) sentence() string {
	runs, sum, missed := 0, map[campaign.Result]int{}, 0
	for i := range t.d.Bugs {
		x := &t.d.Bugs[i]
		runs += len(x.Runs)
		for _, r := range x.Runs {
			sum[r.Result]++
		}
		if x.Count(campaign.ResultMissed) > 0 {
			missed++
		}
	}
	head := map[int]string{exitHolds: "NOTHING MISSED", exitViolated: "VIOLATED by the unmodified broker", exitHarness: "THE HARNESS FAILED", exitInconclusive: "INCONCLUSIVE"}[t.exit()]
	if missed > 0 {
		head = fmt.Sprintf("MISSED  %d of %d bugs", missed, len(t.d.Bugs))
	}
	if t.d.Stopped {
		head = "ENDED EARLY  " + head
	}
	return fmt.Sprintf("%s  %s on %s, %s: %d found, %d missed, %d lacking, %d other; unmodified broker %s; took %s", head, t.name, t.driver,
		show.Plural(int64(runs), "run"), sum[campaign.ResultFound], sum[campaign.ResultMissed], sum[campaign.ResultLacking], sum[campaign.ResultOther], t.held(), words.Duration(t.took))
}

// markdown groups the bugs by how often they were found: what a page says of a scenario.
func (t *detectionTable) markdown() string {
	always, sometimes, never, cannot := []string{}, []string{}, []string{}, []string{}
	for i := range t.d.Bugs {
		x := &t.d.Bugs[i]
		name, found, of := "`"+x.Bug.Name+"`", x.Count(campaign.ResultFound), len(x.Runs)
		switch {
		case of == 0: // ended before its first run
		case found == of:
			always = append(always, name)
		case found > 0:
			sometimes = append(sometimes, fmt.Sprintf("%s %d", name, found))
		case x.Count(campaign.ResultLacking) == of:
			cannot = append(cannot, fmt.Sprintf("%s (%s)", name, why(x)))
		default:
			never = append(never, name)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "| `%s` on %s, %s | bugs |\n|---|---|\n", t.name, t.driver, show.Plural(int64(t.seeds), "seed"))
	for _, g := range []struct {
		what string
		bugs []string
	}{{"always found", always}, {"found with so many seeds", sometimes}, {"never found", never}, {"cannot show", cannot}} {
		if len(g.bugs) > 0 {
			fmt.Fprintf(&b, "| %s | %s |\n", g.what, strings.Join(g.bugs, ", "))
		}
	}
	fmt.Fprintf(&b, "| unmodified broker | %s |\n", t.held())
	return b.String()
}
