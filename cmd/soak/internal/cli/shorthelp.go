package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"soak/cmd/soak/internal/show"
)

// The screen that -h fits.
const (
	screenRows    = 40
	screenColumns = 80
)

// plainExamples are for the commands whose long help needs none, by the command's path.
var plainExamples = map[string][]string{
	"soak check":          {"soak check latest"},
	"soak explain":        {"soak explain latest", "soak explain latest --failure 2", "soak explain gates/latest"},
	"soak report":         {"soak report latest"},
	"soak shrink":         {"soak shrink latest", "soak shrink run.tar.zst --time 10m"},
	"soak replay":         {"soak replay latest --trace raft,fault --until 20s"},
	"soak compare":        {"soak compare baseline/ results/"},
	"soak list":           {"soak list --last 10", "soak list --failures"},
	"soak export":         {"soak export latest --to run.tar.zst", "soak export gates/latest --to gate.zip"},
	"soak import":         {"soak import run.tar.zst"},
	"soak prune":          {"soak prune --keep 20 --dry-run"},
	"soak heal":           {"soak heal latest"},
	"soak clean":          {"soak clean", "soak clean --bootstrap kafka-1:9092"},
	"soak doctor":         {"soak doctor"},
	"soak scenarios":      {"soak scenarios", "soak scenarios nightly --explain"},
	"soak faults":         {"soak faults"},
	"soak checkers":       {"soak checkers", "soak checkers acked-records", "soak checkers NOT_COORDINATOR"},
	"soak profiles":       {"soak profiles", "soak profiles kafka"},
	"soak bugs":           {"soak bugs", "soak bugs elector-gate-has-leader", "soak bugs KAFKA-20734", "soak bugs --release 4.4.0"},
	"soak completion":     {"soak completion bash"},
	"soak version":        {"soak version --json"},
	"soak cluster":        {"soak cluster up -d --port 9092", "soak cluster fault kill n2", "soak cluster down"},
	"soak cluster heal":   {"soak cluster heal all"},
	"soak cluster down":   {"soak cluster down"},
	"soak cluster status": {"soak cluster status"},
	"soak cluster topic":  {"soak cluster topic orders"},
}

// shortHelp is what -h prints: as many examples as fit on the screen, and then the flags or
// commands. A long list has only their names.
func shortHelp(c *cobra.Command) string {
	rest := []string{""}
	add := func(text string) { rest = append(rest, show.Fold(text, screenColumns)...) }
	add("usage: " + usageLine(c))
	if c.Short != "" {
		add("  " + c.Short)
	}
	items := helpItems(c)
	if sections, long := helpSections[c.CommandPath()]; long {
		rest = append(rest, "")
		for _, s := range sections {
			add(s.heading + ":")
			add("  " + namesIn(s, c))
		}
	} else if len(items) > 0 {
		rest = append(append(rest, ""), listUnder(show.Style{ASCII: true, Columns: screenColumns}, sectionsOf(c, items), items)...)
	}
	rest = append(rest, "", c.CommandPath()+" --help says more.")
	lines := []string{"examples:"}
	for _, example := range examplesOf(c) {
		if len(lines)+len(example)+len(rest) <= screenRows {
			lines = append(lines, example...)
		}
	}
	return strings.Join(slices.Concat(lines, rest), "\n") + "\n"
}

func usageLine(c *cobra.Command) string { return strings.TrimSuffix(c.CommandPath(), c.Name()) + c.Use }

func namesIn(s section, c *cobra.Command) string {
	if c.HasSubCommands() {
		return strings.Join(s.names, " ")
	}
	return "--" + strings.Join(s.names, " --")
}

// examplesOf gives the lines of each example. What the long help says beside one is a comment here.
func examplesOf(c *cobra.Command) (all [][]string) {
	for _, command := range plainExamples[c.CommandPath()] {
		all = append(all, []string{"  " + command})
	}
	for line := range strings.SplitSeq(c.Example, "\n") {
		if !strings.HasPrefix(line, "  soak ") {
			continue
		}
		command, what, _ := strings.Cut(strings.TrimSpace(line), "  ")
		example := []string{"  " + command}
		if what = strings.TrimSpace(what); what != "" {
			example = []string{"  # " + what, "  " + command}
		}
		if !slices.ContainsFunc(example, func(line string) bool { return len(line) > screenColumns }) {
			all = append(all, example)
		}
	}
	return all
}
