package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/child"
	"soak/campaign/gate"
	"soak/campaign/pods"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/internal/text/hinted"
	"soak/internal/version"
	"soak/results/narrate"
	"soak/results/words"
	"soak/run"
	"soak/run/launch"
	"soak/servers/profiles"
)

// simulatedFaster is how much faster than a real cluster a simulated one is taken to be, for a gate's time budget: about half of what a busy machine with two
// cores does, judging included.
const simulatedFaster = 10

// gateTask is what one `soak gate` does.
type gateTask struct {
	*env
	plan  *gate.Plan
	dir   string                 // the gate's own folder
	files map[*gate.Entry]string // the scenarios in it
	shard shard.Part
	jobs  int // the most runs at a time on this machine

	knownFile string // of --known; "" without it

	printing sync.Mutex // runs at a time print their lines in turn

	on      *onFlags                     // nil for a merged gate
	servers map[*gate.Entry]*pods.Server // that pods run
	here    map[*gate.Entry]error        // why pods cannot run an entry's server
}

func gateCommand(e *env) *cobra.Command {
	on, builtIn, earlier := &onFlags{}, &settingsGate{}, &earlierGate{}
	fixed := &suiteGate{}
	var jobs int
	var knownFile string
	c := e.command("gate [FILE] [FLAGS]", "run the built-in suite on a server, or the scenarios of a gate file, and decide: passed or failed",
		"With --profile or --release, run several hundred small tests on that server. With --baseline, fail only for what another build does better (docs/suite.md).\n"+
			"With a file, run the scenarios that a gate file lists, on this machine or in pods on Kubernetes, and decide. Exit code: 0 passed, 1 violated or a threshold crossed, 3 inconclusive, "+
			"4 the harness failed. Runs go into DIR; gate.json, index.html, junit.xml and summary.md into DIR/gates/TIME-ID-NAME, and DIR/gates/latest points there.\n"+
			"With --config instead of a file, a built-in gate decides whether your broker settings are safe.",
		0, 1, func(fs *pflag.FlagSet) (int, error) {
			if !on.dryRun && !fixed.list {
				e.withdrawGateOnError()
			}
			part, err := shardOf(fs, on)
			if err := cmp.Or(err, exclusive(fs, "json", "quiet")); err != nil {
				return 0, err
			}
			isSuite, err := fixed.isAsked(fs)
			if err != nil {
				return 0, err
			}
			if fs.Changed("shard") && fs.Changed("baseline") && !isSuite {
				return 0, usage("--baseline needs all runs, and a shard has only some", "give it to soak merge")
			}
			e.quiet = e.quiet || e.json
			e.stoppable("stopping: the current run is healed and judged, then the gate (a second signal stops at once)")
			if isSuite {
				r := suiteRequest{server: builtIn.Request, baseline: earlier.baseline, label: earlier.label, knownFile: knownFile, part: part}
				if fs.Changed("jobs") {
					r.jobs = jobs
				}
				return fixed.run(e, fs, r)
			}
			plan, err := builtIn.load(e, fs, on)
			if e.stop.asked() {
				return e.stop.code(), nil
			}
			if err == nil {
				err = earlier.apply(e, plan)
			}
			if err == nil {
				err = addKnown(plan, knownFile)
			}
			if err == nil && !part.Whole() {
				err = plan.Shard(part)
			}
			if err != nil {
				return 0, err
			}
			for _, warning := range plan.Known.Warnings {
				e.note("%s", warning)
			}
			g := &gateTask{env: e, plan: plan, files: map[*gate.Entry]string{}, shard: part, jobs: jobs, on: on, knownFile: knownFile}
			g.servers, g.here = map[*gate.Entry]*pods.Server{}, map[*gate.Entry]error{}
			scenarios, err := g.prepare()
			if g.stop.asked() { // then err only says that questions were cut off
				return g.stop.code(), nil
			}
			if err != nil {
				return 0, err
			}
			if on.pods() {
				return g.inPods(scenarios)
			}
			return g.onThisMachine(scenarios)
		})
	c.Example = "examples:\n" +
		"  soak gate --profile ./mine.yaml                              what works in your server, and what does not\n" +
		"  soak gate --profile ./mine.yaml --baseline binary=./base     what has this build broken?\n" +
		"  soak gate release.yaml                                       run a gate file on this machine\n" +
		"  soak gate --config server.properties                         test your settings on fresh Kafka clusters\n" +
		"  soak gate release.yaml --on kubernetes --runner-image IMAGE  run a gate file in pods"
	e.outFlag(c)
	e.jsonFlag(c, "print one JSON object with the result")
	e.quietFlag(c, "print the result only")
	e.verboseFlag(c)
	c.Flags().IntVar(&jobs, "jobs", 1, "make up to this many runs at a time, if the machine has room; a real run with thresholds or a baseline runs alone. The suite chooses by itself")
	positive(c.Flags(), "jobs")
	c.Flags().StringVar(&knownFile, "known", "", "also accept the failures and gaps that this file lists in known_failures")
	shardFlag(c.Flags(), "run")
	earlier.add(c)
	builtIn.add(c)
	fixed.add(c)
	on.add(c, 2, false)
	return c
}

