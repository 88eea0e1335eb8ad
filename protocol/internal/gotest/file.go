package gotest

import (
	_ "embed"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"strings"
)

// helperSource has no imports. A test gets only the declarations that it needs.
//
//go:embed helpers.go.txt
var helperSource string

var (
	standardImports = []string{
		"bytes", "cmp", "crypto/rand", "encoding/binary", "errors", "fmt", "hash/crc32", "io", "net",
		"os", "os/exec", "reflect", "slices", "strings", "testing", "time",
	}
	franzImports = []string{
		"github.com/twmb/franz-go/pkg/kerr", "github.com/twmb/franz-go/pkg/kgo", "github.com/twmb/franz-go/pkg/kmsg",
	}
)

// Write gives one file with the tests, which need different names. It changes the requests and
// restores them, so nobody else may use them meanwhile.
func Write(tests ...Test) (string, error) {
	body := ""
	for _, test := range tests {
		function, err := writeFunction(test)
		if err != nil {
			return "", fmt.Errorf("writing the test %q: %w", test.Name, err)
		}
		body += function + "\n"
	}
	used, err := undeclaredIn(body)
	if err != nil {
		return "", err
	}
	body, err = withHelpers(body, used)
	if err != nil {
		return "", err
	}
	imports := importsOf(standardImports, used) + "\n" + importsOf(franzImports, used)
	source, err := format.Source([]byte("package bug_test\n\nimport (\n" + imports + ")\n\n" + body))
	return string(source), err
}

func importsOf(paths []string, used map[string]bool) (lines string) {
	for _, p := range paths {
		if used[path.Base(p)] {
			lines += fmt.Sprintf("%q\n", p)
		}
	}
	return lines
}

// withHelpers appends the helpers that are used, and adds the names that those use.
func withHelpers(body string, used map[string]bool) (string, error) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "", helperSource, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	texts := make([]string, len(file.Decls))
	for grown := true; grown; {
		grown = false
		from := file.Name.End()
		for i, decl := range file.Decls {
			text := helperSource[files.Position(from).Offset:files.Position(decl.End()).Offset]
			from = decl.End()
			if texts[i] != "" || !used[declaredName(decl)] {
				continue
			}
			more, err := undeclaredIn(text)
			if err != nil {
				return "", err
			}
			maps.Copy(used, more)
			texts[i], grown = text, true
		}
	}
	return body + "// The rest is the same for any test." + strings.Join(texts, "") + "\n", nil
}

func declaredName(decl ast.Decl) string {
	if function, is := decl.(*ast.FuncDecl); is {
		return function.Name.Name
	}
	spec := decl.(*ast.GenDecl).Specs[0]
	if value, is := spec.(*ast.ValueSpec); is {
		return value.Names[0].Name
	}
	return spec.(*ast.TypeSpec).Name.Name
}

// undeclaredIn finds the packages, helpers and variables that declarations take from elsewhere.
func undeclaredIn(declarations string) (map[string]bool, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", "package p\n"+declarations, 0)
	if err != nil {
		return nil, fmt.Errorf("the test is no Go: %w", err)
	}
	names := map[string]bool{}
	for _, ident := range file.Unresolved { //nolint:staticcheck // go/types would need the imports
		names[ident.Name] = true
	}
	return names, nil
}
