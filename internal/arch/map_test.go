package arch

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheTableOfProductsNamesEveryPackage(t *testing.T) {
	root := filepath.Join("..", "..")
	page, err := os.ReadFile(filepath.Join(root, "docs", "architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	var named []string
	_, section, _ := strings.Cut(string(page), "| product | packages |\n")
	table, _, _ := strings.Cut(section, "\n\n")
	for _, match := range regexp.MustCompile("`([a-z0-9/]+)`").FindAllStringSubmatch(table, -1) {
		named = append(named, match[1])
		if _, err := os.Stat(filepath.Join(root, match[1])); err != nil {
			t.Errorf("docs/architecture.md names %s, which does not exist", match[1])
		}
	}
	for folder := range headers(t) {
		includes := func(parent string) bool { return strings.HasPrefix(folder+"/", parent+"/") }
		if !slices.ContainsFunc(named, includes) {
			t.Errorf("%s belongs to no product in docs/architecture.md", folder)
		}
	}
}