// addKnown gives a gate the entries of --known, after its own.
func addKnown(plan *gate.Plan, path string) error {
	file, err := loadKnown(path)
	if err != nil {
		return err
	}
	plan.Known.Entries = append(plan.Known.Entries, file.Entries...)
	plan.Known.Warnings = append(plan.Known.Warnings, file.Warnings...)
	return nil
}

// prepare checks all that can be checked before the first run: a gate must not stop in its middle
// for a slip. It gives the entries' scenarios as the gate wants them, nil for an attached
// cluster with the default load.
func (g *gateTask) prepare() ([]*scenario.Scenario, error) {
	if err := g.refuseJobsOnAttached(); err != nil {
		return nil, err
	}
	var scenarios []*scenario.Scenario
	for i := range g.plan.Entries {
		entry := &g.plan.Entries[i]
		var s *scenario.Scenario
		var err error
		switch {
		case entry.Cluster.Given():
			s, err = g.runs(entry)
		case entry.App.Given():
			err = g.testsApp(entry)
		default:
			s, err = g.starts(entry)
		}
		if err != nil {
			return nil, g.at(entry, err)
		}
		scenarios = append(scenarios, s)
	}
	return scenarios, nil
}

// refuseJobsOnAttached refuses --jobs above 1 if an entry has an attached cluster.
func (g *gateTask) refuseJobsOnAttached() error {
	for _, entry := range g.plan.Entries {
		if g.jobs > 1 && entry.Cluster.Given() {
			msg := fmt.Sprintf("%s:%d: --jobs %d does not go with an attached cluster: two runs would load and break it together", g.plan.File, entry.Line, g.jobs)
			return usage(msg, "leave out --jobs, or give that entry a gate of its own")
		}
	}
	return nil
}

// request is what the entry asks for, with paths from here. The entry has them from then on.
func (g *gateTask) request(entry *gate.Entry) launch.Request {
	s := &entry.Spec
	if s.Profile != "" && !slices.Contains(profiles.Names(), s.Profile) {
		s.Profile = g.besideFile(s.Profile)
	}
	if s.Config != "" {
		paths := profiles.ConfigPaths(g.besideFile(s.Config))
		if len(paths) > 1 {
			for i := range paths {
				paths[i] = g.besideFile(paths[i])
			}
		}
		s.Config = strings.Join(paths, ",")
	}
	for _, values := range []map[string]string{s.Set, s.To} {
		for name, value := range values {
			beside := g.besideFile(value)
			if info, err := os.Stat(beside); err == nil && (info.IsDir() || name == "home" || strings.ContainsRune(value, filepath.Separator)) {
				values[name] = beside // else it is a word, as 512m
			}
		}
	}
	return launch.Request{Spec: entry.Spec}
}

