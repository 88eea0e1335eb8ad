package cli

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"soak/internal/doctable"
)

// The tables of this page say what the help says. Their columns "see" and "notes" are written on
// the page.
const commandLinePage = "docs/command-line.md"

func TestManualListsTheCommands(t *testing.T) {
	root := (&env{}).commands()
	notes := doctable.ReadNotes(t, commandLinePage, "commands")
	table := doctable.New("command", "what it does", "common flags", "see")
	for _, s := range helpSections[root.CommandPath()] {
		table.Row("**"+s.heading+"**", "", "", "")
		for _, c := range commandsOf(root, s.names) {
			var common []string
			for _, x := range flagItems(c.Flags()) {
				if isCommon(c, x) {
					common = append(common, flagName(x))
				}
			}
			use, _, _ := strings.Cut(c.Use, " [FLAGS]")
			use = doctable.Code(strings.TrimPrefix(c.Parent().CommandPath()+" "+use, "soak "))
			table.Row(use, withCode(c.Short), doctable.Code(common...), notes[use]["see"])
		}
	}
	doctable.Check(t, commandLinePage, "commands", table.String())
}

// A command whose help has headings has a table of its own. The others share one.
func TestManualListsTheFlags(t *testing.T) {
	root := (&env{}).commands()
	shared := doctable.New("command", "flag", "default", "meaning")
	for _, s := range helpSections[root.CommandPath()] {
		for _, c := range commandsOf(root, s.names) {
			if _, long := helpSections[c.CommandPath()]; long {
				checkFlagTable(t, c)
				continue
			}
			name := strings.TrimPrefix(c.CommandPath(), "soak ")
			for _, x := range flagItems(c.Flags()) {
				if !isCommon(c, x) {
					shared.Row(append([]string{doctable.Code(name)}, flagCells(x)...)...)
					name = ""
				}
			}
		}
	}
	doctable.Check(t, commandLinePage, "flags of other commands", shared.String())
}

func checkFlagTable(t *testing.T, c *cobra.Command) {
	block := "flags of " + c.CommandPath()
	notes := doctable.ReadNotes(t, commandLinePage, block)
	head := []string{"flag", "default", "meaning"}
	if c.Name() == "run" {
		head = append(head, "notes")
	}
	table := doctable.New(head...)
	items := map[string]item{}
	for _, x := range flagItems(c.Flags()) {
		items[x.name] = x
	}
	for _, s := range helpSections[c.CommandPath()] {
		table.Row([]string{"**" + s.heading + "**", "", "", ""}[:len(head)]...)
		for _, name := range s.names {
			cells := flagCells(items[name])
			table.Row(append(cells, notes[cells[0]]["notes"])[:len(head)]...)
			delete(items, name)
		}
	}
	for name := range items {
		t.Errorf("%s --%s has no heading in helpSections", c.CommandPath(), name)
	}
	doctable.Check(t, commandLinePage, block, table.String())
}

// commandsOf gives the commands of these names. A group is replaced by the commands in it.
func commandsOf(parent *cobra.Command, wanted []string) (list []*cobra.Command) {
	for _, name := range wanted {
		for _, c := range parent.Commands() {
			switch {
			case c.Name() != name:
			case c.HasSubCommands():
				list = append(list, commandsOf(c, names(c))...)
			default:
				list = append(list, c)
			}
		}
	}
	return list
}

// isCommon reports whether the page explains a flag once for all commands.
func isCommon(c *cobra.Command, x item) bool {
	return x.name == "json" || x.name == "quiet" || x.name == "out" && c.Flags().Lookup("out").DefValue == defaultOut
}

func flagName(x item) string {
	if x.name == "quiet" {
		return "-q"
	}
	return "--" + x.name
}

var (
	helpDefault = regexp.MustCompile(` \(default:? \[?([^)\]]+)\]?\)`)
	codeInHelp  = regexp.MustCompile(`((soak )?(run|list|broker) )?--[a-z][a-z-]*(=\w+| FILE)?|soak (bugs|checkers|run)|-d\b|KAFKA_\*`)
)

// flagCells splits a flag's line of the help into flag, default and meaning.
func flagCells(x item) []string {
	byDefault := ""
	if m := helpDefault.FindStringSubmatch(x.what); m != nil {
		byDefault = m[1]
	}
	if x.name == "jobs" { // the help has the number of this machine
		byDefault = "one a core"
	}
	return []string{doctable.Code(strings.TrimSpace(x.written)), withCode(byDefault), withCode(helpDefault.ReplaceAllString(x.what, ""))}
}

func withCode(help string) string { return codeInHelp.ReplaceAllString(help, "`$0`") }

func TestEveryCommandPrintsItsFlags(t *testing.T) {
	root := (&env{}).commands()
	for _, c := range commandsOf(root, names(root)) {
		if c.Name() == "broker" || c.Name() == "help" { // they read their own arguments
			continue
		}
		var help, said bytes.Buffer
		if code := Main(append(strings.Fields(c.CommandPath()), "--help"), &help, &said, noEnv); code != exitHolds {
			t.Errorf("%s --help: exit code %d: %s", c.CommandPath(), code, &said)
		}
		for _, x := range flagItems(c.Flags()) {
			if !strings.Contains(help.String(), x.written) {
				t.Errorf("%s --help lacks %s", c.CommandPath(), x.written)
			}
		}
	}
}
