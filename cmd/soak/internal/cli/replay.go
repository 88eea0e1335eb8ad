package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/campaign/reproduce"
	"soak/internal/input/runspec"
	"soak/internal/text/hinted"
	"soak/internal/text/shell"
	"soak/results"
	"soak/run"
	"soak/run/launch"
)

// replayFlags are what `soak replay` was asked for.
type replayFlags struct {
	driver  string
	seed    uint64
	bugs    []string
	trace   campaign.TraceOptions
	node    int
	altered bool // --seed or --bug asks for another run than the recorded one
}

func replayCommand(e *env) *cobra.Command {
	f := &replayFlags{}
	c := e.command("replay RUN|FILE [FLAGS]", "simulate a run again, bit for bit, and print its events",
		"Simulate a run again, bit for bit, and print its events. A FILE is a scenario: a run's schedule.yaml or shrunk.yaml, or your own.\n"+
			"With --driver process or docker its schedule runs again on a real cluster, as closely as real time allows.", 1, 1, func(fs *pflag.FlagSet) (int, error) {
			s, err := openSource(e.out, fs.Arg(0))
			if err != nil {
				return 0, err
			}
			if s.run != nil && s.run.OnlySearches() || s.plan != nil && s.plan.OnlySearches() {
				return 0, usage(s.name+" only searches, and has no schedule to replay", "soak reproduce RUN sends a finding's steps again; soak run FILE sends those of a file")
			}
			if s.run != nil && s.run.Search != nil || s.plan != nil && s.plan.Search.On() {
				e.note("a replay leaves out the search; soak reproduce sends a finding's steps again")
			}
			if fs.Changed("seed") {
				s.Seed, f.altered = f.seed, true
			}
			if fs.Changed("bug") {
				s.Bugs, f.altered = f.bugs, true
			}
			if f.driver != run.Simulated {
				return e.replayReal(f, s)
			}
			return e.replay(f, s)
		})
	fs := c.Flags()
	fs.DurationVar(&f.trace.Until, "until", 0, "stop at this time, counted from the start of the run")
	fs.StringSliceVar(&f.trace.Kinds, "trace", campaign.DefaultTraces(), "what to print: "+strings.Join(campaign.Traces(), ", ")+", all")
	choice(c, "trace", "kind", append(campaign.Traces(), "all"))
	fs.IntVar(&f.node, "node", 0, "print only what concerns this node (default: all)")
	positive(fs, "until", "node")
	fs.StringVar(&f.driver, "driver", run.Simulated, "where nodes run: sim, process or docker")
	choice(c, "driver", "driver", drivers)
	fs.Uint64Var(&f.seed, "seed", 0, "random seed (default: the recorded one, or 1)")
	bugFlag(c, &f.bugs, "inject this bug (default: the recorded ones)")
	fs.BoolVar(&e.yes, "yes", false, "with a real cluster: agree to start the commands of a run from elsewhere")
	e.ofRuns(c)
	e.quietFlag(c, "print no events")
	return c
}

