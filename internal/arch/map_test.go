package arch

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var quotedPath = regexp.MustCompile("`([a-z0-9/]+)`")

// tableOfArchitecture returns the quoted paths of each row of a table in docs/architecture.md.
func tableOfArchitecture(t *testing.T, firstHeading string) (rows [][]string) {
	_, rest, _ := strings.Cut(textAtRoot(t, "docs/architecture.md"), "\n| "+firstHeading+" |")
	table, _, _ := strings.Cut(rest, "\n\n")
	for line := range strings.Lines(table) {
		var paths []string
		for _, match := range quotedPath.FindAllStringSubmatch(line, -1) {
			paths = append(paths, match[1])
		}
		if len(paths) > 0 {
			rows = append(rows, paths)
		}
	}
	return rows
}

func TestTheTableOfFoldersHasTheLayersInTheirOrder(t *testing.T) {
	packages := headers(t)
	var listed []string
	for _, row := range tableOfArchitecture(t, "folder") {
		folder := row[0]
		listed = append(listed, folder)
		for _, name := range row[1:] {
			if name != folder && packages[path.Join(folder, name)] == nil {
				t.Errorf("docs/architecture.md names %s/%s, which is no package", folder, name)
			}
		}
	}
	slices.Reverse(listed)
	isNoProduct := func(layer string) bool { return slices.Contains([]string{"docs", "e2e", "examples", "tools"}, layer) }
	want := slices.DeleteFunc(slices.Clone(layers), isNoProduct)
	if !slices.Equal(listed, want) {
		t.Errorf("from the bottom, docs/architecture.md lists %v, want %v", listed, want)
	}
}

func TestANewPackageOfInternalJoinsAGroup(t *testing.T) {
	allowed := []string{"arch", "concurrent", "released", "version"}
	for _, row := range tableOfArchitecture(t, "group of `internal`") {
		allowed = append(allowed, row[0])
	}
	entries, err := os.ReadDir("..")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.IsDir() && !slices.Contains(allowed, entry.Name()) {
			t.Errorf("move internal/%s into a group of docs/architecture.md, or to its only user", entry.Name())
		}
	}
}
