package arch

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

// imported lists the project's packages that files import.
func imported(files []*ast.File) (all []string) {
	for _, f := range files {
		for _, im := range f.Imports {
			if pkg, ours := strings.CutPrefix(strings.Trim(im.Path.Value, `"`), "soak/"); ours {
				all = append(all, pkg)
			}
		}
	}
	return all
}

// A package that imports a single workload would have to change for each new one.
func TestOnlyTheCatalogueImportsAWorkload(t *testing.T) {
	const catalogue = "workloads/catalogue"
	packages := headers(t)
	shared := []string{"workloads/workload", "workloads/lane", "workloads/gen", "workloads/internal/actor"}
	single := slices.DeleteFunc(imported(packages[catalogue]), func(pkg string) bool { return slices.Contains(shared, pkg) })
	if !slices.Contains(single, "workloads/groups") {
		t.Fatalf("the catalogue's workloads are %v", single)
	}
	for part, files := range packages {
		for _, pkg := range imported(files) {
			writesItsSettings := part == "campaign/rehearsal" && pkg == "workloads/userclients"
			if part != catalogue && !writesItsSettings && slices.Contains(single, pkg) {
				t.Errorf("%s imports %s; it should ask the entry in %s", part, pkg, catalogue)
			}
		}
	}
}
