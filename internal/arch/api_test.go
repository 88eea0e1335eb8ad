package arch

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var update = flag.Bool("update", false, "write api.txt anew")

const apiHead = "# What other modules can use. Released names are kept for good. `make api` writes this list.\n"

func TestTheListOfExportedNamesIsCurrent(t *testing.T) {
	names, err := exportedNames(os.DirFS(filepath.Join("..", "..")))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile("api.txt")
	if err != nil {
		t.Fatal(err)
	}
	reasons := listedNames(string(text))
	if *update {
		renewed, err := renewList(reasons, names, os.Getenv("WHY"))
		if err == nil {
			err = os.WriteFile("api.txt", []byte(renewed), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
		return
	}
	if changes := differences(slices.Sorted(maps.Keys(reasons)), names); changes != "" {
		t.Errorf("internal/arch/api.txt is stale. Unexport what no other package needs, then run `make api`:\n%s", changes)
	}
}

const beforeReason = " # "

// usersPackages may grow without a reason.
var usersPackages = []string{"soaktest", "run", "history", "checkers"}

// listedNames has the recorded reason of each name, which may be "".
func listedNames(text string) map[string]string {
	reasons := map[string]string{}
	for line := range strings.Lines(text) {
		name, why, _ := strings.Cut(strings.TrimSpace(line), beforeReason)
		if name != "" && !strings.HasPrefix(name, "#") {
			reasons[name] = why
		}
	}
	return reasons
}

// renewList keeps the old reasons, and records why for each new name that is not meant for users.
func renewList(reasons map[string]string, names []string, why string) (string, error) {
	var lines, unexplained []string
	for _, name := range names {
		reason, listed := reasons[name]
		if !listed {
			reason, listed = reasons[strings.TrimSuffix(name, ", deprecated")]
		}
		if pkg, _, _ := strings.Cut(name, "."); !listed && !slices.Contains(usersPackages, pkg) {
			reason, unexplained = why, append(unexplained, name)
		}
		lines = append(lines, strings.TrimSuffix(name+beforeReason+reason, beforeReason))
	}
	if why == "" && len(unexplained) > 0 {
		return "", fmt.Errorf("move these under internal/, or give a reason with make api WHY='…':\n%s", strings.Join(unexplained, "\n"))
	}
	return apiHead + strings.Join(lines, "\n") + "\n", nil
}

func TestANewNameNeedsAReasonUnlessItIsForUsers(t *testing.T) {
	old := listedNames("chaos.Old func # drivers share it\r\n")
	names := []string{"chaos.Old func, deprecated", "run.New func", "run/launch.New func"}
	if _, err := renewList(old, names, ""); err == nil || !strings.HasSuffix(err.Error(), ":\nrun/launch.New func") {
		t.Errorf("without a reason: %v", err)
	}
	want := apiHead + "chaos.Old func, deprecated # drivers share it\nrun.New func\nrun/launch.New func # pods call it\n"
	if got, err := renewList(old, names, "pods call it"); err != nil || got != want {
		t.Errorf("%v:\n%s", err, got)
	}
}

// differences has a line for each name that only one of the lists has.
func differences(was, is []string) string {
	var out strings.Builder
	only := func(sign string, these, others []string) {
		others = slices.Sorted(slices.Values(others))
		for _, name := range these {
			if _, found := slices.BinarySearch(others, name); !found {
				out.WriteString(sign + name + "\n")
			}
		}
	}
	only("- ", was, is)
	only("+ ", is, was)
	return out.String()
}

func TestBothAdditionsAndRemovalsMakeTheListStale(t *testing.T) {
	if got := differences([]string{"c", "a"}, []string{"a", "b"}); got != "- c\n+ b\n" {
		t.Errorf("got %q", got)
	}
}

func tree(files map[string]string) fs.FS {
	all := fstest.MapFS{}
	for name, text := range files {
		all[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return all
}

func TestTheListHasWhatAnotherModuleCanReach(t *testing.T) {
	got, err := exportedNames(tree(map[string]string{
		"go.mod": "module soak",
		"run/a.go": `package run
			import ("io"; j "soak/internal/judge"; "soak/internal/v2")
			type Verdict = j.Verdict
			const Holds = j.Holds
			var Default, hidden = named.New(), j.Unreached{}
			type List[T any] struct { Items, More []T; base; secret j.Unreached; Limits struct{ Most int } }
			func (l *List[T]) Last() T
			func (l *List[T]) grow() j.Unreached
			type base struct{ Promoted int }
			type Sink interface { io.Closer; Put(Unreached int); private() }
			type unreached struct{ Field int }
			func (unreached) Method()
			// Deprecated: use Sink.
			func Old() *result { return j.Unreached{} }
			type result struct{ Code int }`,
		"run/a_linux.go":  "package run\nfunc OnEach()",
		"run/a_darwin.go": "package run\nfunc OnEach()",
		"internal/judge/a.go": `package judge
			type Verdict struct{ Facts map[string][]Fact }
			type Fact struct{ Next *Fact }
			type Outcome int
			const ( Violated Outcome = iota; Holds )
			func (Outcome) String() string
			type Unreached struct{ Field int }`,
		"internal/v2/a.go":  "package named\nfunc New() Thing\ntype Thing struct{ Size int }",
		"run/a_test.go":     "package run\nfunc TestOnly()",
		"run/testdata/a.go": "not Go",
		"cmd/soak/main.go":  "package main\nfunc Command()",
		"examples/go.mod":   "module other",
		"examples/a.go":     "package other\nfunc Elsewhere()",
	}))
	want := []string{
		"internal/judge.Fact.Next field",
		"internal/judge.Outcome.String method",
		"internal/judge.Verdict.Facts field",
		"internal/v2.Thing.Size field",
		"run.Default var",
		"run.Holds const",
		"run.List type",
		"run.List.Items field",
		"run.List.Last method",
		"run.List.Limits field",
		"run.List.Limits.Most field",
		"run.List.More field",
		"run.Old func, deprecated",
		"run.OnEach func",
		"run.Sink type",
		"run.Sink.Closer embedded",
		"run.Sink.Put method",
		"run.Verdict type",
		"run.base.Promoted field",
		"run.result.Code field",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%v\n%s", err, differences(want, got))
	}
}
