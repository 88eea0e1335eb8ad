package cli

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/internal/text/shell"
	"soak/run/launch"
	"soak/servers/profiles"
)

func profilesCommand(e *env) *cobra.Command {
	var r launch.Request
	nodes := 0
	c := e.command("profiles [NAME|FILE] [FLAGS]", "list the built-in profiles, print one, or check your own",
		"List the servers that soak run --profile starts, or print one's profile as YAML: a file to start your own from.\n"+
			"With a FILE, --release, --set or --nodes: check the profile, and print each node's command. Nothing is started.", 0, 1, func(fs *pflag.FlagSet) (int, error) {
			filled := fs.Changed("set") || fs.Changed("nodes") || r.Release != ""
			name := impliedProfile(fs.Arg(0), r.Release)
			if name == "" && filled {
				return 0, usage("--set and --nodes need a profile", "soak profiles ./mine.yaml --set binary=./broker")
			}
			if name == "" {
				return e.listProfiles()
			}
			src, builtIn := profiles.Source(name)
			if builtIn && !filled {
				return exitHolds, e.print("%s", src)
			}
			if _, err := os.Stat(name); err != nil && !builtIn && !strings.ContainsAny(name, "./") {
				return 0, usage("unknown profile "+quoted(name), didYouMean(name, profiles.Names(), "soak profiles lists them"))
			}
			r.Profile = name
			return exitHolds, e.checkProfile(r, nodes)
		})
	argument(c, profiles.Names())
	releaseFlag(c.Flags(), &r.Release)
	c.Flags().Lookup("release").Usage = "fetch the jars of this release of Apache Kafka, and print the commands for them"
	c.Flags().StringToStringVar(&r.Set, "set", nil, "set a variable of the profile; may be repeated")
	c.Flags().IntVar(&nodes, "nodes", 3, "number of nodes, 1 to 9")
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

func (e *env) listProfiles() (int, error) {
	var entries []entry
	for _, n := range profiles.Names() {
		p := profiles.BuiltIn(n)
		about, set := p.About, slices.Sorted(maps.Keys(p.Set))
		entries = append(entries, entry{map[string]any{"name": n, "description": about, "set": set}, []string{n, about, "--set " + strings.Join(set, ", ")}})
	}
	return e.list(entries)
}

func checkNodes(nodes int) error {
	if nodes < 1 || nodes > 9 {
		return usage(fmt.Sprintf("--nodes %d: want 1 to 9", nodes), "leave it out for 3")
	}
	return nil
}

// checkProfile prints what a profile starts.
func (e *env) checkProfile(r launch.Request, nodes int) error {
	if err := checkNodes(nodes); err != nil {
		return err
	}
	e.stoppable("stopping")
	list, unset, err := r.Example(e.stop.ctx, nodes, e.say)
	if err != nil {
		return err
	}
	for _, n := range list {
		if e.json {
			e.printJSON(n)
		} else {
			e.printNode(n)
		}
	}
	for _, value := range unset {
		e.note("a run needs --set %s=VALUE", value)
	}
	if !e.json {
		e.printText("%s is valid. Ports and folders are examples. Next: %s", r.Profile, shell.Command(probeOf(r, unset)...))
	}
	return e.broken
}

func probeOf(r launch.Request, unset []string) []string {
	words := []string{"soak", "probe", "--profile", r.Profile}
	if r.Release != "" {
		words = append(words, "--release", r.Release)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Set)) {
		words = append(words, "--set", name+"="+r.Hidden().Set[name])
	}
	for _, name := range unset {
		words = append(words, "--set", name+"=VALUE")
	}
	return words
}

func (e *env) printNode(n profiles.Node) {
	st := e.style()
	e.print("%s\n", st.Bold(n.Name))
	line := func(label, text string) { e.print("  %-8s %s\n", label, st.Text(text)) }
	for _, path := range slices.Sorted(maps.Keys(n.Files)) {
		line("file", path)
		for l := range strings.SplitSeq(n.Files[path], "\n") {
			line("", "  "+l)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(n.Env)) {
		line("env", name+"="+shell.Quote(n.Env[name]))
	}
	for _, words := range n.Prepare {
		line("prepare", shell.Command(words...))
	}
	line("command", shell.Command(n.Command...))
	for _, words := range n.Setup {
		line("setup", shell.Command(words...))
	}
	e.print("\n")
}
