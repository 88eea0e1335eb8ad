package promise

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"testing"
)

// withoutSoaksTests stands in for examples/workload/runs_test.go of 0.9.0. That file tested Soak
// itself, through names that are not public. The example's own tests call two of its functions.
const withoutSoaksTests = `package ends_test

import "testing"
import "soak/checkers"

func registerVariants() {}

var expect func(*testing.T, *checkers.Report, string, checkers.Outcome) checkers.Verdict
`

func TestTheExamplesOfTheReleaseCompile(t *testing.T) {
	if *program == "" || *record {
		t.Skip("it is for make promise")
	}
	source, err := filepath.Abs("../..")
	must(t, err)
	sums, err := os.ReadFile(filepath.Join(source, "go.sum"))
	must(t, err)

	files := releasedFiles(t, "examples")
	files["examples/workload/runs_test.go"] = []byte(withoutSoaksTests)
	dir := t.TempDir()
	var modules []string
	for name, text := range files {
		file := filepath.Join(dir, name)
		switch path.Base(name) {
		case "go.mod":
			modules = append(modules, filepath.Dir(file))
		case "go.sum":
			text = append(text, sums...) // today's source may need other libraries
		}
		must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		must(t, os.WriteFile(file, text, 0o644))
	}
	if len(modules) == 0 {
		t.Fatal("the release has no module in examples/")
	}
	for _, module := range modules {
		runGo(t, module, "mod", "edit", "-replace", "soak="+source)
		// This compiles all packages and their tests, and links nothing.
		runGo(t, module, "list", "-mod=mod", "-export", "-test", "./...")
	}
}

func runGo(t *testing.T, dir string, args ...string) {
	t.Helper()
	command := exec.Command("go", args...)
	command.Dir = dir
	if out, err := command.CombinedOutput(); err != nil {
		t.Errorf("in examples/%s, go %v: %v\n%s", filepath.Base(dir), args, err, out)
	}
}
