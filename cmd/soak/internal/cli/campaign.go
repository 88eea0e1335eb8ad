package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/campaign/pods"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/metrics"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/text/shell"
	"soak/internal/version"
	"soak/results/again"
	"soak/results/listing"
	"soak/results/narrate"
	"soak/results/words"
	"soak/run"
	"soak/run/launch"
)

// campaignFlags are what `soak campaign` was asked for.
type campaignFlags struct {
	campaign.Options
	plan    *scenario.Scenario // nil: what each seed draws
	named   string             // the plan, as it was asked for
	metrics string             // where the Prometheus endpoint listens, "" for none
	real    profileFlags
	on      onFlags
	missing pods.Missing // of the work of pods
	lacking string       // of merged shards
}

const defaultCampaignOut = defaultOut + "/campaign"

func campaignCommand(e *env) *cobra.Command {
	f := &campaignFlags{}
	c := e.command("campaign [SCENARIO|FILE] [FLAGS]", "run a range of seeds, simulated or on a real server, and group the failures",
		"Simulate a range of seeds, judge each run, and group failures by the first guarantee broken.\n"+
			"With --profile, each seed is a run on a fresh cluster of that server, and a new failure is repeated.\n"+
			"Without a scenario, each seed makes a random one. After Ctrl-C the same command continues where it stopped.", 0, 1, func(fs *pflag.FlagSet) (int, error) {
			f.named, f.real.Bugs, e.quiet = fs.Arg(0), f.Bugs, e.quiet || e.json
			part, err := shardOf(fs, &f.on)
			if err := cmp.Or(err, f.real.check(fs, f.named, f.on.pods())); err != nil {
				return 0, err
			}
			if err := e.checkCoverage(f.real.Request, &f.real.Driver, f.on.pods()); err != nil {
				return 0, err
			}
			if f.Known, err = e.campaignKnown(fs); err != nil {
				return 0, err
			}
			f.Shard, f.Whole = part, f.Known.File != nil
			if f.real.Profile != "" {
				if !fs.Changed("jobs") {
					f.Workers = 0
				}
				return e.profileCampaign(f, fs.Changed("out"))
			}
			f.Kinds = campaign.Kinds()
			if fs.NArg() == 1 {
				if f.plan, err = load(f.named, scenario.Flags{}); err != nil {
					return 0, err
				}
				if f.plan, err = f.plan.WithoutSearch("among simulated seeds"); err != nil {
					return 0, err
				}
				if err := launch.Carries(run.Simulated, f.plan); err != nil {
					return 0, err
				}
				f.Scenario, f.Kinds = string(f.plan.YAML()), f.plan.FaultKinds()
			}
			if f.Seeds == 0 && f.Time == 0 {
				f.Seeds = 1000
			}
			return e.campaign(f)
		})
	c.Example = "examples:\n" +
		"  soak campaign --seeds 1000                                     the reference broker, in virtual time\n" +
		"  soak campaign --release 4.4.0 --time 1h                        Apache Kafka, about 20 seeds\n" +
		"  soak campaign --on kubernetes --runner-image IMAGE             simulate in pods on Kubernetes"
	argument(c, scenario.All())
	fs := c.Flags()
	fs.Uint64Var(&f.Seeds, "seeds", 0, "number of seeds (default 1000; with --profile, 20; with --time, as many as there is time for)")
	fs.Uint64Var(&f.From, "from", 1, "the first seed")
	fs.DurationVar(&f.Time, "time", 0, "stop after this long; with --profile, begin no run that would end later")
	shardFlag(fs, "seed or crash point")
	jobsFlag(fs, &f.Workers)
	fs.Lookup("jobs").Usage += "; with --profile, of clusters, by default as many as the machine has room for"
	positive(fs, "seeds", "time")
	bugFlag(c, &f.Bugs, "inject a historical bug into the reference broker (soak bugs lists them)")
	fs.StringVar(&f.Dir, "out", defaultCampaignOut, "folder of the campaign: its journal, and the runs that it keeps; with --profile, the default ends in -NAME")
	fs.String("known", "", "accept the failures and gaps that this file lists in known_failures; soak accept writes it")
	metricsFlag(fs, &f.metrics, "campaign")
	e.jsonFlag(c, "print one JSON object at the end")
	e.quietFlag(c, "print the result only")
	e.verboseFlag(c)
	f.on.add(c, 1, true)
	f.real.add(c)
	e.coverageFlag(fs)
	return c
}

