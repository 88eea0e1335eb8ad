package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/campaign/child"
	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/cmd/soak/internal/metrics"
	"soak/cmd/soak/internal/show"
	"soak/cmd/soak/internal/watch"
	"soak/drivers/attached"
	"soak/drivers/docker"
	"soak/history"
	"soak/internal/kafka/roster"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/results/words"
	"soak/run"
	"soak/run/launch"
)

// task is what one `soak run` does, once or several times.
type task struct {
	*env
	flags  *runFlags
	setup  *launch.Setup      // nil for an attached cluster
	plan   *scenario.Scenario // the setup's, with its mix drawn from the run's seed
	driver string

	metrics       metrics.Server
	nightViolated bool // in an earlier round
	isRepeat      bool // of a run that the machine has spoilt
}

// packed reports whether the run's records are compressed, and its logs without what these hold.
func (t *task) packed() bool {
	return t.flags.Records == recordsPacked || t.flags.Records == recordsAuto && t.expected() >= packedFrom
}

// expected is how long the run may take.
func (t *task) expected() time.Duration {
	if t.driver != attached.Driver {
		return t.plan.Expected()
	}
	return cmp.Or(t.flags.attach.Duration, attached.LongestRun)
}

// seed is the user's, or else a new one.
func (t *task) seed() uint64 {
	if t.flags.Seed != nil {
		return *t.flags.Seed
	}
	return newSeed()
}

// once does the run and judges it. An error means that there is nothing to judge: the run never began, or its folder
// could not be written.
func (t *task) once(nth int) (outcome, error) {
	seed := t.seed()
	return t.repeatIfSpoilt(func(notes []string) (outcome, error) { return t.runSeed(seed, nth, notes) })
}

func (t *task) runSeed(seed uint64, nth int, ofRepeat []string) (outcome, error) {
	o := t.setup.Options(seed)
	t.plan = o.Plan
	notes := o.Notes
	o.Notes = slices.Concat(ofRepeat, o.Notes)
	o.FailFast = t.flags.FailFast
	o.Command, o.Packed, o.Lean = t.args, t.packed(), t.flags.Records == recordsLean
	if t.flags.repeat > 1 {
		o.Notes = append(o.Notes, fmt.Sprintf("run %d of %d of one command", nth, t.flags.repeat))
	}
	r, err := run.New(o)
	if known, is := errors.AsType[*scenario.Error](err); is && known.Hint != "" {
		return outcome{}, err
	}
	if err != nil {
		return outcome{}, usage(err.Error(), "change the scenario")
	}
	t.sayFolded(firstLine(t.plan, t.driver, o.Why, o.Seed, t.flags.Bugs))
	if err := t.ready(o, notes); err != nil {
		return outcome{}, err
	}
	return t.carry(t.stop.ctx, r, run.Hooks{}, nil)
}

// ready warns of what may spoil a run, and removes what earlier ones have left.
func (t *task) ready(o run.Options, notes []string) error {
	shown, _ := scenario.Opening(notes) // the run names what the server lacks, once that has started
	for _, n := range shown {
		if !t.quiet || t.isVerbose() { // the run's folder keeps them
			t.note("%s", n)
		}
	}
	for _, gap := range o.Plan.LeftOut.Gaps {
		if t.flags.known.AcceptGap(gap.Name, t.flags.Scenario, t.flags.began) == "" {
			t.note("this run cannot hold, as %s", gap.What)
		}
	}
	t.suggestRounds()
	if some, least := t.plan.ExpectedIntervals(), t.plan.Minimums.Intervals; some < least && !t.quiet && !t.plan.OnlySearches() {
		t.note("this run has time for some %d election intervals, and needs %d: it is likely to end inconclusive", some, least)
	}
	if t.driver == "process" {
		if err := checkFiles(t.plan.Partitions(), openFiles()); err != nil {
			return err
		}
		if why := inMemory(os.TempDir(), t.plan.Expected()); why != "" && !t.quiet {
			t.note("%s", why)
		}
	}
	for _, warning := range launch.Shortages(t.stop.ctx, o) {
		t.note("%s", warning)
	}
	t.cleanBefore(t.stop.ctx, t.driver, t.say)
	return nil
}