// starts checks that the entry's cluster can be started on each of its drivers. It returns the
// scenario as it is before a driver adapts it.
func (g *gateTask) starts(entry *gate.Entry) (s *scenario.Scenario, err error) {
	request := g.request(entry)
	source := launch.Named(g.besideFile(entry.Scenario))
	for _, request.Driver = range entry.Drivers {
		if packed := g.pack(entry, request, source); packed != nil {
			s = packed.Loaded
			s.Minimums = gate.Raise(s.Minimums, entry.Minimums)
			entry.Expected = max(entry.Expected, budgeted(s, packed.Setup.Scenario))
			continue
		}
		setup, err := request.Load(source)
		if err = cmp.Or(err, checkBugs(entry.Bugs)); err != nil {
			return nil, g.neither(entry, err)
		}
		s, setup.Getenv, setup.Logf = setup.Scenario, g.getenv, g.sayOfSetup
		s.Minimums = gate.Raise(s.Minimums, entry.Minimums)
		if entry.Round > 0 {
			night, err := setup.PlaceRounds(g.stop.ctx, entry.Round, builtIn(entry))
			if err != nil {
				return nil, err
			}
			entry.Expected = max(entry.Expected, time.Duration(night.Rounds)*night.From.ExpectedInAll())
		} else {
			if err := setup.Place(g.stop.ctx); err != nil {
				return nil, g.neither(entry, err)
			}
			entry.Expected = max(entry.Expected, budgeted(s, setup.Scenario))
		}
		if err := g.admitJobs(setup); err != nil {
			return nil, err
		}
		if err := g.identify(entry, s, setup); err != nil {
			return nil, err
		}
	}
	if slices.Equal(entry.Drivers, []string{"sim"}) {
		entry.Expected /= simulatedFaster
	}
	return s, nil
}

// admitJobs refuses --jobs above 1 if the profile of a real server allows one cluster at a time.
func (g *gateTask) admitJobs(placed *launch.Setup) error {
	if g.jobs <= 1 || placed.Driver == run.Simulated {
		return nil
	}
	// A search against another server starts that one too.
	for o := new(placed.Options(0)); o != nil; o = o.Second {
		if o.Server == nil {
			continue
		}
		if err := child.Admit(*o.Server, g.jobs); err != nil {
			return err
		}
	}
	return nil
}

// budgeted is how much of a gate's budget a scenario needs.
func budgeted(loaded, placed *scenario.Scenario) time.Duration {
	if loaded.Adapt { // budgets that were written for full without its short search must still do
		return max(loaded.Expected(), placed.Expected())
	}
	return max(loaded.Expected(), placed.ExpectedInAll())
}

// identify notes what a shard's entry tests on one of its drivers, so that the merge can refuse
// shards that have tested different things.
func (g *gateTask) identify(entry *gate.Entry, s *scenario.Scenario, placed *launch.Setup) (err error) {
	if g.shard.Whole() {
		return nil
	}
	var sums launch.Digests
	if placed.Profile == "" {
		sums.Release = placed.Checksum(g.stop.ctx)
	} else if sums, err = placed.Digests(g.stop.ctx); err != nil {
		return err
	}
	const build = "the server's build"
	entry.Tests = map[string]string{
		"the scenario": shard.Sum(s.YAML()), "the profile": sums.Profile, "the settings": sums.Settings,
		build: entry.Tests[build] + sums.Release,
	}
	return nil
}

func builtIn(entry *gate.Entry) bool {
	_, known := scenario.Source(entry.Scenario)
	return known
}

// besideFile finds a scenario's file as the gate file's author wrote it: from where the gate file is.
func (g *gateTask) besideFile(word string) string {
	if _, known := scenario.Source(word); known || filepath.IsAbs(word) {
		return word
	}
	beside := filepath.Join(filepath.Dir(g.plan.File), word)
	if _, err := os.Stat(beside); err == nil {
		return beside
	}
	return word
}

// at says in which line of the gate file the reason for an error stands.
func (g *gateTask) at(entry *gate.Entry, err error) error {
	_, msg, hint := explain(err)
	what := "scenario"
	if entry.Cluster.Given() {
		what = "cluster"
	}
	return usage(fmt.Sprintf("%s:%d: %s %s: %s", g.plan.File, entry.Line, what, entry.Scenario, msg), hint)
}

