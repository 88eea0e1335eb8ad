package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos/scenario"
	"soak/run"
	"soak/servers/profiles"
)

// searchScenario has a search, and neither load nor faults.
const searchScenario = "search"

// searchFlags make `soak probe` a run of that scenario.
type searchFlags struct {
	length   time.Duration
	against  string
	seed     uint64
	failFast bool
	label    string
}

// These flags of the probe mean something only with --search, or only without it.
var (
	onlySearching = []string{"against", "seed", "fail-fast", "out", "label", "quiet", "verbose"}
	notSearching  = []string{"logs", "client-protocol", "timeout", "check", "markdown"}
)

func (f *searchFlags) add(e *env, c *cobra.Command) {
	fs := c.Flags()
	fs.DurationVar(&f.length, "search", 0, "instead: send generated sequences of requests for this long, and compare the responses with a second server's")
	fs.StringVar(&f.against, "against", "", "the second server: a Kafka release, or a profile such as yesterday's build (default: the reference broker)")
	suggest(c, "against", profiles.Names())
	fs.Uint64Var(&f.seed, "seed", 0, "random seed of the search (default: a new one, printed)")
	fs.BoolVar(&f.failFast, "fail-fast", false, "end the search at its first violation")
	e.outFlag(c)
	labelFlag(c, &f.label)
	e.quietFlag(c, "print the search's verdict only")
	e.verboseFlag(c)
}

// checkSearch refuses flags that do not go with --search, or with its absence.
func (f *probeFlags) checkSearch(fs *pflag.FlagSet) error {
	if !fs.Changed("search") {
		for _, name := range onlySearching {
			if fs.Changed(name) {
				return usage("--"+name+" belongs to --search", "add --search 10m, or leave it out")
			}
		}
		if f.start.Driver == run.Simulated {
			return usage("--driver sim belongs to --search", "add --search 10s, or use --driver process")
		}
		return nil
	}
	if f.to.Given() {
		return usage("--search is for nodes that soak starts: it kills them, and sends what may crash them", "leave out the server's address, and give --profile FILE or --release VERSION")
	}
	for _, name := range notSearching {
		if fs.Changed(name) {
			return usage("--"+name+" and --search exclude each other", "leave out --"+name)
		}
	}
	if fs.Changed("against") && f.search.against == "" {
		return usage("--against has an empty value", "add it; a variable that is not set gives nothing")
	}
	if f.search.length < time.Second || f.search.length > 90*24*time.Hour {
		return usage(fmt.Sprintf("--search %v: want between a second and 90 days", f.search.length), "--search 10m")
	}
	return exclusive(fs, "json", "quiet")
}

// probeSearch makes an ordinary run, so that its findings are failures like any other.
func (e *env) probeSearch(f *probeFlags, fs *pflag.FlagSet) (int, error) {
	plan, err := scenario.Load(searchScenario)
	if err != nil {
		return 0, err
	}
	plan.Search = scenario.Search{For: f.search.length, Against: f.search.against}
	r := &runFlags{Spec: f.request().Spec, repeat: 1, knownFile: f.known}
	if err := r.readKnown(); err != nil {
		return 0, err
	}
	r.Scenario, r.YAML, r.Records = searchScenario, string(plan.YAML()), recordsAuto
	r.FailFast, r.Label = f.search.failFast, f.search.label
	if fs.Changed("nodes") {
		r.Shape.Nodes = f.nodes
	}
	if fs.Changed("seed") {
		r.Seed = &f.search.seed
	}
	return e.run(r)
}