// replay simulates and prints. A run that comes out otherwise than it was recorded is no replay.
func (e *env) replay(f *replayFlags, s *source) (int, error) {
	if slices.Contains(f.trace.Kinds, "all") {
		f.trace.Kinds = campaign.Traces()
	}
	if err := e.simulable(s); err != nil {
		return 0, err
	}
	if s.run != nil && s.run.Driver != run.Simulated {
		hint := "soak replay " + s.name + " --driver " + s.run.Driver + " runs its schedule again"
		if s.folder.HasSchedule() {
			hint += "; soak replay " + s.folder.Schedule() + " simulates it"
		}
		return 0, usage(fmt.Sprintf("%s ran on %s: only simulated runs can be replayed bit for bit", s.name, s.run.Driver), hint)
	}
	if f.node > s.plan.Nodes {
		return 0, usage(fmt.Sprintf("--node %d: the run has %d nodes", f.node, s.plan.Nodes), fmt.Sprintf("nodes are 1 to %d", s.plan.Nodes))
	}
	f.trace.Node = int32(f.node)
	if err := launch.Carries(run.Simulated, s.plan); err != nil {
		return 0, s.other(err)
	}
	if s.otherBuild() {
		e.note("%s", s.words())
	}
	began := time.Now()
	job := campaign.Job{Seed: s.Seed, Scenario: string(s.plan.YAML()), Bugs: s.Bugs}
	a, lines, err := campaign.Trace(job, f.trace)
	if err != nil {
		return 0, usage(err.Error(), "the file was edited; soak run says what is wrong with a scenario")
	}
	if !e.quiet {
		st := e.style()
		for _, l := range lines {
			e.print("%s\n", st.Text(l.String()))
		}
	}
	code := exitHolds
	if len(a.Failures) > 0 {
		code = exitViolated
	}
	how := fmt.Sprintf("(seed %d, in %s)", s.Seed, time.Since(began).Round(time.Millisecond))
	length := a.Virtual.Round(time.Millisecond)
	mayDiffer := !f.altered && s.otherBuild() && s.isRecorded()
	if mayDiffer && f.trace.Until > 0 {
		a = campaign.Simulate(job) // only the whole run has a hash to compare
	}
	if mayDiffer && s.Hash != a.Hash {
		length = a.Virtual.Round(time.Millisecond)
		switch {
		case s.folder == nil && len(a.Failures) > 0: // a file records no failures to compare with
			return exitViolated, e.print("another run than the recorded one, with a violation: %s %s\n", length, how)
		case s.folder != nil && s.failsAlike(a):
			return exitViolated, e.print("the same outcome, with all recorded findings: %s %s; but another build's run is not the same bit for bit\n", length, how)
		}
		return 0, e.notRepeated(s, a)
	}
	switch {
	case f.trace.Until > 0:
		return code, e.print("replayed up to %s %s\n", f.trace.Until, how)
	case f.altered || s.Hash == 0:
		return code, e.print("simulated %s %s, hash %016x; there is no recorded hash to compare with\n", length, how, a.Hash)
	case s.Hash == a.Hash:
		return code, e.print("the same run, bit for bit: %s %s, hash %016x\n", length, how, a.Hash)
	}
	what := fmt.Sprintf("not the same run: hash %016x, recorded %016x", a.Hash, s.Hash)
	return 0, harness(what, fmt.Errorf("this build recorded it"), "the scenario or the seed in the file was edited, or the simulator is not deterministic: a second soak replay tells")
}

// notRepeated says that this build cannot repeat a run of another one, and what to do instead.
func (e *env) notRepeated(s *source, a *campaign.Answer) error {
	what := fmt.Sprintf("not the same run: hash %016x, recorded %016x; %s", a.Hash, s.Hash, s.words())
	why := "A seed gives the same run only in one build, so this is no finding, and shows no fix"
	instead := "with --seed, this build simulates it as a new run"
	if s.folder != nil && s.hasFailed() {
		instead = shell.Command(append(e.program(), "reproduce", s.name)...) + " looks for its failure with this build"
	}
	return usage(what+". "+why, s.checkout()+"; "+instead)
}

// replayReal does the schedule again on a real cluster.
func (e *env) replayReal(f *replayFlags, s *source) (int, error) {
	spec := runspec.Spec{Scenario: s.name, Driver: f.driver, Bugs: s.Bugs}
	if s.folder != nil {
		var err error
		if spec, err = e.replayed(f, s.folder); err != nil {
			return 0, err
		}
	}
	spec.Seed = &s.Seed
	return e.runSpec(spec)
}

// replayed describes a stored run once more, and gets consent for its commands.
func (e *env) replayed(f *replayFlags, folder *results.Folder) (none runspec.Spec, err error) {
	if !folder.HasSchedule() {
		return none, usage(folder.Path()+" has no executed schedule", "the run ended before it had one; run its scenario again")
	}
	c, err := reproduce.Replay(folder, reproduce.Changes{Driver: f.driver, Bugs: f.bugs})
	if err == nil {
		e.stoppable("")
		err = c.Ask(e.stop.ctx)
	}
	if hint := hinted.Hint(err); strings.HasPrefix(hint, "--") { // flags that replay lacks
		return none, usage(err.Error(), "soak reproduce takes "+hint)
	}
	if err != nil {
		return none, err
	}
	return c.Spec()
}
