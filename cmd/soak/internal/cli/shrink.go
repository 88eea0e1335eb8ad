package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/exitcode"
	"soak/internal/shell"
	"soak/run"
	"soak/run/launch"
)

func shrinkCommand(e *env) *cobra.Command {
	o, wanted := campaign.ShrinkOptions{}, ""
	c := e.command("shrink RUN [FLAGS]", "find the smallest schedule that fails in the same way",
		"Simulate a stored run again and again to find the smallest schedule that fails in the same way. It is written into the run folder as a scenario for "+
			"every driver ("+campaign.ShrunkFile+"), as a story ("+campaign.StoryFile+") and as a Go test ("+campaign.TestFile+").", 1, 1, func(fs *pflag.FlagSet) (int, error) {
			s, err := openSource(e.out, fs.Arg(0))
			if err != nil {
				return 0, err
			}
			if s.folder == nil {
				return 0, usage(s.name+" is a file, not a run", "soak run "+s.name+" --driver sim makes a run of it; shrink that")
			}
			if err := e.simulable(s); err != nil {
				return 0, err
			}
			if o.Class, err = classOf(s, wanted); err != nil {
				return 0, err
			}
			return exitHolds, e.shrink(o, s)
		})
	fs := c.Flags()
	fs.DurationVar(&o.Time, "time", time.Minute, "stop after this long, with the smallest schedule so far")
	positive(fs, "time")
	fs.StringVar(&wanted, "class", "", "the violation that must remain (default: the first of the verdict)")
	jobsFlag(fs, &o.Width)
	e.ofRuns(c)
	e.quietFlag(c, "no progress")
	return c
}

// classOf is the class of violation to keep: what was asked for, or the first of the verdict.
func classOf(s *source, asked string) (campaign.Class, error) {
	rep, err := s.folder.Report()
	if err != nil {
		return campaign.Class{}, usage(fmt.Sprintf("%s has no verdict: %v", s.name, err), "soak check "+s.name+" judges it")
	}
	var there []string
	for _, f := range campaign.Judged(s.run, rep).Failures {
		switch {
		case f.Checker == campaign.Harness: // no simulation has that
		case asked == "" || asked == f.Class.String():
			return f.Class, nil
		default:
			there = append(there, f.Class.String())
		}
	}
	if len(there) == 0 {
		return campaign.Class{}, usage(s.name+" has no violation: there is nothing to shrink", "soak list shows the runs and their verdicts")
	}
	return campaign.Class{}, usage("the run has no violation of the class "+quoted(asked), didYouMean(asked, there, "it has "+strings.Join(there, ", ")))
}

func (e *env) shrink(o campaign.ShrinkOptions, s *source) error {
	o.Plans = []*scenario.Scenario{s.plan}
	if s.folder.HasSchedule() {
		if executed, err := scenario.Load(s.folder.Schedule()); err == nil {
			o.Plans = []*scenario.Scenario{executed, s.plan}
		} else {
			e.note("%v", err)
		}
	}
	if err := launch.Carries(run.Simulated, s.plan); err != nil {
		return s.other(err)
	}
	pool := e.newPool(o.Width)
	e.stoppable("stopping with the smallest schedule so far (a second signal stops at once)")
	began := time.Now()
	o.Seed, o.Bugs, o.Doer, o.Now, o.Stop, o.Say = s.Seed, s.Bugs, pool, time.Now, e.stop.ctx.Done(), e.say
	small, err := campaign.Shrink(o)
	closed := pool.Close()
	switch {
	case errors.Is(err, campaign.ErrDoesNotFail) && s.older():
		return exitcode.Wrap(exitUsage, s.words(), err, s.checkout())
	case errors.Is(err, campaign.ErrDoesNotFail):
		hint := "the failure needs something that only the driver " + s.run.Driver + " has; the run's schedule is " + s.folder.Schedule()
		if s.run.Driver == run.Simulated {
			hint = "soak replay " + s.name + " shows whether the run is still the one that was recorded"
		}
		return exitcode.Wrap(exitUsage, "nothing to shrink", err, hint)
	case err != nil || closed != nil:
		return harness("shrinking", errors.Join(err, closed), "")
	}
	return e.shrunk(s, small, time.Since(began))
}

// shrunk writes the smallest run into the folder and prints its story.
func (e *env) shrunk(s *source, small *campaign.Shrunk, took time.Duration) error {
	test, err := small.Test()
	if err != nil {
		return harness("shrinking", err, "")
	}
	for line := range strings.Lines(small.Text()) {
		e.print("%s\n", e.style().Text(strings.TrimRight(line, "\n")))
	}
	e.print("\nfrom %s to %s in %d runs, %s\n",
		show.Plural(int64(small.From), "fault"), show.Plural(int64(len(small.Plan.Faults)), "fault"), small.Tries, took.Round(100*time.Millisecond))
	var rows [][]string
	for _, file := range []struct {
		name string
		data []byte
		what string
	}{
		{campaign.ShrunkFile, small.YAML(), "run it on any driver, or soak replay it"},
		{campaign.StoryFile, []byte(small.Text()), "the text above"},
		{campaign.TestFile, test, "a Go test; its first line says where to put it"},
	} {
		path := filepath.Join(s.folder.Path(), file.name)
		if err := history.WriteFileAtomic(path, file.data); err != nil {
			return harness("writing the shrunk run", err, "the text above is all of it; free some space, or make the folder writable")
		}
		rows = append(rows, []string{path, file.what})
	}
	e.table(rows)
	return e.print("reproduce: %s\n", shell.Command(append(e.program(), "replay", filepath.Join(s.folder.Path(), campaign.ShrunkFile))...))
}
