package arch

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// layers are the top-level folders. Each imports only itself and those before it.
var layers = []string{
	"history", "internal", "workloads", "broker", "servers", "chaos", "drivers", "checkers", "results", "protocol",
	"run", "campaign", "soaktest", "docs", "cmd", "e2e", "examples", "tools",
}

// A limit narrows what a part may import of the project. A name that ends in /… stands for a
// package and all below it.
type limit struct {
	part        string
	only, never []string
	why         string
}

// All limits that match a package hold for it.
var limits = []limit{
	{part: "broker/…", never: []string{"workloads/…"},
		why: "the broker shares no code with the clients that test it"},
	{part: "broker/core", only: []string{"history", "broker/internal/…", "broker/meta", "broker/bugs", "broker/api", "broker/partlog/batch", "broker/partlog/producers"},
		why: "the core does no I/O"},
	{part: "broker/core", never: []string{"broker/internal/stored"},
		why: "the core does no I/O"},
	{part: "broker/meta", only: []string{"history", "broker/bugs"},
		why: "the core is built on it"},
	{part: "workloads/gen", only: []string{"history", "internal/kafka/operror"},
		why: "real and simulated clients share it"},
	{part: "workloads/protocol", only: []string{"history", "internal/…", "workloads/gen"},
		why: "real and simulated clients share it"},
	{part: "workloads/stage/…", never: []string{"workloads", "workloads/lane/live"},
		why: "simulated clients have no real connections"},
	{part: "chaos", only: []string{"history", "internal/…", "servers"},
		why: "checkers and reports read the table of faults"},
	{part: "chaos/runloop", only: []string{"history", "internal/…", "servers", "chaos", "chaos/transition", "chaos/loop", "chaos/internal/service", "chaos/scenario", "chaos/situation", "workloads/gen", "workloads/workload"},
		why: "it runs in real and in virtual time"},
	{part: "chaos/sim/internal/simclient/…", never: []string{"broker/…", "workloads"},
		why: "simulated clients reach the broker by messages alone"},
	{part: "checkers/…", only: []string{"history/…", "internal/…", "chaos", "chaos/situation", "checkers/…"},
		why: "a checker sees only the history"},
	{part: "checkers/internal/…", only: []string{"history/…", "internal/…", "chaos", "chaos/situation", "checkers/internal/judge", "checkers/internal/index"},
		why: "families of checkers share only what judge publishes"},
	{part: "checkers", never: []string{"checkers/internal/judgetest"},
		why: "it is for tests"},
	{part: "results/…", only: []string{"history/…", "internal/…", "chaos", "checkers", "results/…", "servers/upgrade"},
		why: "results come from the run folder alone, or from the plan of an upgrade"},
}

func matches(pattern, pkg string) bool {
	if base, ok := strings.CutSuffix(pattern, "/…"); ok {
		return pkg == base || strings.HasPrefix(pkg, base+"/")
	}
	return pattern == pkg
}

func layerOf(pkg string) int {
	top, _, _ := strings.Cut(pkg, "/")
	return slices.Index(layers, top)
}

// startsPrograms reports whether a package sees servers only from outside.
func startsPrograms(part string) bool {
	top, _, _ := strings.Cut(part, "/")
	return slices.Contains([]string{"servers", "chaos", "drivers"}, top) && !matches("chaos/sim/…", part)
}

// refused says why part may not import pkg, or "". Both are without the module's name.
func refused(part, pkg string) string {
	is := func(pattern string) bool { return matches(pattern, pkg) }
	switch {
	case layerOf(part) < 0:
		return "its top-level folder is not one of the layers"
	case layerOf(pkg) > layerOf(part):
		return "the layers are " + strings.Join(layers, " < ")
	case startsPrograms(part) && is("broker/…"):
		return "only the simulator holds the broker; drivers start any server as a program"
	}
	for _, l := range limits {
		if matches(l.part, part) && (slices.ContainsFunc(l.never, is) || l.only != nil && !slices.ContainsFunc(l.only, is)) {
			return l.why
		}
	}
	return ""
}

func TestImportsGoOneWay(t *testing.T) {
	packages := headers(t)
	for part, files := range packages {
		for _, f := range files {
			for _, im := range f.Imports {
				if pkg, ours := strings.CutPrefix(strings.Trim(im.Path.Value, `"`), "soak/"); ours && refused(part, pkg) != "" {
					t.Errorf("%s may not import %s: %s", part, pkg, refused(part, pkg))
				}
			}
		}
	}
	for _, l := range limits {
		if !slices.ContainsFunc(slices.Collect(maps.Keys(packages)), func(pkg string) bool { return matches(l.part, pkg) }) {
			t.Errorf("there is a limit for %s, which is no package", l.part)
		}
	}
}

func TestWrongImportsAreRefused(t *testing.T) {
	for _, c := range [][2]string{
		{"history", "checkers"}, {"internal/kafka/tap", "chaos"}, {"workloads/groups", "chaos/sim"}, {"checkers", "results/words"},
		{"run", "campaign"}, {"checkers", "chaos/runloop"}, {"broker/core", "internal/node/vfs"}, {"broker/meta", "broker/core"},
		{"broker", "workloads/protocol"}, {"drivers/process", "broker"}, {"chaos/runloop", "chaos/runner"},
		{"workloads/gen", "workloads"}, {"results", "chaos/runloop"}, {"chaos", "workloads"}, {"workloads/protocol", "workloads"},
		{"chaos/sim/internal/simclient", "workloads"}, {"chaos/sim/internal/simclient", "broker/core"}, {"nowhere", "history"},
		{"checkers/internal/groups", "checkers/internal/records"}, {"checkers/internal/judge", "checkers/internal/txn"},
	} {
		if refused(c[0], c[1]) == "" {
			t.Errorf("%s may import %s", c[0], c[1])
		}
	}
	for _, c := range [][2]string{{"cmd/soak", "broker/cli"}, {"broker/disk", "internal/node/vfs"}, {"chaos/runner", "chaos/runloop"}, {"chaos/sim", "broker/core"}} {
		if why := refused(c[0], c[1]); why != "" {
			t.Errorf("%s may not import %s: %s", c[0], c[1], why)
		}
	}
}