// carry has a run carried out while a person watches, and judges it. A refused one leaves no folder.
// A second signal calls hurry, which may be nil.
func (t *task) carry(ctx context.Context, r *run.Run, h run.Hooks, hurry func()) (outcome, error) {
	if err := t.checkRecords(); err != nil {
		return outcome{}, err
	}
	if r.Desc.Label = t.flags.Label; t.setup != nil {
		r.Desc.Checksum = t.setup.Checksum(ctx) // now: the next build may come before the run ends
	}
	if err := r.Create(t.out); err != nil {
		return outcome{}, notCreated(err)
	}
	defer r.Release()
	if results.LatestIsTaken(t.out) {
		t.note("%s is not Soak's link, so it stays, and does not lead to this run", filepath.Join(t.out, results.Latest))
	}
	if err := t.perform(ctx, r, h, hurry); err != nil {
		if refused := t.refused(err); refused != nil && !r.Began() {
			return outcome{}, errors.Join(refused, r.Folder.Discard())
		}
		if isForeignAddress(err) { // the clients were kept from a node, so a verdict would mislead
			return outcome{}, t.refused(err)
		}
		t.fail(harness("the run did not go as planned", err, t.afterTrouble(r.Folder)))
	}
	return t.judge(r)
}

func (t *task) checkRecords() error {
	if t.flags.Records == recordsLean && t.driver != run.Simulated {
		return usage("--records lean is for simulated runs", "--records packed compresses any run")
	}
	return nil
}

// notCreated adds a hint to the error of a run's Create.
func notCreated(err error) error {
	if none := (*run.NoOwnerError)(nil); errors.As(err, &none) {
		return harness("starting the run", err, "the state directory must be writable: $XDG_STATE_HOME/soak, or ~/.local/state/soak")
	}
	return err
}

// perform does a run that has its folder.
func (t *task) perform(ctx context.Context, r *run.Run, h run.Hooks, hurry func()) error {
	end := make(chan string, 1) // asked for once
	w := t.watch(r.Desc, func(reason string) { end <- reason })
	h.End = end
	if hurry != nil {
		t.stop.hurrying(func() {
			w.Say("stopping: the topic is removed (a third signal leaves it in the cluster)")
			hurry()
		})
	}
	if !t.nightViolated {
		t.stop.counting(w.Found)
	}
	t.metrics.Begin(r.Desc, w.Found)
	h.Observe = func(record any) { w.Observe(record); t.metrics.Observe(record) }
	h.Status = func(s runloop.Status) { w.Status(s); t.metrics.Status(s) }
	h.Logf, h.Signal = w.Say, t.stop.reason
	if r.Desc.App != nil { // its workload says what happens; the cluster has no load to show
		h.Observe, h.Status, h.Logf = nil, nil, w.SayTimed
	}
	err := t.sparingly(func() error { return r.Do(ctx, h) })
	t.stop.hurrying(nil) // from now on a second signal ends the judging
	w.Close()
	return err
}

// sparingly does a run with the garbage collection and the processors that suit its driver.
// Judging holds much more, and has its own.
func (t *task) sparingly(do func() error) error {
	if t.driver == run.Simulated {
		defer collectLess(t.getenv, simGC)()
	} else {
		defer collectLess(t.getenv, runGC)()
		defer within(t.getenv, runMemory)()
		defer fewProcessors(t.getenv)()
	}
	return do()
}

// refused is what to tell somebody whose run could not begin for a reason that they can change, nil for any other.
func (t *task) refused(err error) error {
	switch {
	case errors.Is(err, docker.ErrForeign):
		return exitcode.Wrap(exitUsage, "the image does not support the scenario's faults", err,
			"leave out the disk faults ("+strings.Join(run.DiskKinds(t.plan), ", ")+"), or --image")
	case errors.Is(err, attached.ErrRefused):
		return exitcode.Wrap(exitUsage, "the cluster refused the run's topic", err, hinted.Hint(err))
	}
	var setup launch.Setup
	if t.setup != nil {
		setup = *t.setup
	}
	if f := noImage(err, setup.Image); f != nil {
		return f
	}
	return setup.Refused(err)
}

