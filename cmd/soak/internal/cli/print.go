package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"soak/cmd/soak/internal/show"
	"soak/cmd/soak/internal/watch"
	"soak/internal/text/shell"
	"soak/results/narrate"
)

// output says how a command prints.
type output struct {
	json  bool
	quiet bool

	verbose    bool
	countsCode bool // --coverage
}

func (o *output) jsonFlag(c *cobra.Command, help string) {
	c.Flags().BoolVar(&o.json, "json", false, help)
}

func (o *output) quietFlag(c *cobra.Command, help string) {
	c.Flags().BoolVarP(&o.quiet, "quiet", "q", false, help)
}

// verboseVariable makes --verbose the default, for scripts that read those lines.
const verboseVariable = "SOAK_VERBOSE"

func (e *env) isVerbose() bool { return e.verbose || e.getenv(verboseVariable) == "1" }

func (e *env) verboseFlag(c *cobra.Command) {
	c.Flags().BoolVarP(&e.verbose, "verbose", "v", false, "print the whole verdict, not its summary; "+verboseVariable+"=1 does the same")
}

func (e *env) style() show.Style { return show.StyleOf(e.stdout, e.getenv) }

func (e *env) heading(text string) string { return e.style().Bold(e.style().Text(text)) }

// wrote keeps the first error of writing to standard output, and gives it. It ends the command in
// the end, so most callers need not look at it.
func (e *env) wrote(err error) error {
	if err != nil && e.broken == nil {
		e.broken = harness("printing", err, "")
	}
	return e.broken
}

func (e *env) print(format string, args ...any) error {
	_, err := fmt.Fprintf(e.stdout, format, args...)
	return e.wrote(err)
}

// printJSON prints an object as a line.
func (e *env) printJSON(object any) error { return e.wrote(watch.NewJSON(e.stdout).Write(object)) }

// printText prints a line of text, which may hold anything, folded at spaces where a terminal is
// too narrow for it.
func (e *env) printText(format string, args ...any) error {
	st := e.style()
	return e.print("%s\n", strings.Join(show.Fold(st.Text(fmt.Sprintf(format, args...)), st.Columns), "\n"))
}

// printLine is printText for who wants to know nothing of errors.
func (e *env) printLine(format string, args ...any) { e.printText(format, args...) }

// printSummary ends a gate or a campaign.
func (e *env) printSummary(s narrate.Summary, links []string) error {
	return e.print("%s\n", strings.Join(show.Screen(e.style(), s, links), "\n"))
}

// commandLink is a command of Soak among the links of a summary.
func (e *env) commandLink(label string, words ...string) string {
	return show.Link(e.style(), label, shell.Command(append(e.program(), words...)...))
}

func (e *env) table(rows [][]string) error {
	for _, l := range show.Table(e.style(), rows) {
		e.print("%s\n", l)
	}
	return e.broken
}

// say prints a line of progress, unless the result alone is wanted.
func (e *env) say(format string, args ...any) {
	if !e.quiet {
		fmt.Fprintln(e.stderr, show.StyleOf(e.stderr, e.getenv).Text(fmt.Sprintf(format, args...)))
	}
}

// sayFolded is say for a text that may be wider than the terminal.
func (e *env) sayFolded(text string) {
	e.say("%s", strings.Join(show.Fold(text, show.StyleOf(e.stderr, e.getenv).Columns), "\n"))
}

// note prints a line that is neither result nor error.
func (e *env) note(format string, args ...any) {
	fmt.Fprintln(e.stderr, show.StyleOf(e.stderr, e.getenv).Text("note: "+fmt.Sprintf(format, args...)))
}
