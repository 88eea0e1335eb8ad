package arch

import (
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// rule says which of the project's packages a part may import. A name ending in /… stands for everything below.
type rule struct {
	part  string
	allow []string
}

// rules are tried in order; the first whose part matches decides. Imports go one way:
// cmd, soaktest, e2e → results → checkers → history; chaos → workloads → history; broker → history.
var rules = []rule{
	{"history", []string{"history/internal/quickjson"}},
	{"history/internal/quickjson", nil},
	{"internal/vfs", nil},
	{"internal/faultshim", []string{"internal/vfs"}},
	{"internal/nodedisk", nil},
	{"internal/version", nil},
	{"internal/usage", nil},
	{"internal/spare", nil},
	{"internal/meter", []string{"history", "internal/usage"}},
	{"results/internal/serverlog", []string{"history"}},
	{"internal/arch", nil},
	{"internal/released", nil},
	{"internal/standin", nil},
	{"internal/eachfield", nil},
	{"internal/longtest", nil},
	{"internal/operror", nil},
	{"broker/core", []string{"history", "broker/internal/…", "broker/meta", "broker/bugs", "broker/api", "broker/partlog/batch", "broker/partlog/producers"}},
	{"broker/meta", []string{"history", "broker/bugs"}},
	{"broker", []string{"history", "internal/vfs", "internal/faultshim", "internal/usage", "internal/version", "broker/…"}},
	{"broker/partlog/batch/batchtest", []string{"broker/partlog/batch", "internal/decompress"}},
	{"broker/partlog/batch", []string{"internal/decompress"}},
	{"broker/…", []string{"history", "internal/vfs", "internal/version", "broker", "broker/…"}},
	{"workloads/gen", []string{"history"}},
	{"internal/decompress", nil},
	{"workloads/protocol", []string{"history", "workloads/gen", "internal/decompress"}},
	{"workloads/connect", []string{"internal/operror", "internal/nearest", "workloads/connect/properties", "workloads/connect/stores"}},
	{"workloads/connect/properties", nil},
	{"workloads/connect/stores", nil},
	{"workloads/internal/kafkago", []string{"internal/operror", "workloads/connect", "workloads/protocol"}},
	{"workloads", []string{"internal/operror", "internal/spare", "history", "workloads/connect", "workloads/gen", "workloads/internal/kafkago", "workloads/protocol"}},
	{"internal/transition", []string{"history"}},
	{"chaos/situation", []string{"history", "chaos"}},
	{"checkers/internal/index", []string{"history"}},
	{"checkers", []string{"history", "chaos", "checkers/internal/index", "internal/groupstats", "chaos/situation"}},
	{"results/again", []string{"history"}},
	{"results/words", []string{"history", "chaos"}},
	{"results/narrate", []string{"history", "checkers", "results/words"}},
	{"internal/groupstats", []string{"history", "results/words"}},
	{"results/report", []string{"results/internal/serverlog", "internal/groupstats", "internal/operror", "results/narrate", "history", "chaos", "checkers", "internal/shell", "internal/version", "results/internal/histogram", "results/again", "results/words"}},
	{"results/measure", []string{"internal/groupstats", "history", "checkers", "results/internal/histogram"}},
	{"results/…", []string{"results/internal/serverlog", "internal/clientprotocol", "history", "checkers", "results", "results/…", "results/narrate", "internal/nearest", "internal/yamlfile"}},
	{"results", []string{"results/internal/serverlog", "internal/groupstats", "results/narrate", "history", "checkers", "internal/shell", "internal/version", "results/again", "results/report", "results/words"}},
	{"chaos", []string{"history"}},
	{"chaos/sim/simclient/…", []string{"chaos/sim/simclient/…", "internal/operror", "workloads/workload", "workloads/workload/…", "history", "workloads/gen", "workloads/protocol"}},
	{"chaos/sim/simclient", []string{"chaos/sim/simclient/…", "workloads/workload", "workloads/workload/…", "internal/operror", "history", "workloads/gen", "workloads/protocol"}},
	{"chaos/sim/…", []string{"chaos", "chaos/…", "workloads/…", "history", "internal/…", "broker/…"}},
	{"chaos/sim", []string{"chaos", "chaos/…", "workloads/…", "history", "internal/…", "broker/…"}},
	{"internal/nearest", nil},
	{"results/internal/histogram", nil},
	{"internal/shell", nil},
	{"internal/nodeprogram", []string{"internal/version"}},
	{"chaos/kubernetes", []string{"chaos", "chaos/docker/sidecar", "chaos/faults", "chaos/ping", "history", "internal/kubectl", "internal/nodeprogram"}},
	{"internal/kubectl", []string{"internal/shell"}},
	{"internal/yamlfile", []string{"internal/nearest"}},
	{"internal/tap", []string{"history"}},
	{"chaos/requests", []string{"chaos", "history", "internal/tap"}},
	{"internal/clientprotocol", nil},
	{"workloads/workload", []string{"history", "internal/yamlfile", "workloads/connect", "workloads/gen", "workloads/protocol"}},
	{"workloads/workload/…", []string{"history", "internal/clientprotocol", "workloads/workload", "workloads/workload/…", "internal/operror", "internal/tap", "internal/yamlfile", "workloads/…"}},
	{"chaos/internal/loop", []string{"history", "workloads/workload", "workloads/gen"}},
	{"chaos/runner", []string{"chaos", "chaos/runloop", "chaos/scenario", "history", "internal/spare", "internal/usage", "workloads/workload"}},
	{"chaos/scenario", []string{"internal/transition", "internal/clientprotocol", "workloads/workload", "workloads/catalogue", "chaos/situation", "internal/nearest", "internal/yamlfile", "chaos", "workloads/gen", "history"}},
	{"chaos/profiles/configfile", []string{"internal/yamlfile", "workloads/connect/properties"}},
	{"workloads/coordinator", []string{"internal/clientprotocol", "workloads/workload"}},
	{"chaos/reassign", []string{"chaos", "history", "workloads/connect", "workloads/gen"}},
	{"run/internal/readback", []string{"chaos", "history", "internal/nearest"}},
	{"chaos/profiles", []string{"chaos", "history", "chaos/profiles/configfile", "internal/yamlfile", "workloads/connect/properties"}},
	{"chaos/commands", []string{"chaos", "chaos/faults", "chaos/ping", "history", "internal/yamlfile"}},
	{"chaos/runloop", []string{"internal/transition", "chaos/internal/loop", "workloads/workload", "chaos/situation", "chaos", "chaos/scenario", "workloads/gen", "history"}},
	{"chaos/internal/admin", nil},
	{"chaos/inspect", []string{"chaos/internal/admin", "workloads/connect"}},
	{"chaos/outside", []string{"chaos", "workloads/connect", "history"}},
	{"chaos/attached", []string{"workloads/coordinator", "chaos/internal/loop", "chaos/scenario", "workloads/workload", "chaos", "chaos/internal/admin", "chaos/outside", "chaos/owner", "chaos/runloop", "workloads/connect", "workloads/gen", "history"}},
	{"chaos/undo", []string{"internal/kubectl", "chaos/kubernetes", "chaos", "chaos/commands", "chaos/docker", "chaos/guard", "chaos/owner", "internal/shell"}},
	{"chaos/…", []string{"internal/nodeprogram", "internal/nodedisk", "chaos/…", "chaos", "workloads", "workloads/connect", "workloads/gen", "history", "internal/version", "internal/usage", "internal/meter", "internal/faultshim"}},
	{"run/control", []string{"chaos", "chaos/…", "history", "run"}},
	{"run/platform", []string{"history", "internal/kubectl", "chaos/kubernetes", "chaos", "chaos/…", "internal/shell", "results", "workloads/connect"}},
	{"run/launch", []string{"broker/bugs", "workloads/coordinator", "chaos", "chaos/…", "history", "internal/yamlfile", "results", "run", "workloads/gen"}},
	{"run", []string{"chaos/reassign", "workloads/workload", "internal/clientprotocol", "chaos/requests", "workloads/coordinator", "run/platform", "internal/shell", "results/again", "chaos", "chaos/…", "run/internal/readback", "workloads", "workloads/connect", "results", "history", "broker/bugs", "internal/version"}},
	{"campaign/internal/jsonlines", nil},
	{"campaign/jobs", []string{"internal/kubectl", "internal/version"}},
	{"campaign/jobs/jobstest", []string{"internal/kubectl"}},
	{"campaign/pods", []string{"campaign", "chaos/sim", "checkers", "campaign/jobs", "internal/version", "results", "results/again", "results/gate"}},
	{"campaign/swarm", []string{"chaos", "chaos/scenario", "history", "workloads/coordinator", "internal/transition", "workloads/workload/…", "workloads/gen"}},
	{"campaign/servers", []string{"campaign", "chaos/scenario", "checkers", "history", "campaign/internal/jsonlines", "results/narrate", "campaign/swarm", "results"}},
	{"campaign", []string{"campaign/internal/jsonlines", "internal/transition", "workloads/workload", "chaos", "chaos/sim", "chaos/scenario", "checkers", "history", "results/words", "run", "broker/bugs", "results/narrate", "internal/usage", "internal/version"}},
	{"cmd/…", []string{"…"}},
	{"e2e", []string{"…"}},
	{"e2e/kafka/…", []string{"chaos/ports"}},
	{"e2e/bench", []string{"chaos/ports"}},
	{"e2e/…", nil},
	{"soaktest", []string{"run/launch", "results/narrate", "results", "results/report", "chaos/…", "chaos", "workloads/gen", "results/again", "checkers", "history", "run", "run/control", "broker/cli", "broker/bugs", "internal/shell"}},
}

func matches(pattern, pkg string) bool {
	if base, ok := strings.CutSuffix(pattern, "…"); ok {
		return strings.HasPrefix(pkg, base)
	}
	return pattern == pkg
}

// refused says why part may not import pkg (both without the module's name), or "".
func refused(part, pkg string) string {
	for _, r := range rules {
		if !matches(r.part, part) {
			continue
		}
		for _, a := range r.allow {
			if matches(a, pkg) {
				return ""
			}
		}
		return part + " may not import " + pkg
	}
	return part + " is in no rule: add it to internal/arch and docs/architecture.md"
}

// skipped reports whether a folder holds none of the project's packages.
func skipped(rel, name string) bool {
	return name == ".git" || name == "results" && rel != "results" || name == "testdata" || rel == "tools" || rel == "bin"
}

func TestImportsGoOneWay(t *testing.T) {
	root := filepath.Join("..", "..")
	seen := 0
	err := filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, file)
		if d.IsDir() {
			if skipped(rel, d.Name()) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		seen++
		part := path.Dir(filepath.ToSlash(rel))
		for _, im := range f.Imports {
			p, err := strconv.Unquote(im.Path.Value)
			if err != nil {
				return err
			}
			if pkg, ours := strings.CutPrefix(p, "soak/"); ours {
				if why := refused(part, pkg); why != "" {
					t.Errorf("%s: %s", filepath.ToSlash(rel), why)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if seen < 50 {
		t.Fatalf("only %d files seen: the test looks in the wrong place", seen)
	}
}

// A rule for one package must stand before the rule for all packages around it, or it never decides anything.
func TestEveryRuleCanMatch(t *testing.T) {
	for i, r := range rules {
		for _, before := range rules[:i] {
			if matches(before.part, strings.TrimSuffix(r.part, "…")) {
				t.Errorf("the rule of %s never matches: that of %s stands before it", r.part, before.part)
			}
		}
	}
}

func TestWrongArrowsAreRefused(t *testing.T) {
	for _, tc := range [][2]string{
		{"checkers", "chaos/runloop"}, {"history", "checkers"}, {"broker/core", "internal/vfs"}, {"broker/meta", "broker/core"}, {"chaos/process", "broker"},
		{"chaos/runloop", "chaos/runner"}, {"workloads/gen", "workloads"}, {"results", "chaos/runloop"}, {"chaos", "workloads"}, {"workloads/protocol", "workloads"}, {"chaos/sim/simclient", "workloads"},
		{"chaos/sim/simclient", "broker/core"}, {"nowhere", "history"},
	} {
		if refused(tc[0], tc[1]) == "" {
			t.Errorf("%s importing %s is let through", tc[0], tc[1])
		}
	}
	for _, tc := range [][2]string{{"cmd/soak", "broker/cli"}, {"broker/disk", "internal/vfs"}, {"chaos/runner", "chaos/runloop"}} {
		if why := refused(tc[0], tc[1]); why != "" {
			t.Error(why)
		}
	}
}
