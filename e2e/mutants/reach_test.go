package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestProbesReportOtherAnswersAndChangeNone(t *testing.T) {
	source := []byte("package main\n\nfunc main() {\n\tvar a []int\n\tif len(a) > 0 && a[0] < 5 {\n\t\tprintln(\"taken\")\n\t}\n\tprintln(\"done\")\n}\n")
	mutants, err := mutantsOf("main.go", source)
	file := filepath.Join(t.TempDir(), "main.go")
	if err == nil {
		err = os.WriteFile(file, probed(source, mutants), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "run", file).CombinedOutput()
	if said := string(out); err != nil || strings.Contains(said, "taken") || !strings.Contains(said, "done") {
		t.Fatalf("%v: %s", err, out)
	}
	for _, m := range mutants {
		// The others never come to a[0], or give the same answer.
		want := m.Is == "len(a) >= 0" || strings.HasPrefix(m.Is, "((") || strings.HasPrefix(m.Is, "(true")
		if strings.Contains(string(out), m.id()) != want {
			t.Errorf("%s: want a report: %v", m.Is, want)
		}
	}
}
