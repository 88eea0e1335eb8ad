package cli

import (
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/results"
)

func reportCommand(e *env) *cobra.Command {
	c := e.command("report RUN... [FLAGS]", "write report.html for stored runs, one file for a browser",
		"Write report.html into each run's folder: one file that any browser opens. For a run that is incomplete, damaged or not judged, the report "+
			"says what is missing and shows the rest. Nothing is judged (soak check does that): the exit code says only whether reports were written.",
		1, -1, func(fs *pflag.FlagSet) (int, error) {
			hunt, err := e.openHunt(fs.Arg(0))
			if err != nil {
				return 0, err
			}
			if hunt != nil && fs.NArg() == 1 { // it has written its page itself
				return exitHolds, e.print("%s\n", filepath.Join(hunt.Dir, results.ReportFile))
			}
			folders, err := e.open(fs.Args())
			if err != nil {
				return 0, err
			}
			code := exitHolds
			for _, f := range folders {
				missing, err := f.Draw()
				for _, m := range missing {
					e.note("%s", m)
				}
				if err != nil {
					// One that cannot be drawn must not keep the others from it.
					code = stronger(code, e.fail(harness("drawing "+f.Path(), err, "this does not change the run's verdict")))
				} else if !e.quiet {
					e.print("%s\n", filepath.Join(f.Path(), results.ReportFile))
				}
			}
			return code, nil
		})
	e.ofRuns(c)
	e.quietFlag(c, "do not print the paths of the reports")
	return c
}
