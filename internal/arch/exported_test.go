package arch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// exportedNames lists, sorted, what another module can use of the module in root: the exported
// names of its importable packages, and the exported fields and methods of each type that these
// lead to, even if that type is internal. It only parses, so it sees the files of all platforms.
func exportedNames(root fs.FS) ([]string, error) {
	files, err := libraryFiles(root)
	if err != nil {
		return nil, err
	}
	s := surface{
		packages: map[string]string{}, declared: map[string][]declaration{}, methods: map[string][]declaration{},
		reached: map[string]bool{}, lines: map[string]bool{},
	}
	for _, f := range files {
		s.index(f)
	}
	for name, all := range s.declared {
		for _, d := range all {
			if ast.IsExported(d.name) && !slices.Contains(strings.Split(d.in.folder, "/"), "internal") {
				s.list(name, d.kind, d.doc)
				s.reach(name)
			}
		}
	}
	return slices.Sorted(maps.Keys(s.lines)), nil
}

type source struct {
	*ast.File
	folder string
}

// libraryFiles parses a module without its tests, its commands and the modules inside it.
func libraryFiles(root fs.FS) (files []source, err error) {
	err = fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if d.IsDir() {
			if _, err := fs.Stat(root, name+"/go.mod"); err == nil || d.Name() == "testdata" || d.Name()[0] == '.' {
				return fs.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil && f.Name.Name != "main" {
			files = append(files, source{f, path.Dir(name)})
		}
		return err
	})
	return files, err
}

type declaration struct {
	name, kind string
	doc        *ast.CommentGroup
	shape      ast.Expr // its type, or else the value that gives it one
	in         source
}

// surface finds the exported names. A full name is "folder.Name".
type surface struct {
	packages map[string]string        // their names, by folder
	declared map[string][]declaration // by full name; one for each platform
	methods  map[string][]declaration // by the full name of their type
	reached  map[string]bool
	lines    map[string]bool
}

func (s *surface) index(f source) {
	s.packages[f.folder] = f.Name.Name
	add := func(to map[string][]declaration, key string, d declaration) {
		to[f.folder+"."+key] = append(to[f.folder+"."+key], d)
	}
	for _, d := range f.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil {
				add(s.declared, d.Name.Name, declaration{d.Name.Name, "func", d.Doc, d.Type, f})
			} else if d.Name.IsExported() {
				add(s.methods, typeName(d.Recv.List[0].Type), declaration{d.Name.Name, "method", d.Doc, d.Type, f})
			}
		case *ast.GenDecl:
			for _, each := range declarationsOf(d, f) {
				add(s.declared, each.name, each)
			}
		}
	}
}

func declarationsOf(group *ast.GenDecl, f source) (all []declaration) {
	var shape ast.Expr // a constant without type and value repeats the one before
	for _, spec := range group.Specs {
		doc := group.Doc
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			if spec.Doc != nil {
				doc = spec.Doc
			}
			all = append(all, declaration{spec.Name.Name, "type", doc, spec.Type, f})
		case *ast.ValueSpec:
			if spec.Doc != nil {
				doc = spec.Doc
			}
			for i, name := range spec.Names {
				if spec.Type != nil {
					shape = spec.Type
				} else if i < len(spec.Values) {
					shape = spec.Values[i]
				}
				all = append(all, declaration{name.Name, group.Tok.String(), doc, shape, f})
			}
		}
	}
	return all
}

// typeName is the T of a receiver or an embedded field, such as *p.T[int].
func typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.StarExpr:
		return typeName(e.X)
	case *ast.IndexExpr:
		return typeName(e.X)
	case *ast.IndexListExpr:
		return typeName(e.X)
	}
	return ""
}

func (s *surface) list(name, kind string, doc *ast.CommentGroup) {
	if strings.Contains("\n\n"+doc.Text(), "\n\nDeprecated: ") {
		kind += ", deprecated"
	}
	s.lines[name+" "+kind] = true
}

// reach lists the fields and methods that a name leads to.
func (s *surface) reach(name string) {
	if s.reached[name] {
		return
	}
	s.reached[name] = true
	for _, d := range s.declared[name] {
		s.follow(name, d.shape, d.in)
	}
	for _, m := range s.methods[name] {
		s.list(name+"."+m.name, m.kind, m.doc)
		s.follow(name+"."+m.name, m.shape, m.in)
	}
}

// follow reaches the names in the type of owner. Of a value, it follows only what decides its type.
func (s *surface) follow(owner string, shape ast.Expr, in source) {
	ast.Inspect(shape, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			s.reach(in.folder + "." + n.Name)
		case *ast.SelectorExpr:
			s.reach(s.imported(in, typeName(n.X)) + "." + n.Sel.Name)
		case *ast.StructType:
			s.members(owner, "field", n.Fields, in)
		case *ast.InterfaceType:
			s.members(owner, "method", n.Methods, in)
		case *ast.Field:
			s.follow(owner, n.Type, in)
		case *ast.CompositeLit:
			s.follow(owner, n.Type, in)
		case *ast.FuncLit:
			s.follow(owner, n.Type, in)
		case *ast.CallExpr:
			s.follow(owner, n.Fun, in)
		default:
			return true
		}
		return false
	})
}

func (s *surface) members(owner, kind string, all *ast.FieldList, in source) {
	for _, m := range all.List {
		if len(m.Names) == 0 {
			if name := typeName(m.Type); ast.IsExported(name) {
				s.list(owner+"."+name, "embedded", m.Doc)
			}
			s.follow(owner, m.Type, in)
		}
		for _, name := range m.Names {
			if name.IsExported() {
				s.list(owner+"."+name.Name, kind, m.Doc)
				s.follow(owner+"."+name.Name, m.Type, in)
			}
		}
	}
}

// imported is the folder of the package that a file knows by a name; "" if it is of another module.
func (s *surface) imported(in source, name string) string {
	for _, i := range in.Imports {
		folder, ours := strings.CutPrefix(strings.Trim(i.Path.Value, `"`), "soak/")
		if ours && (i.Name == nil && s.packages[folder] == name || i.Name != nil && i.Name.Name == name) {
			return folder
		}
	}
	return ""
}
