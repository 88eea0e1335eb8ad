package checkers

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A family hands out its entries and constants, and so no state. An entry that the table lacks
// would pass its own tests, and judge no run.
func TestFamiliesExportLittleButTheEntriesOfTheTable(t *testing.T) {
	allowed := []string{"topics.Window", "topics.WindowOperation", "topics.Unexplained", "coverage.SettingsCaveat", "coverage.MixedCaveat", "resources.OfNight"}
	paths, err := filepath.Glob("internal/*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	var entries []string
	for _, path := range paths {
		family := filepath.Base(filepath.Dir(path))
		if slices.Contains([]string{"index", "judge", "judgetest"}, family) || strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for name, value := range exportedBy(file) {
			switch name = family + "." + name; {
			case strings.HasPrefix(value, "&judge.Entry{"):
				entries = append(entries, name)
			case !slices.Contains(allowed, name):
				t.Errorf("%s is exported, but is no entry and no constant: share it through judge", name)
			}
		}
	}
	if len(entries) != len(shipped) {
		t.Errorf("the table in catalogue.go has %d lines, but there are %d entries: %s", len(shipped), len(entries), entries)
	}
}

// exportedBy are a file's exported functions, types and variables, each variable with its value.
func exportedBy(file *ast.File) map[string]string {
	found := map[string]string{}
	add := func(name *ast.Ident, value string) {
		if name.IsExported() {
			found[name.Name] = value
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File:
			return true
		case *ast.GenDecl:
			return n.Tok != token.CONST
		case *ast.FuncDecl:
			if n.Recv == nil {
				add(n.Name, "")
			}
		case *ast.TypeSpec:
			add(n.Name, "")
		case *ast.ValueSpec:
			for i, name := range n.Names {
				if add(name, ""); i < len(n.Values) {
					add(name, types.ExprString(n.Values[i]))
				}
			}
		}
		return false
	})
	return found
}
