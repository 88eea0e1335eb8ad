package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/campaign/clusters"
	"soak/campaign/pods"
	"soak/cmd/soak/internal/metrics"
	"soak/history"
	"soak/internal/text/exitcode"
	"soak/internal/version"
	"soak/run/launch"
	"soak/servers"
	"soak/servers/profiles"
)

// profileFlags are the flags that make a campaign one of real clusters.
type profileFlags struct {
	launch.Request
	repeat   int
	sweep    sweepFlags
	extremes extremesFlags
	names    []string // of all these flags
}

// defaultRealSeeds take about an hour on Kafka, one at a time.
const defaultRealSeeds = 20

func (f *profileFlags) add(c *cobra.Command) {
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SortFlags = false
	fs.StringVar(&f.Profile, "profile", "", "run real clusters of this server instead of the simulator: "+strings.Join(profiles.Names(), ", ")+", or a profile file; the other flags of this group need it")
	releaseFlag(fs, &f.Release)
	fs.IntVar(&f.repeat, "repeat", 2, "extra runs of a seed with a new failure, to see how often it fails")
	fs.StringToStringVar(&f.Set, "set", nil, "set a variable of the profile, such as home=/opt/kafka; may be repeated")
	fs.StringVar(&f.Image, "image", "", "container image of the nodes (default: the profile's)")
	configFlag(fs, &f.Config, "your broker settings, as for soak run; seeds randomise only the other settings")
	fs.StringVar(&f.Driver, "driver", "auto", "where nodes run: docker, process, or auto (docker if it has the image)")
	fs.StringVar((*string)(&f.Shape.Client), "client", "", "library of non-idempotent producers: kafka-go or franz-go (default: the scenario's, or random)")
	fs.StringVar(&f.Shape.ClientProtocol, "client-protocol", "", "limit clients to the request versions of this Kafka release, such as 3.9")
	fs.IntVar(&f.Shape.Nodes, "nodes", 0, "number of brokers, 1 to 9 (default: the scenario's, or random)")
	fs.DurationVar(&f.Shape.Duration, "duration", 0, "length of a named scenario's load, or of the faults in a random scenario (default: the scenario's, or 80s)")
	fs.DurationVar(&f.Shape.SessionTimeout, "session-timeout", 0, "broker session timeout (default: the scenario's, or 3s)")
	toFlag(fs, &f.To, "with the scenario upgrade: the new release, as for soak run")
	fs.BoolVar(&f.Back, "back", false, "with --to: downgrade to the first release afterwards")
	fs.BoolVar(&f.Finalize, "finalize", false, finalizeHelp)
	f.sweep.add(fs)
	f.extremes.add(fs)
	fs.VisitAll(func(flag *pflag.Flag) { f.names = append(f.names, flag.Name) })
	c.Flags().AddFlagSet(fs)
	positive(c.Flags(), "nodes", "duration", "session-timeout")
	suggest(c, "profile", profiles.Names())
	choice(c, "driver", "driver", append([]string{"auto"}, drivers...))
	choice(c, "client", "client", history.LibraryNames())
}

// check refuses flags that do not go together. named is the scenario, if there is one.
func (f *profileFlags) check(fs *pflag.FlagSet, named string, pods bool) error {
	if f.Profile = impliedProfile(f.Profile, f.Release); f.Profile == "" {
		for _, name := range f.names {
			if fs.Changed(name) && (name != "driver" || f.Driver != "sim") {
				return usage("--"+name+" needs a profile: without one, a campaign is simulated", "soak campaign --profile kafka, or leave it out")
			}
		}
		return nil
	}
	if err := f.extremes.check(fs, named, f.Driver); err != nil {
		return err
	}
	if err := f.sweep.check(fs, f.Driver); err != nil {
		return err
	}
	switch {
	case f.repeat < 0:
		return usage("--repeat: want 0 or more", "--repeat 0 repeats nothing")
	case fs.Changed("config") && f.Config == "":
		return usage("--config names no file", "soak campaign --profile kafka --config server.properties")
	case f.Back && len(f.To) == 0:
		return usage("--back belongs to --to", "name the release to come back from: --to home=DIR")
	case len(f.To) > 0 && named == "":
		return usage("--to: seeds draw no upgrades", "soak campaign upgrade --release 4.3.1 --to 4.4.0")
	case named == "" && f.Shape.Duration > longestDrawn:
		return usage("--duration: a seed draws faults for "+longestDrawn.String()+" at most", "--time says how long the whole campaign may take")
	}
	if pods { // there, an image goes with processes
		return nil
	}
	return f.Check()
}

