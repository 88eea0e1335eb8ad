package cli

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/hunt"
	"soak/campaign/pods"
	"soak/cmd/soak/internal/show"
	"soak/cmd/soak/internal/watch"
	"soak/drivers/owner"
	"soak/internal/input/shard"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/exitcode"
	"soak/results"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/ledger"
	"soak/results/listing"
	"soak/results/words"
	"soak/servers"
	"soak/servers/profiles"
)

// huntFlags are what `soak hunt` was asked for.
type huntFlags struct {
	hunt.Request
	options hunt.Options
	known   string
	on      onFlags
}

const (
	usualHunt    = 10 * time.Minute
	shortestHunt = 10 * time.Second
	longestHunt  = 90 * 24 * time.Hour
)

func huntCommand(e *env) *cobra.Command {
	f := &huntFlags{}
	c := e.command("hunt [FLAGS]", "look for bugs in every way: probe, search, faults, and sweeps of extremes and crash points",
		"Divide a time among all that soak can do to a server, on fresh clusters, and give one verdict and one page.\n"+
			"The parts are the probe, the search, the default run, request families, real clients, extreme settings, random scenarios, crash points, old age, "+
			"an upgrade and a long-lived cluster.\n"+
			"The next hunt repeats the open failures, says which are gone, and goes on with what is untried (docs/hunt.md).", 0, 0, func(fs *pflag.FlagSet) (int, error) {
			if !f.on.dryRun {
				e.withdrawHuntOnError(fs)
			}
			if err := f.check(fs); err != nil {
				return 0, err
			}
			if err := e.checkCoverage(f.Request.Request, &f.Driver, f.on.pods()); err != nil {
				return 0, err
			}
			e.quiet = e.quiet || e.json
			return e.hunt(f)
		})
	c.Example = "examples:\n" +
		"  soak hunt --profile ./mine.yaml                       ten minutes on the server that you build\n" +
		"  soak hunt --release 4.4.0 --time 8h                   a night on a release of Kafka\n" +
		"  soak hunt --config prod/server.properties --time 1h   Kafka with your settings\n" +
		"  soak hunt --release 4.4.0 --baseline 4.2.1            has the upgrade made anything worse?\n" +
		"  soak hunt --bug delete-records-inclusive --time 1m    practise on the reference broker\n" +
		"\n" + exitCodes
	fs := c.Flags()
	fs.StringVar(&f.Profile, "profile", "", "the server: "+strings.Join(profiles.Names(), ", ")+", or a profile file (default: the reference broker, as black-box; with --config, kafka)")
	suggest(c, "profile", profiles.Names())
	releaseFlag(fs, &f.Release)
	fs.StringToStringVar(&f.Set, "set", nil, "set a variable of the profile, such as home=/opt/kafka; may be repeated")
	configFlag(fs, &f.Config, "your broker settings, as for soak run; the hunt varies only the others")
	fs.StringVar(&f.Image, "image", "", "container image of the nodes (default: the profile's)")
	fs.StringVar(&f.Driver, "driver", "auto", "where nodes run: docker, process, or auto (docker if it has the image)")
	choice(c, "driver", "driver", []string{"auto", "docker", "process"})
	fs.IntVar(&f.Shape.Nodes, "nodes", 0, "number of brokers, 1 to 9 (default: each run's own)")
	otherReleaseFlag(fs, "upgrade-from", &f.UpgradeFrom, "the release before, as 4.3.1, image=IMAGE or a variable of --set (default: with --release, the minor release before)")
	otherReleaseFlag(fs, "baseline", &f.Baseline, "fail only for what this other build lacks: 4.2.1, image=IMAGE, a variable of --set, or config=[FILE] for other settings")
	bugFlag(c, &f.Bugs, "inject a historical bug into the reference broker (soak bugs lists them)")
	fs.DurationVar(&f.options.Time, "time", usualHunt, "how long the hunt takes")
	fs.IntVar(&f.options.Jobs, "jobs", 0, "number of clusters at a time (default: as many as the machine has room for, if the profile has side_by_side)")
	positive(fs, "time", "jobs", "nodes")
	shardFlag(fs, "seed, trial or crash point")
	fs.StringVar(&f.known, "known", "", "accept the failures that this file lists in known_failures; soak accept writes it")
	fs.StringArrayVar(&f.options.Forget, "forget", nil, "first drop this failure from the memory of earlier hunts; may be repeated")
	fs.StringVar(&e.out, "out", defaultOut, "folder for the history, and for the hunt's own folder hunt-PROFILE")
	e.coverageFlag(fs)
	labelFlag(c, &f.Label)
	e.jsonFlag(c, "print one JSON object at the end")
	e.quietFlag(c, "print the result only")
	f.on.add(c, 1, false)
	return c
}

// check refuses flags that do not go together, and reads the gate file.
func (f *huntFlags) check(fs *pflag.FlagSet) (err error) {
	for _, name := range []string{"profile", "config", "known", "image"} {
		if fs.Changed(name) && fs.Lookup(name).Value.String() == "" {
			return usage("--"+name+" has an empty value", "add it; a variable that is not set gives nothing")
		}
	}
	if length := f.options.Time; length < shortestHunt || length > longestHunt {
		return usage("--time "+length.String()+": want between 10 s and 90 days", "leave it out for ten minutes")
	}
	f.Profile, f.Program = huntedProfile(f.Profile, f.Release, f.Config, f.Image), self()
	if f.options.Shard, err = shardOf(fs, &f.on); err != nil {
		return err
	}
	if f.known != "" {
		if f.options.Known, err = known.Load(f.known, time.Now()); err != nil {
			return err
		}
	}
	if f.on.pods() { // there, an image goes with processes
		return nil
	}
	return f.Check()
}

