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
	"soak/internal/shell"
	"soak/results/again"
	"soak/run"
	"soak/run/launch"
)

// replayFlags are what `soak replay` was asked for.
type replayFlags struct {
	driver string
	seed   uint64
	bugs   []string
	trace  campaign.TraceOptions
	node   int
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
			if fs.Changed("seed") {
				s.Seed, s.Hash = f.seed, 0
			}
			if fs.Changed("bug") {
				s.Bugs, s.Hash = f.bugs, 0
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
	if s.older() {
		e.note("%s", s.words())
	}
	began := time.Now()
	a, lines, err := campaign.Trace(campaign.Job{Seed: s.Seed, Scenario: string(s.plan.YAML()), Bugs: s.Bugs}, f.trace)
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
	switch {
	case f.trace.Until > 0:
		return code, e.print("replayed up to %s %s\n", f.trace.Until, how)
	case s.Hash == 0:
		return code, e.print("simulated %s %s, hash %016x; there is no recorded hash to compare with\n", length, how, a.Hash)
	case s.Hash == a.Hash:
		return code, e.print("the same run, bit for bit: %s %s, hash %016x\n", length, how, a.Hash)
	case s.older() && s.found(a):
		return code, e.print("the same outcome, with all recorded findings: %s %s; but another version's run is not the same bit for bit\n", length, how)
	}
	if s.violated() && len(a.Failures) == 0 && len(s.Bugs) == 0 {
		if a.Outcome != "holds" {
			code = exitInconclusive
		}
		return code, e.print("the violation is gone from this seed: %s %s; %s says what that proves\n", length, how, shell.Command(append(e.program(), "reproduce", s.name)...))
	}
	what := fmt.Sprintf("not the same run: hash %016x, recorded %016x", a.Hash, s.Hash)
	if s.older() {
		return 0, usage(what+"; "+s.words(), s.checkout())
	}
	return 0, harness(what, fmt.Errorf("this version recorded it"), "the scenario or the seed in the file was edited, or the simulator is not deterministic: a second soak replay tells")
}

// replayReal does the schedule again on a real cluster.
func (e *env) replayReal(f *replayFlags, s *source) (int, error) {
	file := s.name
	if s.folder != nil {
		if !s.folder.HasSchedule() {
			return 0, usage(s.name+" has no executed schedule", "the run ended before it had one; run its scenario again")
		}
		file = s.folder.Schedule()
	}
	words := again.Run(e.args[:1], []string{file}, f.driver, s.Seed, s.Bugs)
	if s.run != nil && s.run.Server != nil {
		if err := reproduce.Own(s.folder, s.run); err != nil {
			return 0, err
		}
		r := *s.run
		r.Driver, r.Seed, r.Bugs = f.driver, s.Seed, s.Bugs
		words = again.Words(e.args[:1], &r, s.folder.Path(), false)
	}
	words = append(words, "--out", e.out)
	if e.quiet {
		words = append(words, "-q")
	}
	return Main(words, e.stdout, e.stderr, e.getenv), nil
}