func (e *env) campaign(f *campaignFlags) (int, error) {
	info := version.Get()
	f.Version, f.Commit, f.Build = info.Version, info.Commit, runspec.OwnBuild()
	if f.on.dryRun {
		return exitHolds, e.printManifest(pods.NewCampaign(f.Options, f.on.perPod, e.podOptions(&f.on)))
	}
	pool := e.newPool(f.Workers)
	simulate, stopping := func() (*campaign.Tally, error) { return campaign.Run(f.Options) }, "stopping after the runs under way"
	if f.on.pods() {
		simulate, stopping = func() (*campaign.Tally, error) { return e.campaignInPods(f) }, "stopping: what the pods have done is collected"
	}
	e.stoppable(stopping + "; the same command continues (a second signal stops at once)")
	told := &metrics.Campaign{Bugs: strings.Join(f.Bugs, ","), From: f.From, Wanted: f.Shard.Count(f.Seeds), Version: info.Version, Memory: pool.Memory}
	if f.plan != nil {
		told.Scenario = f.plan.Name
	}
	if err := e.serve(told, f.metrics); err != nil {
		return 0, err
	}
	defer told.Close()
	f.Doer, f.Stop, f.Now = pool, e.stop.ctx.Done(), time.Now
	due := seldom()
	f.Progress = func(t *campaign.Tally, done, resumed uint64, took time.Duration) {
		told.Progress(t, done, took)
		if done == 1 && resumed > 0 {
			e.say("note: %d seeds were done already", resumed)
		}
		if !due(took) {
			return
		}
		of := ""
		if f.Seeds > 0 {
			of = fmt.Sprintf(" of %d", f.Shard.Count(f.Seeds))
		}
		e.say("%s  %d%s seeds, %.1f/s, %s simulated, %s",
			took.Round(time.Second), t.Seeds, of, float64(done)/took.Seconds(), words.Duration(t.Virtual), findings(&t.SeedTally))
	}
	began := time.Now()
	t, err := simulate()
	took := time.Since(began)
	if t == nil && e.stop.asked() { // then err only says that questions were cut off
		return e.stop.code(), nil
	}
	if t == nil {
		return 0, err
	}
	e.stop.counting(func() int { return t.Failed })
	if err = errors.Join(err, pool.Close()); err != nil {
		err = harness("the campaign stopped early", err, resumeHint(f.Dir, err))
	}
	code := e.concludeCampaign(e.stop.ctx, f, t, took)
	if err != nil {
		code = stronger(code, e.fail(err))
	}
	return code, nil
}

// concludeCampaign gives the failures their run folders until ctx ends, prints the summary, and
// returns the exit code.
func (e *env) concludeCampaign(ctx context.Context, f *campaignFlags, t *campaign.Tally, took time.Duration) int {
	kept := campaign.Keep(ctx, f.Options, t, e.childRuns(f.Dir))
	gaps := slices.Concat(t.TooFewJudged(), gapsOf(f.lacking), gapsOf(f.missing.Why))
	s := campaignSummary{
		env: e, seeds: &t.SeedTally, verdict: t.Decide(gaps), dir: f.Dir, shard: f.Shard, lacking: f.lacking, took: took, early: e.stop.asked(),
	}
	if slices.ContainsFunc(kept, func(k campaign.Kept) bool { return k.Differs != "" }) {
		s.verdict = listing.Violated
	}
	e.campaignEnd(s, f, t, kept)
	return s.exitCode()
}

// progressEvery is how often a line of progress is printed.
const progressEvery = 5 * time.Second

// seldom gives a function that says, after so much time, whether another line of progress is due.
func seldom() (due func(took time.Duration) bool) {
	last := time.Duration(0)
	return func(took time.Duration) bool {
		if took-last < progressEvery {
			return false
		}
		last = took
		return true
	}
}

// campaignEnd prints what came of it.
func (e *env) campaignEnd(s campaignSummary, f *campaignFlags, t *campaign.Tally, kept []campaign.Kept) {
	if e.json {
		e.printJSON(simulatedObject(s, f.missing, t, kept))
		return
	}
	var differing []failure.Finding
	for _, k := range kept {
		if k.Differs != "" {
			differing = append(differing, failure.Finding{Sentence: fmt.Sprintf("Seed %d did not repeat: %s", k.Seed, k.Differs)})
		}
	}
	sum := s.summary(differing, nil)
	if m := f.missing; m.Seeds > 0 {
		const text = "Soak has no result for %s, first for seed %d: %s. The same command continues."
		sum.Add(narrate.Caveat, "gap", fmt.Sprintf(text, show.Plural(int64(m.Seeds), "seed"), m.First, m.Why))
	}
	sum.Add(narrate.Main, "tested", fmt.Sprintf("In %s, Soak simulated %s of the reference broker, with %s.",
		words.Duration(s.took), words.Duration(t.Virtual), count(t.Faults, "fault")))
	var worstRun string
	if len(kept) > 0 {
		worstRun = kept[0].Folder
	}
	s.end(sum, worstRun, func() { e.campaignDetails(s, f, t, kept) })
}