// huntedProfile is the profile that a hunt with these flags tests; "" is a flag that is not given.
// Without --profile, any of --release, --config and --image means Apache Kafka.
func huntedProfile(profile, release, config, image string) string {
	fallback := profiles.BlackBox
	if config != "" || image != "" {
		fallback = kafkarelease.Profile
	}
	return cmp.Or(impliedProfile(profile, release), fallback)
}

func (e *env) hunt(f *huntFlags) (int, error) {
	e.stoppable("stopping: the clusters are removed, and the next hunt goes on from here (a second signal stops at once)")
	if f.on.dryRun {
		return exitHolds, e.printManifest(pods.NewHunt(e.stop.ctx, f.Request, f.options.Time, e.podOptions(&f.on), e.sayOfSetup))
	}
	profile, run, err := e.prepareHunt(f)
	if err != nil {
		return 0, err
	}
	if !f.on.pods() {
		if err := e.watchMachine(); err != nil {
			return 0, err
		}
	}
	o := f.options
	o.Dir = huntFolder(e.out, profile.Name)
	o.Software, o.Label, o.Program = hunt.Software(profile), f.Label, e.program()
	if o.Coverage, err = e.beginCoverage(profile, o.Dir); err != nil {
		return 0, err
	}
	defer e.endCoverage(o.Coverage)
	server := f.Hidden()
	server.Driver = strings.TrimPrefix(server.Driver, "auto")
	o.ProbeFlags = server.Flags()
	e.say("for %s; the page %s is renewed after each run", words.Duration(o.Time), filepath.Join(o.Dir, results.ReportFile))
	if o.Time < hunt.LeastToHold {
		e.note("this hunt can find bugs, but is too short to hold: that takes --time %s or more", words.Duration(hunt.LeastToHold))
	}
	view := watch.NewHunt(watch.Config{Stderr: e.stderr, Style: show.StyleOf(e.stderr, e.getenv), Quiet: e.quiet}, o.Time)
	e.stop.counting(view.Found)
	o.Observer = view
	result, err := run(o)
	view.Close()
	if result != nil {
		if !results.DiskFull(err) { // else the page may still be that of the hunt before
			e.markNotBegun = nil
		}
		// Without this file, only a refused hunt whose profile cannot be read misses its folder.
		_ = os.WriteFile(filepath.Join(o.Dir, originFile), []byte(originText(f.Profile, o.Dir)), 0o644)
	}
	if result == nil || err != nil && len(result.Failures) == 0 {
		return 0, err
	}
	code := e.stop.or(shardExit(o.Shard, e.concludeHunt(result, o.Dir, f.known)))
	if err != nil {
		e.withdrawVerdict(err)
		failed, _, _ := explain(err)
		code = stronger(code, e.fail(exitcode.Wrap(failed, "the hunt stopped early", err, "")))
	}
	return code, nil
}

// prepareHunt checks the server, and returns how the hunt runs: here, or in pods.
func (e *env) prepareHunt(f *huntFlags) (servers.Profile, func(hunt.Options) (*huntreport.Result, error), error) {
	ctx := e.stop.ctx
	if !f.on.pods() {
		server, err := hunt.Prepare(ctx, f.Request, e.sayOfSetup)
		if err != nil {
			return servers.Profile{}, nil, err
		}
		if !server.Profile().SideBySide && f.options.Jobs == 0 {
			e.say("one run at a time; if two clusters share no port, file or store, add side_by_side: true to the profile")
		}
		return server.Profile(), func(o hunt.Options) (*huntreport.Result, error) {
			return hunt.Run(ctx, server, e.childRuns(o.Dir), o)
		}, nil
	}
	on := e.podOptions(&f.on)
	on.Progress = nil // the live view has a line for each pod
	work, err := pods.NewHunt(ctx, f.Request, f.options.Time, on, e.sayOfSetup)
	if err != nil {
		return servers.Profile{}, nil, err
	}
	return work.Profile, func(o hunt.Options) (*huntreport.Result, error) {
		session, err := e.openJobs(work.Open)
		if err != nil {
			return nil, err
		}
		defer e.closeJobs(session)
		return work.Run(ctx, session, o)
	}, nil
}

// concludeHunt prints a result, adds it to the history, and returns its exit code.
func (e *env) concludeHunt(r *huntreport.Result, dir, knownFile string) int {
	if r.Shard == "" { // the merge adds the whole
		line := r.HistoryLine(filepath.Base(dir))
		if _, err := ledger.Renew(e.out, ledger.Options{Patience: afterGate, UnderWay: owner.Alive, Hunt: line}); err != nil {
			e.note("%v", err)
		}
	}
	if e.json {
		_ = e.printJSON(r) // the command ends with that error
		return r.Verdict.ExitCode()
	}
	lines := show.Hunt(e.style(), r, filepath.Join(dir, results.ReportFile))
	if e.quiet {
		lines = []string{show.OneLine(e.style(), r.Short(), dir)}
	} else if r.Verdict == listing.Violated && r.Shard == "" {
		lines = append(lines, e.acceptHint(dir, knownFile))
	}
	_ = e.print("%s\n", strings.Join(lines, "\n"))
	return r.Verdict.ExitCode()
}

func (e *env) mergeHunt(set *shard.Set) (int, error) {
	merged, dir, err := hunt.Merge(set, e.out, e.program())
	if err != nil {
		return 0, err
	}
	e.markNotBegun = nil
	defer e.mergeCoverage(set, dir)
	return e.stop.or(e.concludeHunt(merged, dir, "")), nil
}