// makeFolder makes the gate's own folder, points gates/latest at it, and puts the scenarios there.
// What happens to their files meanwhile does not change the gate.
func (g *gateTask) makeFolder(scenarios []*scenario.Scenario) (err error) {
	if g.dir, err = gate.MakeFolder(g.out, g.plan.Name, time.Now()); err != nil {
		return err
	}
	g.markNotBegun = nil
	for i, s := range scenarios {
		if s == nil {
			continue
		}
		name := filepath.Join(g.dir, scenarioFile(i, s))
		if err := os.WriteFile(name, s.YAML(), 0o644); err != nil {
			return harness("writing the gate's scenarios", err, "")
		}
		g.files[&g.plan.Entries[i]] = name
	}
	return nil
}

// scenarioFile names the scenario of the entry with this index.
func scenarioFile(entry int, s *scenario.Scenario) string {
	return fmt.Sprintf("scenario-%d-%s.yaml", entry+1, s.Name)
}

// onThisMachine is `soak gate` without pods, once the entries are checked.
func (g *gateTask) onThisMachine(scenarios []*scenario.Scenario) (int, error) {
	spread := gate.Spread{Width: g.jobs}
	err := g.plan.CheckBudget()
	if g.jobs > 1 {
		err = g.plan.CheckSpreadBudget(spread)
	}
	if err == nil && g.plan.StartsNodes() {
		err = g.watchMachine()
	}
	if err == nil {
		err = g.makeFolder(scenarios)
	}
	if err != nil {
		return 0, err
	}
	spread.Started = time.Now()
	return g.run(spread)
}

func (g *gateTask) run(spread gate.Spread) (int, error) {
	total := g.plan.Expected(spread)
	g.say("gate %s: %s, about %s", g.plan.Name, show.Plural(int64(len(g.plan.Entries)), "scenario"), words.Duration(total.Round(time.Second)))
	var beside error // of the page as it was written last
	r, err := g.plan.RunSpread(gate.Options{
		Do: g.once, Seed: newSeed, Now: time.Now, Stopped: g.stop.reason, Version: version.Get().Version,
		Save: func(r *gate.Result) (err error) { beside, err = gate.Write(g.dir, r); return err },
	}, spread)
	return g.end(r, beside, err)
}

// end tells what came of the gate. beside and err are the troubles of writing it down.
func (g *gateTask) end(r *gate.Result, beside, err error) (int, error) {
	if beside != nil {
		g.note("%v", beside)
	}
	g.renewHistory(afterGate)
	code := g.stop.or(shardExit(g.shard, r.Exit))
	hint := "free some space; the runs' own folders have their verdicts"
	if pods.Refused(err) {
		if code != exitViolated {
			return 0, err
		}
		hint = hinted.Hint(err)
	}
	if err != nil {
		code = stronger(code, g.fail(harness("writing what came of the gate", err, hint)))
	}
	if g.json {
		return code, g.printJSON(map[string]any{"type": "gate", "exit": code, "folder": g.dir, "result": r})
	}
	return code, g.printResult(r)
}

// spec describes the run of a job.
func (g *gateTask) spec(j gate.Job) runspec.Spec {
	s := j.Entry.On(j.Driver)
	switch {
	case s.Cluster.Given():
		s.Scenario = g.files[j.Entry]
	case j.Entry.Round > 0 && builtIn(j.Entry): // its rounds are drawn from more than its text says
		s.Scenario = j.Entry.Scenario
	default:
		s = s.Resolved(g.files[j.Entry])
	}
	if s.Label = g.plan.Label; !s.Cluster.Given() || s.Cluster.Breaks() {
		s.Seed = &j.Seed
	}
	return s
}

