package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/cmd/soak/internal/show"
	"soak/internal/version"
	"soak/run/launch"
)

func versionCommand(e *env) *cobra.Command {
	c := e.command("version [FLAGS]", "print the version", "Print the version.", 0, 0, func(*pflag.FlagSet) (int, error) {
		v := version.Get()
		if e.json {
			return exitHolds, e.printJSON(v)
		}
		commit := v.Commit
		if v.Modified {
			commit += ", modified"
		}
		return exitHolds, e.print("soak %s (commit %s, %s, %s/%s)\n", v.Version, commit, v.Go, v.OS, v.Arch)
	})
	c.Aliases = []string{"--version"}
	e.jsonFlag(c, "print one JSON object")
	return c
}

// entry is a line of a list: an object with --json, else a row of a table. Either may be missing.
type entry struct {
	object any
	row    []string
}

// list prints entries as --json asks for it.
func (e *env) list(entries []entry) (int, error) {
	var rows [][]string
	for _, x := range entries {
		switch {
		case e.json && x.object != nil:
			e.printJSON(x.object)
		case !e.json && x.row != nil:
			rows = append(rows, x.row)
		}
	}
	return exitHolds, e.table(rows)
}

func scenariosCommand(e *env) *cobra.Command {
	explain := false
	c := e.command("scenarios [NAME] [FLAGS]", "list the scenarios, or print one", "List the scenarios, or print one as YAML: a file to start your own from.\n"+
		"With --explain, describe what one does and what it must cover; NAME may be a file then.", 0, 1, func(fs *pflag.FlagSet) (int, error) {
		name := fs.Arg(0)
		switch {
		case explain && fs.NArg() == 0:
			return 0, usage("--explain needs a scenario", "soak scenarios --explain "+scenario.Names()[0])
		case explain:
			plan, err := scenario.Load(name)
			if err != nil {
				return 0, err
			}
			return exitHolds, e.explainScenario(plan)
		case fs.NArg() == 1:
			src, ok := scenario.Source(name)
			if !ok {
				return 0, usage("unknown scenario "+quoted(name), didYouMean(name, scenario.All(), "soak scenarios lists them"))
			}
			return exitHolds, e.print("%s", src)
		}
		return exitHolds, e.listScenarios()
	})
	argument(c, scenario.All())
	c.Flags().BoolVar(&explain, "explain", false, "describe the scenario in words")
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

// listScenarios prints the built-in scenarios. Names start their lines, for grep ^NAME.
func (e *env) listScenarios() error {
	var items []item
	for _, name := range scenario.All() {
		what := scenario.Describe(name)
		if slices.Contains(scenario.Foreign(), name) {
			what += " (with --profile)"
		}
		items = append(items, item{name, name, what})
	}
	if !e.json {
		return e.print("%s\n", strings.Join(listUnder(e.style(), scenarioSections, items), "\n"))
	}
	for _, x := range items {
		e.printJSON(map[string]string{"name": x.name, "description": x.what})
	}
	return e.broken
}

// explainScenario tells a scenario in words, and which drivers can run it here.
func (e *env) explainScenario(plan *scenario.Scenario) error {
	for _, line := range plan.Explain() {
		e.print("%s\n", strings.Join(show.Fold(line, e.style().Columns), "\n"))
	}
	e.print("\ndrivers\n")
	var rows [][]string
	for _, d := range drivers {
		can := "yes"
		if err := launch.Carries(d, plan); err != nil {
			can = "no: " + err.Error()
		}
		rows = append(rows, []string{"  " + d, can})
	}
	return e.table(rows)
}

func bugsCommand(e *env) *cobra.Command {
	const about = "List the historical bugs that run --bug injects into the reference broker, or show one in full.\n" +
		"NAME may also be a known bug of Apache Kafka, such as KAFKA-20734."
	var release string
	c := e.command("bugs [NAME] [FLAGS]", "look up Kafka's known bugs, and those that run --bug can inject", about, 0, 1, func(fs *pflag.FlagSet) (int, error) {
		if fs.Changed("release") {
			return e.listKafkaBugs(release, fs.Args())
		}
		var entries []entry
		for _, b := range bugs.Catalogue {
			object := map[string]any{"name": b.Name, "source": b.Source, "mechanism": b.Mechanism, "trigger": b.Trigger,
				"symptom": b.Symptom, "checkers": b.Checkers, "may": b.May, "hidden": b.Hidden}
			if b.Name == fs.Arg(0) && e.json {
				return exitHolds, e.printJSON(object)
			} else if b.Name == fs.Arg(0) {
				return exitHolds, e.explainBug(b)
			}
			entries = append(entries, entry{object, []string{b.Name, b.Mechanism}})
		}
		if fs.NArg() == 1 {
			return e.showKafkaBug(fs.Arg(0))
		}
		return e.list(entries)
	})
	c.ValidArgs = bugNames()
	c.Flags().StringVar(&release, "release", "", "list the known bugs of this release of Apache Kafka, the worst first")
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

func (e *env) explainBug(b bugs.Entry) error {
	rows := [][]string{{"name", b.Name}, {"source", b.Source}, {"mechanism", b.Mechanism}, {"trigger", b.Trigger},
		{"symptom", b.Symptom}, {"found by", strings.Join(b.Checkers, ", ")}}
	if len(b.May) > 0 {
		rows = append(rows, []string{"may find it", strings.Join(b.May, ", ")})
	}
	if b.Hidden != "" {
		rows = append(rows, []string{"no client sees it", b.Hidden})
	}
	return e.table(rows)
}

// bugNames gives the names of the catalogue.
func bugNames() []string {
	var known []string
	for _, b := range bugs.Catalogue {
		known = append(known, b.Name)
	}
	return known
}

// checkBugs refuses names that are not in the catalogue.
func checkBugs(names []string) error {
	for _, name := range names {
		if !slices.Contains(bugNames(), name) {
			return unknownBug(name)
		}
	}
	return nil
}

// unknownBug answers a name that is not in the catalogue.
func unknownBug(name string) error {
	return usage("unknown bug "+quoted(name), didYouMean(name, bugNames(), "soak bugs lists them"))
}
