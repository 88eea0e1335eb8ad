package arch

import (
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

// results/ holds both packages and the folders of runs, so the files that ignore the runs must name
// each package. One that they miss builds on its author's machine, and nowhere else.
func TestNoPackageOfResultsIsIgnored(t *testing.T) {
	needed, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "soak/cmd/soak").Output()
	if err != nil {
		t.Fatal(err)
	}
	for file, form := range map[string]string{".gitignore": "!/results/NAME/", ".dockerignore": "!results/NAME"} {
		text, err := os.ReadFile(path.Join("../..", file))
		if err != nil {
			t.Fatal(err)
		}
		lines := strings.Fields(string(text))
		for _, pkg := range strings.Fields(string(needed)) {
			below, inResults := strings.CutPrefix(pkg, "soak/results/")
			folder, _, _ := strings.Cut(below, "/")
			if want := strings.Replace(form, "NAME", folder, 1); inResults && !slices.Contains(lines, want) {
				t.Errorf("%s lacks the line %s, so it leaves out the package %s", file, want, pkg)
			}
		}
	}
}