func isForeignAddress(err error) bool {
	_, is := errors.AsType[*roster.ForeignAddressError](err)
	return is
}

// afterTrouble says what to do when a run did not go as planned.
func (t *task) afterTrouble(f *results.Folder) string {
	if t.driver == attached.Driver {
		return t.target().CleanCommand() + " removes what is left in the cluster"
	}
	if t.driver == run.Simulated {
		return "the nodes' events are in " + f.Path()
	}
	return "the nodes' logs are in " + f.Logs() + "; soak doctor shows what this machine can do"
}

// watch follows the run: progress, live checkers, and their end of it with --fail-fast.
func (t *task) watch(desc *history.Run, end func(reason string)) *watch.Watch {
	c := watch.Config{
		Checkers: checkers.NewLive(desc), Stderr: t.stderr, Style: show.StyleOf(t.stderr, t.getenv), Quiet: t.quiet, End: end,
		Virtual: t.driver == run.Simulated, Attached: desc.Attached != nil,
	}
	if t.flags.FailFast {
		c.Fatal = fatal(t.flags.Bugs)
	} else if class := t.flags.FailOn; class != "" {
		c.Fatal = func(checker string, v checkers.Violation) bool { return checker+"/"+v.Kind == class }
	}
	if t.json {
		c.JSON = watch.NewJSON(t.stdout)
	}
	if t.json && t.flags.Round == 0 { // a night has one such line
		start := map[string]any{"type": "start", "id": desc.ID, "driver": desc.Driver}
		if c.Attached {
			start["brokers"], start["software"] = desc.Attached.Brokers, desc.Attached.Software
		} else {
			start["scenario"], start["why"], start["seed"], start["bugs"] = desc.Scenario, desc.DriverWhy, desc.Seed, desc.Bugs
			start["seed_text"] = seedText(desc.Seed)
			start["expected_seconds"] = announced(t.plan, t.driver).Seconds()
		}
		_ = c.JSON.Write(start) // a reader that has gone is told of at the verdict
	}
	return watch.New(c)
}

// judge has a run judged, and prints what came of it.
func (t *task) judge(r *run.Run) (outcome, error) {
	defer within(t.getenv, judgingMemory)()
	j, trouble := r.Judge() // with the folder; the verdict is printed all the same
	if j == nil {
		return outcome{}, trouble
	}
	known, code := t.accept(r.Folder, r.Desc, j.Report)
	orderly := r.Desc.Attached != nil && r.Desc.Interrupted == "" // Ctrl-C is how such a run ends
	if !orderly {
		code = t.stop.or(code)
	}
	if trouble != nil {
		code = stronger(code, t.fail(harness("writing the verdict", trouble, "free some space, then soak check "+r.Folder.Path())))
	}
	if j.Beside != nil {
		t.note("%v", j.Beside)
	}
	if t.mayRepeat() && trouble == nil && j.Report.IsSpoiltByMachine() && !t.hasOpenGap() {
		t.note("a busy machine has left the run %s without a verdict, so Soak repeats it once: %s", r.Folder.Name(), words.Shorten(j.Report.Sentence, 300))
		return outcome{spoiltRun: r.Folder.Name()}, t.broken
	}
	if len(r.Desc.Bugs) > 0 && j.Report.Outcome == checkers.Holds && !r.Desc.OnlySearches() {
		t.note("the injected bug was reached, but no checker found it in this run: try another seed or more faults (soak selftest shows runs that find it)")
	}
	t.ending(r.Folder, r.Desc, j, known, code)
	if t.getenv(child.Env) == "" { // a gate does it once, and a campaign has its own journal
		t.renewHistory(afterRun)
	}
	return outcome{exit: code, verdict: j.Report.Outcome}, t.broken
}