// campaignDetails prints each failure with its commands, and with --verbose what the seeds covered.
func (e *env) campaignDetails(s campaignSummary, f *campaignFlags, t *campaign.Tally, kept []campaign.Kept) {
	if e.isVerbose() {
		e.printLine("%s simulated twice, to see that a seed repeats", count(t.Rechecked, "seed"))
		if s := t.Snapshots; len(s) > 0 {
			e.print("raft snapshots: %d taken, %d restored at a start, %d sent and installed\n",
				s[history.SnapshotTaken], s[history.SnapshotRestored], s[history.SnapshotInstalled])
		}
		e.coverageTable(t) // it fills a window, and would push the failures out of sight
	}
	if len(t.Inconclusive) > 0 && e.isVerbose() {
		e.print("\nruns that a checker could not judge: %s\n", byChecker(t.Inconclusive))
	}
	for _, k := range kept {
		e.campaignFailure(s, f, k)
	}
	if slices.ContainsFunc(kept, func(k campaign.Kept) bool { return k.Folder != "" }) { // soak accept reads them
		s.printAcceptHint()
	}
}

func (e *env) campaignFailure(s campaignSummary, f *campaignFlags, k campaign.Kept) {
	example := fmt.Sprintf("shortest: seed %d, %s", k.Seed, count(k.Faults, "fault"))
	if k.At > 0 {
		example += fmt.Sprintf(", %s after the start", words.Duration(time.Duration(k.At)))
	}
	s.printRow(k.Row, "", example)
	line := shell.Command(again.Run(e.program(), []string{campaign.SeedFile(f.Dir, k.Seed)}, run.Simulated, k.Seed, f.Bugs)...)
	switch {
	case k.Err != nil:
		e.print("  not recorded: %s\n", run.OneLine(k.Err))
	case k.Differs != "":
		e.print("  nondeterminism: %s\n  reproduce: %s\n", k.Differs, line)
	case k.Folder != "":
		e.print("  reproduce: %s\n  shrink: %s\n", cmp.Or(e.reproducing(k.Folder, k.ID), line), shell.Command(append(e.program(), "shrink", k.Folder)...))
	default:
		words := append(e.program(), "campaign")
		if f.named != "" {
			words = append(words, f.named)
		}
		words = append(words, "--from", fmt.Sprint(k.Seed), "--seeds", "1")
		for _, b := range f.Bugs {
			words = append(words, "--bug", b)
		}
		e.print("  reproduce: %s --out DIR\n", shell.Command(words...))
	}
}

// coverageTable shows which faults found the brokers in which state.
func (e *env) coverageTable(t *campaign.Tally) {
	if len(t.Kinds) == 0 {
		return
	}
	e.print("\nfaults by the state of the cluster in which they struck\n")
	rows := [][]string{append([]string{""}, campaign.States()...)}
	for _, k := range t.Kinds {
		row := []string{k}
		for _, s := range campaign.States() {
			row = append(row, countOrDash(t.Met[k+"/"+s]))
		}
		rows = append(rows, row)
	}
	if !show.Fits(e.style(), rows) {
		rows = append(hyphenated(rows[0]), rows[1:]...)
	}
	e.table(rows)
	if n := len(t.Holes()); n > 0 {
		e.print("%d of %d are coverage holes: no run has met them\n", n, len(t.Kinds)*len(campaign.States()))
	}
	e.transitionTable(t)
}

// transitionTable shows which aimed faults have met which transition.
func (e *env) transitionTable(t *campaign.Tally) {
	kinds, struck := t.Transitions()
	if len(kinds) == 0 {
		return
	}
	e.print("\naimed faults by the transition that they met\n")
	rows := [][]string{append([]string{""}, kinds...)}
	for _, s := range struck {
		row := []string{string(s.Transition)}
		for _, n := range s.Faults {
			row = append(row, countOrDash(n))
		}
		rows = append(rows, row)
	}
	e.table(rows)
}

// hyphenated breaks the coverage table's head into two rows, so that it fits 80 columns.
func hyphenated(head []string) [][]string {
	starts := []string{"elec", "isr-", "trun", "start", "snap", "other-"}
	upper, lower := make([]string, len(head)), slices.Clone(head)
	for i, name := range head {
		for _, start := range starts {
			if rest, found := strings.CutPrefix(name, start); found {
				upper[i], lower[i] = strings.TrimSuffix(start, "-")+"-", rest
			}
		}
	}
	return [][]string{upper, lower}
}

// simulatedObject is the --json output of a simulated campaign. kept has one run for each failure,
// and missing has the seeds whose pods gave no result.
func simulatedObject(s campaignSummary, missing pods.Missing, t *campaign.Tally, kept []campaign.Kept) map[string]any {
	failures := []map[string]any{}
	for _, k := range kept {
		row := rowObject(k.Row, k.Folder)
		row["nondeterminism"] = k.Differs
		failures = append(failures, row)
	}
	object := s.commonObject(failures)
	maps.Copy(object, map[string]any{
		"simulated_seconds": t.Virtual.Seconds(), "met": t.Met, "holes": t.Holes(), "snapshots": t.Snapshots, "inconclusive": t.Inconclusive,
	})
	setIfAny(object, "missing", missing.Seeds)
	setIfAny(object, "missing_why", missing.Why)
	return object
}
