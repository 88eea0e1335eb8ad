package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign"
	"soak/campaign/reproduce"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/text/exitcode"
	"soak/internal/text/shell"
	"soak/results"
	"soak/run"
	"soak/run/launch"
)

// shrinkFlags are what `soak shrink` was asked for.
type shrinkFlags struct {
	caseFlags
	time  time.Duration
	jobs  int
	class string
}

func shrinkCommand(e *env) *cobra.Command {
	f := &shrinkFlags{}
	c := e.command("shrink RUN|ARCHIVE [FLAGS]", "find a short scenario that fails in the same way",
		"Repeat a violated run with ever fewer faults, as long as it fails in the same way. The result is "+campaign.ShrunkFile+" in the run folder.\n"+
			"A profile's server runs for real, and the same command resumes after Ctrl-C. The reference broker is simulated if it fails there too; "+
			"that also gives a story ("+campaign.StoryFile+") and a Go test ("+campaign.TestFile+").", 1, 1, func(fs *pflag.FlagSet) (int, error) {
			if err := exclusive(fs, "failure", "class"); err != nil {
				return 0, err
			}
			ref := fs.Arg(0)
			if filepath.Base(ref) == history.RunFile {
				ref = filepath.Dir(ref)
			}
			folder, err := e.openOrImport(ref, &f.caseFlags)
			if err != nil {
				return 0, err
			}
			return e.shrink(folder, f, slices.ContainsFunc(serverChanges, fs.Changed) || f.Driver != "" && f.Driver != run.Simulated)
		})
	fs := c.Flags()
	fs.DurationVar(&f.time, "time", 0, "stop after this long, with the shortest scenario so far (default: 10m, in the simulator 1m)")
	fs.IntVar(&f.jobs, "jobs", 0, "number of runs at a time (default: 2 to 4 real clusters, or a simulation for each core)")
	positive(fs, "time", "jobs")
	fs.StringVar(&f.class, "class", "", "in the simulator: the violation that must remain, as CHECKER/KIND (default: the first of the verdict)")
	f.add(c)
	e.ofRuns(c)
	e.quietFlag(c, "no progress")
	return c
}

// shrink takes the simulator where that can stand for the run's server.
func (e *env) shrink(folder *results.Folder, f *shrinkFlags, elsewhere bool) (int, error) {
	r, err := folder.Run()
	if err != nil {
		return 0, err
	}
	e.stoppable("stopping with the smallest schedule so far (a second signal stops at once)")
	if !elsewhere && !foundBySearch(folder, f) && !r.Outside() && r.App == nil && (r.Image == "" || f.Driver == run.Simulated) {
		err := e.shrinkSimulated(folder, f)
		if !errors.Is(err, campaign.ErrDoesNotFail) || r.Driver == run.Simulated || f.Driver != "" || f.class != "" {
			return exitHolds, err
		}
		e.say("the simulator does not show this failure, so real clusters are started")
	}
	if f.class != "" {
		return 0, usage("--class is for the simulator", "--failure chooses among the failures of any run")
	}
	c, err := e.openCase(folder, &f.caseFlags)
	if err != nil {
		return 0, err
	}
	small, err := c.Shrink(e.stop.ctx, reproduce.Options{
		Runner: e.childRuns(""), Say: e.say, Budget: cmp.Or(f.time, 10*time.Minute), Jobs: cmp.Or(f.jobs, min(max(2, runtime.NumCPU()/2), 4)),
	})
	if err != nil {
		return e.stop.or(e.fail(err)), nil
	}
	for _, line := range small.Lines {
		e.print("%s\n", e.style().Text(line))
	}
	e.print("\nscenario:  %s\n", small.File)
	if small.Folder != "" {
		e.print("explain:   %s\n", shell.Command(append(e.program(), "explain", small.Folder)...))
	}
	words := append(e.program(), "reproduce", folder.Path())
	return e.stop.or(exitHolds), e.print("reproduce: %s\n", shell.Command(append(words, f.words()...)...))
}

// foundBySearch reports whether the failure to shrink is a finding, which no simulated load shows.
func foundBySearch(folder *results.Folder, f *shrinkFlags) bool {
	report, err := folder.Report()
	if err != nil || f.class != "" {
		return false
	}
	failure, _ := chooseRepeatable(report, f.failure) // shrinking says what is wrong with the flag
	return failure != nil && failure.Root.Checker == checkers.Sequences
}

// classOf is the class of violation to keep: what was asked for, or the first of the verdict.
func classOf(s *source, asked, failure string) (campaign.Class, error) {
	rep, err := s.folder.Report()
	if err != nil {
		return campaign.Class{}, usage(fmt.Sprintf("%s has no verdict: %v", s.name, err), "soak check "+s.name+" judges it")
	}
	if failure != "" {
		f, err := chooseRepeatable(rep, failure)
		if err != nil {
			return campaign.Class{}, err
		}
		return campaign.Class{Checker: f.Root.Checker, Kind: f.Root.Kind}, nil
	}
	var there []string
	for _, f := range campaign.Judged(s.run, rep.WithoutSettings()).Failures {
		switch {
		case f.Checker == campaign.Harness, f.Checker == checkers.Sequences: // no simulation has that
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

func (e *env) shrinkSimulated(folder *results.Folder, f *shrinkFlags) error {
	s, err := openSource("", filepath.Join(folder.Path(), history.RunFile))
	if err != nil {
		return err
	}
	o := campaign.ShrinkOptions{Time: cmp.Or(f.time, time.Minute), Width: cmp.Or(f.jobs, runtime.NumCPU())}
	if o.Class, err = classOf(s, f.class, f.failure); err != nil {
		return err
	}
	if err := f.accept(); err != nil {
		return err
	}
	o.Plans = []*scenario.Scenario{s.plan}
	if s.folder.HasSchedule() {
		if executed, err := scenario.Load(s.folder.Schedule()); err == nil {
			o.Plans = []*scenario.Scenario{executed, s.plan}
		} else {
			e.note("%v", err)
		}
	}
	if err := launch.Carries(run.Simulated, s.plan); err != nil {
		return exitcode.Wrap(exitUsage, err.Error(), campaign.ErrDoesNotFail, "--driver process starts real clusters")
	}
	pool := e.newPool(o.Width)
	began := time.Now()
	o.Seed, o.Bugs, o.Doer, o.Now, o.Stop, o.Say = s.Seed, s.Bugs, pool, time.Now, e.stop.ctx.Done(), e.say
	small, err := campaign.Shrink(o)
	closed := pool.Close()
	switch {
	case errors.Is(err, campaign.ErrDoesNotFail) && s.otherBuild():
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
	e.print("ticket:    %s\n", shell.Command(append(e.program(), "explain", s.folder.Path(), "--markdown")...))
	return e.print("reproduce: %s\n", shell.Command(append(e.program(), "replay", filepath.Join(s.folder.Path(), campaign.ShrunkFile))...))
}
