package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos/profiles"
)

func profilesCommand(e *env) *cobra.Command {
	c := e.command("profiles [NAME] [FLAGS]", "list the servers that soak run --profile starts, or print one's profile",
		"List the servers that soak run --profile starts, or print one's profile as YAML: a file to start your own from.", 0, 1, func(fs *pflag.FlagSet) (int, error) {
			name := fs.Arg(0)
			if fs.NArg() == 1 {
				src, known := profiles.Source(name)
				if !known {
					return 0, usage("unknown profile "+quoted(name), didYouMean(name, profiles.Names(), "soak profiles lists them"))
				}
				return exitHolds, e.print("%s", src)
			}
			var entries []entry
			for _, n := range profiles.Names() {
				about, set := profiles.Describe(n)
				entries = append(entries, entry{map[string]any{"name": n, "description": about, "set": set}, []string{n, about, "--set " + strings.Join(set, ", ")}})
			}
			return e.list(entries)
		})
	argument(c, profiles.Names())
	e.jsonFlag(c, "print one JSON object a line")
	return c
}
