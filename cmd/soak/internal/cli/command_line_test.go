package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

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