// longestDrawn keeps --duration from being taken for --time.
const longestDrawn = 30 * time.Minute

// realCampaign is a campaign on a profile that has been checked, for this machine or for pods.
type realCampaign struct {
	profile, software, scenario string
	server                      servers.Profile // of a campaign on this machine
	run                         func(progress func(*clusters.Tally, *clusters.Result)) (*clusters.Ending, error)
	again                       func(*campaign.Row) []string
}

func (e *env) campaignHere(r clusters.Request, o clusters.Options) (*realCampaign, error) {
	c, err := clusters.Prepare(e.stop.ctx, r)
	if err != nil {
		return nil, err
	}
	return &realCampaign{
		profile: c.Profile().Name, software: c.Software(), scenario: c.ScenarioName(), server: c.Profile(),
		run: func(progress func(*clusters.Tally, *clusters.Result)) (*clusters.Ending, error) {
			o.Progress = progress
			return c.Run(e.stop.ctx, e.childRuns(e.out), o)
		},
		again: func(g *campaign.Row) []string { return c.Reproduce(e.program(), e.out, g) },
	}, nil
}

// profileCampaign is `soak campaign --profile`.
func (e *env) profileCampaign(f *campaignFlags, ownFolder bool) (int, error) {
	e.stoppable("stopping: the current clusters are removed; the same command continues (a second signal stops at once)")
	isSweep := f.real.sweep.on || f.real.extremes.on
	if f.Seeds == 0 && f.Time == 0 && !isSweep {
		f.Seeds = defaultRealSeeds
	}
	r := clusters.Request{Request: f.real.Request, Scenario: f.named, CrashPoints: f.real.sweep.asked(), Getenv: e.getenv, Say: e.say, Note: e.note}
	o := clusters.Options{From: f.From, Seeds: f.Seeds, Time: f.Time, Repeat: f.real.repeat, Jobs: f.Workers, Shard: f.Shard, Known: f.Known}
	r.Extremes = f.real.extremes.asked()
	if r.Extremes != nil { // a trial repeats its findings itself
		o.Repeat = 0
	}
	var c *realCampaign
	var err error
	switch {
	case f.on.dryRun:
		return exitHolds, e.printManifest(pods.NewServerCampaign(e.stop.ctx, r, o, e.podOptions(&f.on)))
	case f.on.pods():
		c, err = e.serverCampaignInPods(r, o, &f.on)
	default:
		c, err = e.campaignHere(r, o)
	}
	if e.stop.asked() { // then err only says that questions were cut off
		return e.stop.code(), nil
	}
	if err != nil {
		return 0, err
	}
	if !f.on.pods() {
		if err := e.watchMachine(); err != nil {
			return 0, err
		}
	}
	if e.out = f.Dir; !ownFolder {
		e.out += "-" + filepath.Base(c.profile)
		if f.real.sweep.on {
			e.out += "-crash-points"
		}
		if f.real.extremes.on {
			e.out += "-extremes"
		}
	}
	counters, err := e.beginCoverage(c.server, e.out)
	if err != nil {
		return 0, err
	}
	defer e.endCoverage(counters)
	told := &metrics.Campaign{Profile: c.profile, Scenario: c.scenario, From: f.From, Wanted: f.Shard.Count(f.Seeds), Version: version.Get().Version}
	if err := e.serve(told, f.metrics); err != nil {
		return 0, err
	}
	defer told.Close()
	defer within(e.getenv, judgingMemory)() // it judges runs that were killed
	began := time.Now()
	end, err := c.run(func(t *clusters.Tally, last *clusters.Result) {
		failed := t.Failed
		e.stop.counting(func() int { return failed })
		told.RealProgress(t)
		e.profileProgress(t, last, f.Shard.Count(f.Seeds), time.Since(began))
	})
	if end == nil && e.stop.asked() {
		return e.stop.code(), nil
	}
	if end == nil || err != nil && end.AllRuns() == 0 {
		return 0, err
	}
	summary := profileSummary{Ending: end, software: c.software, again: c.again}
	summary.campaignSummary = campaignSummary{env: e, shard: f.Shard, took: time.Since(began), early: e.stop.asked() || err != nil}
	if end.Missing > 0 {
		summary.lacking = fmt.Sprintf("Soak has no result for %s; the first is %s; the same command continues", count(end.Missing, "seed"), end.MissingWhy)
	}
	code := summary.conclude()
	if err != nil {
		failed, _, _ := explain(err)
		code = stronger(code, e.fail(exitcode.Wrap(failed, "the campaign stopped early", err, resumeHint(e.out, err))))
	}
	return code, nil
}
