package checkers

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestNoCheckerAsksForTheKindOfCluster(t *testing.T) {
	questions := []string{"Outside", "LogRead", "Attached", "Server", "Driver"}
	knowing := []string{"internal/judge/traits.go", "internal/judge/needs.go"}
	files := token.NewFileSet()
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Name() == "judgetest" { // it builds runs of each kind
			return filepath.SkipDir
		}
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || slices.Contains(knowing, filepath.ToSlash(path)) {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for n := range ast.Preorder(file) {
			if s, ok := n.(*ast.SelectorExpr); ok && slices.Contains(questions, s.Sel.Name) {
				t.Errorf("%s asks for %s: name what it needs in traits.go or needs.go", files.Position(s.Pos()), s.Sel.Name)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
