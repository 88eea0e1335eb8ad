package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const kmsgImport = `"github.com/twmb/franz-go/pkg/kmsg"`

// requestBuilders may construct kmsg requests. The probe, the search and the families send
// requests that no client would, and the broker decodes into them.
var requestBuilders = []string{"internal/kafka/…", "protocol/probe", "protocol/search", "protocol/internal/families", "broker/…"}

var (
	requestType        = regexp.MustCompile(`^\w+Request$`)
	requestConstructor = regexp.MustCompile(`^New\w+Request$`)
)

// builtRequests lists the places where a file constructs a kmsg request: by a constructor, a
// literal, new, or a variable or field that holds one by value.
func builtRequests(file *ast.File) []ast.Node {
	kmsg := ""
	for _, spec := range file.Imports {
		if spec.Path.Value != kmsgImport {
			continue
		}
		kmsg = "kmsg"
		if spec.Name != nil {
			kmsg = spec.Name.Name
		}
	}
	named := func(e ast.Expr, pattern *regexp.Regexp) bool {
		selector, is := e.(*ast.SelectorExpr)
		if !is {
			return false
		}
		pkg, is := selector.X.(*ast.Ident)
		return is && pkg.Name == kmsg && pattern.MatchString(selector.Sel.Name)
	}
	var found []ast.Node
	ast.Inspect(file, func(n ast.Node) bool {
		builds := false
		switch n := n.(type) {
		case *ast.SelectorExpr:
			builds = named(n, requestConstructor)
		case *ast.CompositeLit:
			builds = named(n.Type, requestType)
		case *ast.ValueSpec:
			builds = named(n.Type, requestType)
		case *ast.Field:
			builds = named(n.Type, requestType)
		case *ast.CallExpr:
			fun, is := n.Fun.(*ast.Ident)
			builds = is && fun.Name == "new" && named(n.Args[0], requestType)
		}
		if builds {
			found = append(found, n)
		}
		return true
	})
	return found
}

// sourcesOfMainModule lists its Go files but tests, relative to root.
func sourcesOfMainModule(t *testing.T, root fs.FS) []string {
	t.Helper()
	var files []string
	err := fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if d.IsDir() {
			_, noModule := fs.Stat(root, path.Join(name, "go.mod"))
			if noModule == nil || d.Name() == "testdata" || strings.HasPrefix(d.Name(), ".") {
				return fs.SkipDir
			}
		} else if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
			files = append(files, name)
		}
		return nil
	})
	if err != nil || len(files) < 500 {
		t.Fatalf("found %d files: %v", len(files), err)
	}
	return files
}

func TestOnlyTheKafkaLayerBuildsRequests(t *testing.T) {
	root := os.DirFS("../..")
	for _, name := range sourcesOfMainModule(t, root) {
		exempt := func(pattern string) bool { return matches(pattern, path.Dir(name)) }
		if slices.ContainsFunc(requestBuilders, exempt) {
			continue
		}
		source, err := fs.ReadFile(root, name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(source), kmsgImport) {
			continue
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, name, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range builtRequests(file) {
			t.Errorf("%s constructs a Kafka request: use a builder of internal/kafka/request", fset.Position(n.Pos()))
		}
	}
}

func TestEachWayToBuildARequestIsFound(t *testing.T) {
	for source, want := range map[string]int{
		`var _ = k.NewPtrFetchRequest()`:                  1,
		`var _ = k.NewFetchRequest`:                       1,
		`var _ = &k.FetchRequest{}`:                       1,
		`var _ = new(k.FetchRequest)`:                     1,
		`var r k.FetchRequest`:                            1,
		`type client struct{ r k.FetchRequest }`:          1,
		`type client struct{ r *k.FetchRequest }`:         0,
		`var r k.Request = k.RequestForKey(1)`:            0,
		`var _ = k.FetchRequestTopic{}`:                   0,
		`var _ = k.NewRequestFormatter()`:                 0,
		`var _ = r.(*k.FetchRequest)`:                     0,
		`var _, _ = core.ClientRequest{}, NewMyRequest()`: 0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; import k "+kmsgImport+"; "+source, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(builtRequests(file)); got != want {
			t.Errorf("%s: found %d, want %d", source, got, want)
		}
	}
}
