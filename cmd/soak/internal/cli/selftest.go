package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/broker/bugs"
	"soak/campaign"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/results/words"
	"soak/run"
)

// selftestFlags are what `soak selftest` was asked for.
type selftestFlags struct {
	driver string
	bugs   []string
	tries  int
	jobs   int

	// With --scenario or --black-box only.
	blackBox bool
	scenario string
	seeds    int
	from     uint64
	keep     bool // --out was given: the folders of all runs stay
	markdown bool
}

func selftestCommand(e *env) *cobra.Command {
	f := &selftestFlags{}
	c := e.command("selftest [FLAGS]", "inject the known bugs in the simulator, and check that the checkers find them",
		"Inject each bug that the simulator can show, and check that the checkers find it, and that they find nothing in the unmodified broker.\n"+
			"Exit code 1 if a bug is not found by a checker that its entry names (soak bugs), or if a run of the unmodified broker fails.\n"+
			"With --scenario: show how often this scenario finds each bug. Exit code 1 if it missed one, or if it found something in the unmodified broker.\n"+
			"With --black-box: the same by the evidence that any server gives. It takes the flags of --scenario, and by default makes one run of "+scenario.Foreign()[0]+" for each bug that clients can see.",
		0, 0, func(fs *pflag.FlagSet) (int, error) {
			f.keep = fs.Changed("out")
			entries := slices.DeleteFunc(slices.Clone(bugs.Catalogue), func(b bugs.Entry) bool { return len(f.bugs) > 0 && !slices.Contains(f.bugs, b.Name) })
			if f.blackBox {
				entries = f.fromOutside(fs, entries)
			}
			if fs.Changed("scenario") || f.blackBox {
				if err := f.checkDetection(fs); err != nil {
					return 0, err
				}
				return e.detection(f, entries)
			}
			if err := f.check(fs, entries); err != nil {
				return 0, err
			}
			return e.selftest(f, slices.DeleteFunc(entries, func(b bugs.Entry) bool { return b.RealOnly }))
		})
	c.Example = "examples:\n" +
		"  soak selftest                            search for each bug with the scenarios that it needs\n" +
		"  soak selftest --scenario kill --seeds 5  count how often one scenario finds each bug\n" +
		"  soak selftest --black-box                count the bugs that Soak finds without audit events"
	fs := c.Flags()
	fs.StringVar(&f.scenario, "scenario", "", "run this scenario, by name or file, with each bug and each seed")
	suggest(c, "scenario", scenario.Names())
	fs.BoolVar(&f.blackBox, "black-box", false, "judge the broker like another server: by its responses, the faults and its log's text")
	fs.IntVar(&f.seeds, "seeds", 10, "with --scenario: number of seeds to run for each bug")
	fs.Uint64Var(&f.from, "from", 1, "with --scenario: the first seed")
	fs.StringVar(&f.driver, "driver", run.Simulated, "with --scenario: where nodes run: sim, process, docker")
	choice(c, "driver", "driver", drivers)
	fs.StringVar(&e.out, "out", defaultOut, "with --scenario on real clusters: folder for the run folders; if given, those of runs that found their bug are kept, too")
	fs.BoolVar(&f.markdown, "markdown", false, "with --scenario: print Markdown")
	bugFlag(c, &f.bugs, "inject this bug (default: all)")
	fs.IntVar(&f.tries, "tries", 60, "without --scenario: the most runs for each bug")
	positive(fs, "tries")
	jobsFlag(fs, &f.jobs)
	e.jsonFlag(c, "print one JSON object a line; the last one is the verdict")
	e.quietFlag(c, "print the verdict only")
	return c
}

// fromOutside sets the defaults of --black-box. It leaves out the bugs that no client can see,
// unless the user has named them.
func (f *selftestFlags) fromOutside(fs *pflag.FlagSet, entries []bugs.Entry) []bugs.Entry {
	if !fs.Changed("scenario") {
		f.scenario = scenario.Foreign()[0]
	}
	if !fs.Changed("seeds") {
		f.seeds = 1
	}
	return slices.DeleteFunc(entries, func(b bugs.Entry) bool { return b.Hidden != "" && len(f.bugs) == 0 })
}

// check refuses what only the form with --scenario can do.
func (f *selftestFlags) check(fs *pflag.FlagSet, entries []bugs.Entry) error {
	if f.driver != run.Simulated {
		return usage("without --scenario, selftest runs in the simulator only, not on "+f.driver, "soak run --driver "+f.driver+" --bug NAME injects one bug into a real cluster")
	}
	for _, n := range []string{"seeds", "from", "out", "markdown"} {
		if fs.Changed(n) {
			return usage("--"+n+" is for selftest --scenario", "name the scenario, or leave out --"+n)
		}
	}
	for _, b := range entries {
		if b.RealOnly && len(f.bugs) > 0 {
			return usage(b.Name+" shows on real processes only, not in the simulator", "soak run --driver process --bug "+b.Name+" injects it; soak bugs "+b.Name+" says what triggers it")
		}
	}
	return nil
}

