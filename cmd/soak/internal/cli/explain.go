package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/internal/shell"
	"soak/results"
	"soak/results/report"
)

func explainCommand(e *env) *cobra.Command {
	c := e.command("explain RUN [FLAGS]", "show a run's first violation step by step",
		"Tell the first violation of a stored run step by step, with what the nodes logged. For a run without one, list what is missing, "+
			"the faults, and what each checker saw. No file changes. The exit code is 0 for any verdict.",
		1, 1, func(fs *pflag.FlagSet) (int, error) {
			f, err := results.Open(e.out, fs.Arg(0))
			if err != nil {
				return 0, err
			}
			return exitHolds, e.explainRun(f)
		})
	e.ofRuns(c)
	return c
}

func (e *env) explainRun(f *results.Folder) error {
	run, err := ended(f)
	if err != nil {
		return err
	}
	check := shell.Command(append(e.program(), "check", f.Path())...)
	if !f.HasReport() {
		return usage(f.Path()+" has no verdict yet", "judge it first: "+check)
	}
	r, err := f.ReportWithFacts(run)
	if err != nil {
		return usage(f.Path()+": "+err.Error(), "remove "+results.VerdictFile+", and judge the run again: "+check)
	}
	x := report.Explain(report.Input{Dir: f.Path(), Run: run, Report: r})
	for _, note := range x.Notes {
		e.note("%s", note)
	}
	return e.print("%s\n", strings.Join(show.Explanation(e.style(), run, r, x), "\n"))
}
