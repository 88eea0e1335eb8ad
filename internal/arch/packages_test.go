package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// headers are the doc comments and imports of the project's files but tests, by package folder.
func headers(t *testing.T) map[string][]*ast.File {
	t.Helper()
	root := filepath.Join("..", "..")
	found := map[string][]*ast.File{}
	err := filepath.WalkDir(root, func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && file != root && (d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".")) {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly|parser.ParseComments)
		rel, _ := filepath.Rel(root, file)
		folder := path.Dir(filepath.ToSlash(rel))
		found[folder] = append(found[folder], f)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(found) < 50 {
		t.Fatalf("only %d packages: the test looks in the wrong place", len(found))
	}
	return found
}

// The manual only lists the packages: `go doc` is where one learns what each is for.
func TestEveryPackageHasADocComment(t *testing.T) {
	for folder, files := range headers(t) {
		begins := "Package " + files[0].Name.Name + " "
		if files[0].Name.Name == "main" {
			begins = "Command "
		}
		if !slices.ContainsFunc(files, func(f *ast.File) bool { return strings.HasPrefix(f.Doc.Text(), begins) }) {
			t.Errorf("%s has no doc comment that begins with %q", folder, begins)
		}
	}
}
