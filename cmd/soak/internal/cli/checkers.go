package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/checkers"
	"soak/internal/text/manual"
)

func checkersCommand(e *env) *cobra.Command {
	const about = "List the checkers, or print the reference of one. Those marked live judge while the run goes on, and end it with --fail-fast.\n" +
		"NAME may also be an excuse or an error code from a verdict. The names excuses and errors list those."
	c := e.command("checkers [NAME] [FLAGS]", "list the checkers, or print the reference of one", about, 0, 1, func(fs *pflag.FlagSet) (int, error) {
		switch {
		case fs.NArg() == 0:
			return e.listArticles(checkerArticles())
		case fs.Arg(0) == "excuses":
			return e.listArticles(excuseArticles())
		case fs.Arg(0) == "errors":
			return e.listArticles(errorArticles())
		}
		return exitHolds, e.printArticle(fs.Arg(0))
	})
	c.ValidArgsFunction = func(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		unfit := func(name string) bool { return len(args) > 0 || !strings.HasPrefix(name, prefix) }
		return slices.DeleteFunc(articleNames(), unfit), cobra.ShellCompDirectiveNoFileComp
	}
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

// article is what `soak checkers` says about a checker, an excuse or an error code.
type article struct {
	name   string
	listed entry
	blocks []manual.Block
}

func allArticles() []article {
	return slices.Concat(checkerArticles(), excuseArticles(), errorArticles())
}

// articleNames includes the names of the two lists.
func articleNames() (names []string) {
	for _, a := range allArticles() {
		names = append(names, a.name)
	}
	return append(names, "excuses", "errors")
}

func checkerArticles() (all []article) {
	for _, c := range checkers.List() {
		live := ""
		if c.Live {
			live = "live"
		}
		listed := entry{map[string]any{"id": c.ID, "what": c.What, "live": c.Live}, []string{c.ID, live, c.What}}
		blocks := append(manual.Reference(c.ID), manual.Block{Text: "What can excuse a violation: soak checkers excuses"})
		all = append(all, article{c.ID, listed, blocks})
	}
	return all
}

func excuseArticles() (all []article) {
	for _, x := range manual.Excuses() {
		rows := [][]string{
			{"evidence", x.Evidence},
			{"caused by", x.Causes},
			{"place", x.Place},
			{"until", x.Until},
			{"may last, as", x.Forever},
			{"a violation if", x.ViolationIf},
			{"tolerated", strings.Join(x.Tolerated, ", ")},
			{"INCONCLUSIVE", strings.Join(x.Inconclusive, ", ")},
		}
		blocks := []manual.Block{
			{Text: "This excuse keeps the kinds of suspicious case below from being violations."},
			{Rows: slices.DeleteFunc(rows, func(row []string) bool { return row[1] == "" })},
		}
		all = append(all, article{x.ID, entry{x, []string{x.ID, x.Evidence}}, blocks})
	}
	return all
}

func errorArticles() (all []article) {
	for _, code := range manual.ErrorCodes() {
		blocks := []manual.Block{{Text: "The checker `responses` accepts this error code only in these cases."}}
		for _, r := range code.Reasons {
			requests := strings.Join(r.Requests, ", ")
			if r.FromVersion > 0 {
				requests += fmt.Sprintf(" (from v%d)", r.FromVersion)
			}
			blocks = append(blocks, manual.Block{Rows: [][]string{{"requests", requests}, {"reason", r.What}}})
		}
		for _, s := range code.Settings {
			rows := [][]string{{"settings", strings.Join(s.Names, ", ") + " can cause it"}, {"presumed", s.Presumed}}
			blocks = append(blocks, manual.Block{Rows: rows})
		}
		all = append(all, article{code.ID, entry{code, []string{code.ID}}, blocks})
	}
	return all
}

func (e *env) listArticles(all []article) (int, error) {
	var entries []entry
	for _, a := range all {
		entries = append(entries, a.listed)
	}
	return e.list(entries)
}

func (e *env) printArticle(name string) error {
	all := allArticles()
	i := slices.IndexFunc(all, func(a article) bool { return a.name == name })
	if i < 0 {
		return unknownArticle(name)
	}
	if e.json {
		return e.printJSON(all[i].listed.object)
	}
	e.print("%s\n", e.style().Bold(name))
	for _, b := range all[i].blocks {
		e.print("\n")
		if b.Rows != nil {
			e.table(b.Rows)
		} else {
			e.printLine("%s", b.Text)
		}
	}
	return e.broken
}

func unknownArticle(name string) error {
	if isCode := strings.Contains(name, "_") && name == strings.ToUpper(name); isCode {
		hint := didYouMean(name, articleNames(), "soak checkers errors lists the accepted codes")
		return usage("no reason is listed for the error code "+quoted(name), hint)
	}
	hint := didYouMean(name, articleNames(), "soak checkers and soak checkers excuses list them")
	return usage("unknown checker or excuse "+quoted(name), hint)
}