// once makes a run, and prints a line before and after it. Several calls may be under way.
func (g *gateTask) once(j gate.Job) gate.Done {
	s := g.spec(j)
	seed := fmt.Sprintf(", seed %d", j.Seed)
	if s.Seed == nil {
		seed = "" // there is nothing to choose
	}
	g.printing.Lock()
	g.say("%s%s%s", j.Words, attemptWords(j), seed)
	g.printing.Unlock()
	progress := g.stderr
	if g.quiet || g.jobs > 1 { // the logs of several runs would mix
		progress = io.Discard
	}
	made := g.childRuns(g.out).Do(g.stop.ctx, s, j.Entry.Expected, progress)
	if made.Ending == child.Lost || made.Report == nil || made.Folder == nil {
		done := gate.Done{Seed: j.Seed, Took: made.Took, Trouble: cmp.Or(refusalWords(made.Refusal), made.Err.Error())}
		if made.Folder != nil {
			done.Trouble += "; its folder is " + made.Folder.Path()
		}
		return done
	}
	done := gate.Read(made.Folder, j.Seed, made.Took)
	if !g.quiet {
		verdict := narrate.Headline(narrate.ByHarm(made.Report))
		if done.Run != nil && !g.isVerbose() {
			sum := narrate.Narrator{Run: done.Run}.Summary(made.Report, 0)
			verdict = sum.Word() + "  " + sum.Headline
		}
		g.printing.Lock()
		g.print("%s\n", g.style().Text(fmt.Sprintf("%s%s: %s", j.Words, seed, verdict)))
		g.printing.Unlock()
	}
	done.Refusal = refusalWords(made.Refusal)
	return done
}

// refusalWords are the reason and the advice; "" for nil.
func refusalWords(refusal error) string {
	if refusal == nil {
		return ""
	}
	_, reason, hint := explain(refusal)
	if _, own, found := strings.Cut(reason, "exit status 2: "); found {
		reason = own
	}
	return strings.TrimSuffix(reason+"; "+hint, "; ")
}

func attemptWords(j gate.Job) string {
	if j.Attempt > 1 {
		return fmt.Sprintf(", attempt %d", j.Attempt)
	}
	return ""
}

// printResult tells a person what came of the gate.
func (g *gateTask) printResult(r *gate.Result) error {
	if g.quiet {
		return g.print("%s\n", show.OneLine(g.style(), r.Short(), ""))
	}
	rows := [][]string{{"SCENARIO", "DRIVER", "REPETITION", "OUTCOME", "WHY"}}
	labelOf := r.Labels()
	for i := range r.Repetitions {
		rep := &r.Repetitions[i]
		outcome := rep.Outcome
		if label := labelOf(rep); label != "" {
			outcome += " (" + label + ")"
		}
		if n := len(rep.Attempts); n > 1 {
			outcome += fmt.Sprintf(", %d attempts", n)
		}
		name := rep.Name()
		if len(rep.Bugs) > 0 {
			name += " with " + strings.Join(rep.Bugs, ", ")
		}
		rows = append(rows, []string{name, rep.Driver, fmt.Sprintf("%d of %d", rep.Number, rep.Of), outcome, show.Cut(rep.Why, 160)})
	}
	g.table(rows)
	for _, k := range r.Known {
		g.printText("%s; %s", k.Words(), r.Sighting(k))
	}
	for line := range strings.Lines(r.Entries()) {
		switch isKey := !strings.HasPrefix(line, " "); {
		case isKey && len(r.Known) > 0: // YAML allows no second key of that name
			g.printText("to accept the failures below, add to known_failures in %s:", cmp.Or(g.knownFile, g.plan.File))
			continue
		case isKey:
			g.printText("to accept the failures below, add to %s:", g.plan.File)
		}
		g.print("%s\n", g.style().Text(strings.TrimSuffix(line, "\n")))
	}
	var links []string
	command := func(label string, words ...string) {
		links = append(links, g.commandLink(label, words...))
	}
	if worst := r.Worst(); worst != "" && r.Exit != exitHolds {
		command("explain:", "explain", worst)
	}
	if r.Exit != exitHolds && r.Missing == "" && localfile.IsRegular(g.plan.File) {
		words := []string{"gate", g.plan.File, "--failed", g.dir}
		if b := g.plan.Baseline; b != nil {
			words = append(words, "--baseline", b.Name, "--threshold", fmt.Sprint(b.Threshold))
		}
		if g.knownFile != "" {
			words = append(words, "--known", g.knownFile)
		}
		if g.out != defaultOut {
			words = append(words, "--out", g.out)
		}
		command("repeat:", words...)
	}
	links = append(links, show.Link(g.style(), "report", filepath.Join(g.dir, gate.PageFile)), show.Link(g.style(), "folder:", g.dir))
	return g.printSummary(r.Short(), links)
}