func (e *env) selftest(f *selftestFlags, entries []bugs.Entry) (int, error) {
	e.quiet = e.quiet || e.json
	pool := e.newPool(f.jobs)
	e.stoppable("ending after the runs under way (once more to stop at once)")
	began := time.Now()
	t, err := campaign.RunSelftest(campaign.SelftestOptions{
		Bugs: entries, Doer: pool, Width: f.jobs, Tries: f.tries, Now: time.Now, Stop: e.stop.ctx.Done(),
		Progress: func(x campaign.Found) { e.say("%s: %s", x.Bug.Name, selftestOutcome(x)) },
	})
	if err = errors.Join(err, pool.Close()); err != nil {
		return 0, harness("the selftest", err, "")
	}
	code := exitViolated
	switch {
	case t.OK():
		code = exitHolds
	case t.Stopped:
		code = e.stop.code()
	}
	e.printSelftest(t, code, time.Since(began))
	return code, nil
}

// selftestOutcome says in a few words what came of a bug.
func selftestOutcome(x campaign.Found) string {
	switch {
	case x.Right:
		return fmt.Sprintf("found in %s, run %d (%s, seed %d)", x.Took.Round(10*time.Millisecond), x.Tries, x.Scenario, x.Seed)
	case !x.Reached:
		return fmt.Sprintf("NEVER REACHED in %s", show.Plural(int64(x.Tries), "run"))
	case len(x.By) > 0:
		return fmt.Sprintf("NOT FOUND by %s in %s, only by %s", strings.Join(x.Bug.Checkers, ", "), show.Plural(int64(x.Tries), "run"), strings.Join(x.By, ", "))
	}
	return fmt.Sprintf("NOT FOUND in %s", show.Plural(int64(x.Tries), "run"))
}

// printSelftest prints what came of it.
func (e *env) printSelftest(t *campaign.Selftest, code int, took time.Duration) {
	var ids []string
	for _, c := range checkers.List() {
		if c.ID != checkers.Coverage {
			ids = append(ids, c.ID)
		}
	}
	if e.json || !e.quiet {
		e.list(selftestEntries(t, ids, code))
	}
	if e.json {
		return
	}
	if !e.quiet {
		for i, c := range ids {
			e.print("%2d %s\n", i+1, c)
		}
		e.print("X found by a checker that must find it, - not found by one that must, x found by one that may, ? found by one that the bug's entry does not name\n" +
			"time: until the verdict that found it; runs: how many that took; at: the violation's time in its run; by: scenario and seed\n")
	}
	for _, a := range t.Clean {
		for _, x := range a.Failures {
			e.print("the unmodified broker failed with seed %d: %s: %s\n", a.Seed, x.Signature(), x.Sentence)
		}
	}
	found := 0
	for _, x := range t.Found {
		if x.Right {
			found++
			continue
		}
		e.print("%s: %s\nreproduce: %s selftest --bug %s\n", x.Bug.Name, selftestOutcome(x), strings.Join(e.program(), " "), x.Bug.Name)
	}
	head := "HOLDS"
	switch {
	case t.Stopped:
		head = "ENDED EARLY"
	case !t.OK():
		head = "VIOLATED"
	}
	e.print("%s  %d of %d bugs found, %d of %d runs of the unmodified broker failed, %s\n", head, found, len(t.Found), len(t.Clean), t.CleanRuns, took.Round(100*time.Millisecond))
}

// selftestEntries show bug × checker. The checkers stand as numbers: their names are as wide as the
// table may be.
func selftestEntries(t *campaign.Selftest, ids []string, code int) []entry {
	head := []string{"bug"}
	for i := range ids {
		head = append(head, fmt.Sprint(i+1))
	}
	entries := []entry{{row: append(head, "time", "runs", "at", "by")}}
	for _, x := range t.Found {
		row := []string{x.Bug.Name}
		for _, c := range ids {
			row = append(row, selftestCell(x, c))
		}
		at, by := "-", "-"
		if x.At > 0 {
			at = words.Duration(x.At)
		}
		if x.Right {
			by = fmt.Sprintf("%s %d", x.Scenario, x.Seed)
		}
		entries = append(entries, entry{
			map[string]any{"type": "bug", "name": x.Bug.Name, "found": x.Right, "reached": x.Reached, "by": x.By, "unlisted": x.Unlisted(),
				"seconds": x.Took.Seconds(), "runs": x.Tries, "scenario": x.Scenario, "seed": x.Seed, "seed_text": seedText(x.Seed), "sentence": x.Sentence},
			append(row, x.Took.Round(10*time.Millisecond).String(), fmt.Sprint(x.Tries), at, by),
		})
	}
	return append(entries, entry{object: map[string]any{"type": "verdict", "exit": code, "clean_runs": t.CleanRuns, "clean_failed": t.Clean}})
}

func selftestCell(x campaign.Found, checker string) string {
	did := slices.Contains(x.By, checker)
	switch {
	case slices.Contains(x.Bug.Checkers, checker):
		if did {
			return "X"
		}
		return "-"
	case did && !slices.Contains(x.Unlisted(), checker):
		return "x"
	case did:
		return "?"
	}
	return "."
}
