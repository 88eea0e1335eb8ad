package cli

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"soak/internal/doctable"
)

// The table says what the help says. Its column "see" is written on the page.
func TestManualListsTheCommands(t *testing.T) {
	const page, block = "docs/command-line.md", "commands"
	root := (&env{}).commands()
	notes := doctable.ReadNotes(t, page, block)
	table := doctable.New("command", "what it does", "see")
	for _, s := range helpSections[root.CommandPath()] {
		for _, c := range commandsOf(root, s.names) {
			name := doctable.Code(strings.TrimPrefix(c.CommandPath(), "soak "))
			table.Row(name, codeInHelp.ReplaceAllString(c.Short, "`$0`"), notes[name]["see"])
		}
	}
	doctable.Check(t, page, block, table.String())
}

var codeInHelp = regexp.MustCompile(`((soak )?(run|broker) )?--[a-z][a-z-]*|-d\b`)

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
