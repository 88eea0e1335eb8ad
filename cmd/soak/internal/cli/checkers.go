package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/checkers"
	"soak/cmd/soak/internal/show"
	_ "soak/docs" // sets manual.Checkers
	"soak/internal/manual"
)

func checkersCommand(e *env) *cobra.Command {
	const about = "List the checkers, or print the reference of one. Those marked live judge while the run goes on, and end it with --fail-fast."
	var ids []string
	var entries []entry
	for _, c := range checkers.List() {
		live := ""
		if c.Live {
			live = "live"
		}
		ids = append(ids, c.ID)
		entries = append(entries, entry{map[string]any{"id": c.ID, "what": c.What, "live": c.Live}, []string{c.ID, live, c.What}})
	}
	c := e.command("checkers [NAME] [FLAGS]", "list the checkers, or print the reference of one", about, 0, 1, func(fs *pflag.FlagSet) (int, error) {
		switch i := slices.Index(ids, fs.Arg(0)); {
		case fs.NArg() == 0:
			return e.list(entries)
		case i < 0:
			return 0, usage("unknown checker "+quoted(fs.Arg(0)), didYouMean(fs.Arg(0), ids, "soak checkers lists them"))
		case e.json:
			return e.list(entries[i : i+1])
		}
		return exitHolds, e.printReference(fs.Arg(0))
	})
	c.ValidArgs = ids
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

// printReference prints a checker's section of the manual.
func (e *env) printReference(id string) error {
	e.print("%s\n", e.style().Bold(id))
	for _, b := range manual.Section(manual.Checkers, id) {
		if e.print("\n"); b.Rows != nil {
			e.table(b.Rows)
		} else {
			e.print("%s\n", strings.Join(show.Fold(e.style().Text(b.Text), e.style().Columns), "\n"))
		}
	}
	return e.print("\nWhat can excuse a violation: docs/checkers.md#excuses\n")
}
