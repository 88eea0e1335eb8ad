package cli

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/campaign/reproduce"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/narrate"
	"soak/results/report"
)

func explainCommand(e *env) *cobra.Command {
	failure, markdown := "", false
	c := e.command("explain RUN|GATE|HUNT [FLAGS]", "show a run's worst failure step by step",
		"Tell the worst failure of a stored run, gate or hunt step by step, with what the nodes logged. For a run without one, list what is missing, "+
			"the faults, and what each checker saw. No file changes. The exit code is 0 for any verdict, but --markdown needs a failure.",
		1, 1, func(fs *pflag.FlagSet) (int, error) {
			if g, err := gate.Open(e.out, fs.Arg(0)); !errors.Is(err, gate.ErrNoGate) {
				if err != nil {
					return 0, err
				}
				return exitHolds, e.explainGate(g, failure, markdown)
			}
			hunt, err := e.openHunt(fs.Arg(0))
			if err != nil {
				return 0, err
			}
			if hunt != nil {
				return exitHolds, e.explainHunt(hunt, failure, markdown)
			}
			f, err := results.Open(e.out, fs.Arg(0))
			if err != nil {
				return 0, err
			}
			if markdown {
				return exitHolds, e.bugReport(f, failure)
			}
			return exitHolds, e.explainRun(f, failure)
		})
	e.ofRuns(c)
	c.Flags().StringVar(&failure, "failure", "", "tell this failure instead, by its name or its position in the verdict, from 1")
	c.Flags().BoolVar(&markdown, "markdown", false, "print a bug report to paste: versions, settings, steps, expected and actual result")
	return c
}

// explainGate sums a gate up, and explains the run that matters most.
func (e *env) explainGate(g *gate.Stored, failure string, markdown bool) error {
	folder := g.Worst()
	if failure != "" {
		all := g.Failures()
		var ids []string
		for _, f := range all {
			ids = append(ids, f.ID)
		}
		i, err := failureIndex("gate", ids, failure)
		if err != nil {
			return err
		}
		folder, failure = all[i].Folder, all[i].ID
	} else if all := g.Failures(); len(all) > 0 && all[0].Folder == folder {
		failure = all[0].ID // the run's worst may be a known one
	}
	if markdown {
		if folder == "" {
			return nothingToReport("the gate")
		}
		f, err := g.Run(folder)
		if err != nil {
			return err
		}
		return e.bugReport(f, failure)
	}
	if err := e.print("%s\n", strings.Join(show.Screen(e.style(), g.Short(), nil), "\n")); err != nil || folder == "" {
		return err
	}
	f, err := g.Run(folder)
	if err != nil {
		return err
	}
	e.print("\n%s\n", e.heading("The run "+f.Path()))
	return e.explainRun(f, failure)
}

func (e *env) explainRun(f *results.Folder, failure string) error {
	run, r, err := e.toExplain(f)
	if err != nil {
		return err
	}
	for _, c := range gate.Crossings(filepath.Dir(f.Path())) {
		if c.Run == run.ID {
			e.print("%s\n\n%s\n", strings.Join(show.Crossing(e.style(), c), "\n"), e.heading("The checkers, which know no thresholds"))
		}
	}
	if r.Rounds != "" {
		return e.explainNight(f, run, r, failure)
	}
	all := r.Failures()
	r, others, err := oneFailure(run, r, failure)
	if err != nil {
		return err
	}
	lines := show.Explanation(e.style(), run, r, e.explanation(f, run, r))
	if len(others) > 0 {
		lines = append(lines, "", e.heading("Other failures of this run"))
	}
	for _, o := range others {
		command := shell.Command(append(e.program(), "explain", f.Path(), "--failure", o.ID)...)
		number := 1 + slices.IndexFunc(all, func(f checkers.Failure) bool { return f.ID == o.ID })
		lines = append(lines, show.OtherFailure(e.style(), number, &o, command)...)
	}
	return e.print("%s\n", strings.Join(lines, "\n"))
}

// oneFailure leaves of a report the named failure, or else the worst. An application's explanation
// has room for all.
func oneFailure(run *history.Run, r *checkers.Report, name string) (_ *checkers.Report, others []checkers.Failure, _ error) {
	all := r.Failures()
	if name == "" && (len(all) < 2 || run.App != nil) {
		return r, nil, nil
	}
	f, err := chooseFailure(r, name)
	if err != nil {
		return nil, nil, err
	}
	return narrate.Only(r, f), slices.DeleteFunc(all, func(o checkers.Failure) bool { return o.ID == f.ID }), nil
}

func (e *env) bugReport(f *results.Folder, which string) error {
	run, r, err := e.toExplain(f)
	if err != nil {
		return err
	}
	failure, err := chooseFailure(r, which)
	if err != nil {
		return err
	}
	if failure == nil {
		return nothingToReport(f.Path())
	}
	if round, id := roundWith(f, r, failure); round != nil {
		return e.bugReport(round, id)
	}
	setup := show.Setup{Shrunk: reproduce.ShrunkScenario(f.Path(), failure)}
	// A scenario may have workloads of the user's own program. The report then goes without them.
	if s, err := scenario.Parse(history.RunFile, []byte(run.ScenarioYAML)); err == nil && run.ScenarioYAML != "" {
		setup.Scenario = s
	}
	if topic := failure.Root.Facts.Topic; topic != "" {
		setup.FailingTopic = report.TopicAsCreated(f.Path(), topic)
	}
	r = narrate.Only(r, failure)
	return e.print("%s", show.BugReport(run, r, failure, e.explanation(f, run, r), setup))
}

func nothingToReport(what string) error {
	return usage(what+" has no failure to report", "leave out --markdown to see its verdict")
}

// toExplain reads a run that has been judged.
func (e *env) toExplain(f *results.Folder) (*history.Run, *checkers.Report, error) {
	run, err := ended(f)
	if err != nil {
		return nil, nil, err
	}
	check := shell.Command(append(e.program(), "check", f.Path())...)
	if !f.HasReport() {
		return nil, nil, usage(f.Path()+" has no verdict yet", "judge it first: "+check)
	}
	r, err := f.ReportWithFacts(run)
	if err != nil {
		return nil, nil, usage(f.Path()+": "+err.Error(), "remove "+results.VerdictFile+", and judge the run again: "+check)
	}
	return run, r, nil
}

func (e *env) explanation(f *results.Folder, run *history.Run, r *checkers.Report) *report.Explanation {
	x := report.Explain(report.Input{Dir: f.Path(), Run: run, Report: r})
	for _, note := range x.Notes {
		e.note("%s", note)
	}
	return x
}
