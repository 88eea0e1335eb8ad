package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestShortHelpFitsAScreenAndBeginsWithExamples(t *testing.T) {
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		var out bytes.Buffer
		code := Main(append(strings.Fields(c.CommandPath()), "-h"), &out, &out, os.Getenv)
		lines := strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
		if code != exitHolds || len(lines) > screenRows || lines[0] != "examples:" || !strings.HasPrefix(lines[1], "  ") {
			t.Errorf("%s -h exits with %d, after %d lines:\n%s", c.CommandPath(), code, len(lines), &out)
		}
		for _, line := range lines {
			if len(line) > screenColumns {
				t.Errorf("%s -h is too wide: %s", c.CommandPath(), line)
			}
		}
		for _, x := range helpItems(c) {
			if !strings.Contains(out.String(), x.name) {
				t.Errorf("%s -h lacks %s", c.CommandPath(), x.name)
			}
		}
		for _, example := range plainExamples[c.CommandPath()] {
			if named, args, err := c.Root().Find(strings.Fields(example)[1:]); err != nil || named.ParseFlags(args) != nil {
				t.Errorf("%q is no command", example)
			}
		}
		for _, sub := range c.Commands() {
			if !sub.Hidden && sub.Name() != "broker" && sub.Name() != "help" { // the broker has a help of its own
				visit(sub)
			}
		}
	}
	visit((&env{}).commands())
}
