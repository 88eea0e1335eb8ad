package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/reproduce"
	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/internal/text/exitcode"
	"soak/internal/text/shell"
	"soak/results"
)

// What git bisect run makes of these: it skips the commit, or it stops.
const (
	exitSkip  = 125
	exitAbort = 128
)

func reproduceCommand(e *env) *cobra.Command {
	f, o := &caseFlags{}, reproduce.Options{}
	c := e.command("reproduce RUN|ARCHIVE [FLAGS] [-- COMMAND...]", "look for a run's failure again, in this build or another",
		"Repeat a violated run, and look for the same failure. It uses the run's own server, settings and faults, unless flags replace them.\n"+
			"After soak shrink on real clusters, it runs the short scenario. A COMMAND replaces that of an application.", 1, -1, func(fs *pflag.FlagSet) (int, error) {
			if fs.NArg() > 1 && fs.ArgsLenAtDash() != 1 {
				return 0, usage("soak reproduce does not take "+quoted(fs.Arg(1)), "name one run; an application's command goes behind --")
			}
			if o.Times > reproduce.MostTimes {
				return 0, usage(fmt.Sprintf("--times %d: want at most %d", o.Times, reproduce.MostTimes), "soak campaign is for more")
			}
			if err := exclusive(fs, "json", "quiet"); err != nil {
				return 0, err
			}
			f.Command, f.AppFlags = fs.Args()[1:], map[string][]string{}
			for _, name := range appsOwn {
				if fs.Changed(name) {
					f.AppFlags[name] = fs.Lookup(name).Value.(pflag.SliceValue).GetSlice() // GetStringArray would read it as CSV
				}
			}
			return e.reproduce(fs.Arg(0), f, o)
		})
	c.Example = "examples:\n" +
		"  soak reproduce run.tar.zst --times 5    how often does it fail here?\n" +
		"  soak reproduce latest --release 4.3.1   was it fixed there?\n" +
		"  git bisect run sh -c 'make || exit 125; soak reproduce --bisect FOLDER'\n\n" +
		"exit codes: 1 the failure showed, 0 it did not although its situation was reached, 3 another failure or no verdict, 2 usage or configuration."
	fs := c.Flags()
	fs.IntVar(&o.Times, "times", 0, "number of runs (default: until the failure shows, or its measured rate makes a miss unlikely)")
	fs.IntVar(&o.Jobs, "jobs", 1, "number of runs at a time")
	positive(fs, "times", "jobs")
	fs.BoolVar(&o.First, "bisect", false, "for git bisect run: exit with 125 if this build cannot be judged, and with 128 if none could")
	fs.BoolVar(&o.Whole, "whole", false, "repeat the whole schedule, even if it was shrunk or takes over ten minutes; of a night, all its rounds")
	f.add(c)
	for _, name := range appsOwn {
		fs.StringArray(name, nil, "replace this flag of soak app")
	}
	e.ofRuns(c)
	e.jsonFlag(c, "print the result as one JSON object")
	e.quietFlag(c, "print the result's first line only")
	return c
}

// appsOwn are the flags of soak app that may have paths or secrets.
var appsOwn = []string{"read", "write", "kill", "sample", "invalid", "dependency", "preload", "break", "heal"}

func (e *env) reproduce(ref string, f *caseFlags, o reproduce.Options) (int, error) {
	// Bisecting takes every other error code for a bad commit.
	failed := func(err error, bisecting int) (int, error) {
		code := e.fail(err)
		if o.First {
			code = bisecting
		}
		return e.stop.or(code), nil
	}
	e.stoppable("stopping: the run under way is ended (a second signal stops at once)")
	folder, err := e.openOrImport(ref, f)
	if err != nil {
		return failed(err, exitAbort)
	}
	f.wholeNight = o.Whole
	c, err := e.openCase(folder, f)
	if err != nil {
		return failed(err, exitAbort)
	}
	o.Runner, o.Say = e.childRuns(""), e.say
	r, err := c.Reproduce(e.stop.ctx, o)
	if _, ofTry := errors.AsType[*exitcode.Error](err); ofTry {
		return failed(err, exitSkip)
	} else if err != nil {
		return failed(err, exitAbort)
	}
	word, code := "UNDECIDED", exitInconclusive
	switch {
	case r.Outcome == reproduce.Shown:
		word, code = "REPRODUCED", exitViolated
	case r.Outcome == reproduce.Clean:
		word, code = "NOT REPRODUCED", exitHolds
	case o.First:
		code = exitSkip
	}
	if e.json {
		return e.stop.or(code), e.printJSON(r)
	}
	return e.stop.or(code), e.printReproduced(word, r)
}

func (e *env) printReproduced(word string, r *reproduce.Result) error {
	st := e.style()
	e.print("%s  %s\n", st.Bold(word), st.Text(r.Failure+": "+r.Sentence))
	if e.quiet {
		return e.broken
	}
	const indent = 13
	example := r.Example()
	label := map[reproduce.Outcome]string{reproduce.Shown: "first", reproduce.Other: "instead", reproduce.Undecided: "missing"}[example.Outcome]
	for _, row := range [][2]string{{"ran", r.Scenario}, {label, example.Why}, {"proves", r.Proves}} {
		if row[1] != "" {
			lines := show.Fold(st.Text(row[1]), max(0, st.Columns-indent))
			e.print("%-*s%s\n", indent, row[0], strings.Join(lines, "\n"+strings.Repeat(" ", indent)))
		}
	}
	if example.Folder != "" {
		e.print("%-*s%s\n", indent, "explain:", shell.Command(append(e.program(), "explain", example.Folder)...))
	}
	return e.broken
}

// reproducing is the command for one failure of a run; "" if the folder does not have it.
func (e *env) reproducing(path, id string) string {
	if path == "" {
		return ""
	}
	folder, err := results.Open("", path)
	if err != nil {
		return ""
	}
	report, err := folder.Report()
	if err != nil {
		return ""
	}
	words := append(e.program(), "reproduce", path)
	at := slices.IndexFunc(report.Failures(), func(f checkers.Failure) bool { return f.ID == id })
	if at < 0 {
		return ""
	}
	if at > 0 {
		words = append(words, "--failure", id)
	}
	return shell.Command(words...)
}
