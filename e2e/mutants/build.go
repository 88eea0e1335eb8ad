package main

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

//go:embed testdata/mutation.go
var theSwitch []byte

// edit replaces bytes of a file. order sorts the edits that begin at the same byte.
type edit struct {
	from, to, order int
	text            string
}

// around puts text before and after a node. A greater depth lies further inside.
func (s *source) around(n ast.Node, before, after string, depth int) []edit {
	from, to := s.offset(n.Pos()), s.offset(n.End())
	return []edit{{from, from, depth, before}, {to, to, -depth, after}}
}

// edited is the file with these edits, and with the import of the switch. No line moves.
func (s *source) edited(edits []edit) []byte {
	edits = slices.Concat(edits, s.around(s.tree.Name, "", `; import "soak/internal/mutation"`, 1))
	slices.SortFunc(edits, func(a, b edit) int { return cmp.Or(a.from-b.from, a.order-b.order) })
	var out []byte
	done := 0
	for _, e := range edits {
		out, done = append(append(out, s.text[done:e.from]...), e.text...), e.to
	}
	return append(out, s.text[done:]...)
}

// tree is the source of one Soak.
type tree struct {
	root     string
	searches bool // it has generated sequences
	files    []*source
	mutants  []mutant
}

// load reads the broker, and the packages that run its nodes.
func load(ctx context.Context, root string) (*tree, error) {
	_, err := os.Stat(filepath.Join(root, "chaos/scenario/search.go"))
	t := &tree{root: root, searches: err == nil}
	patterns := []string{"./broker/...", "./chaos/sim"}
	if t.searches {
		patterns = append(patterns, "./protocol/searched")
	}
	loaded, err := packages.Load(&packages.Config{Context: ctx, Dir: root, Mode: packages.LoadSyntax}, patterns...)
	if err != nil || packages.PrintErrors(loaded) > 0 {
		return nil, errors.Join(errors.New("cannot load the broker; run this in the root of the repository"), err)
	}
	for _, p := range loaded {
		for i, file := range p.CompiledGoFiles {
			s := &source{name: strings.TrimPrefix(p.PkgPath, "soak/") + "/" + filepath.Base(file), tree: p.Syntax[i], fset: p.Fset, info: p.TypesInfo}
			if s.text, err = os.ReadFile(file); err != nil {
				return nil, err
			}
			if strings.HasPrefix(s.name, "broker/") && p.Name != "bugs" && !strings.HasSuffix(p.Name, "test") {
				s.mutate()
			}
			t.files, t.mutants = append(t.files, s), append(t.mutants, s.mutants...)
		}
	}
	return t, nil
}

// hooks returns the edits that work the switch, by file. In the simulator it is on only during the
// calls that run a node, since the simulator's own checks use the broker's packages too.
func (t *tree) hooks() (map[string][]edit, error) {
	type hook struct{ folder, text, before, after string }
	all := []hook{{"chaos/sim", "func (s *sim) answer(n *node, r *core.Response) ", "mutation.Sent(s.now, uint64(r.Conn), r.Kmsg); ", ""}}
	for call := range strings.FieldsSeq("disk.Open( core.New( .core.Step( .core.Ready( .dir.Do( .dir.Read( " +
		"wire.AppendPeer( wire.ReadPeer( wire.ParsePeer( wire.ParseRequest( wire.AppendResponse(") {
		all = append(all, hook{"chaos/sim", call, "mutation.InNode = true; ", "; mutation.InNode = false"})
	}
	if t.searches {
		all = append(all, hook{"protocol/searched", "func (v *Virtual) execute(", "defer mutation.Enter(v.shape.UnderTest)(); ", ""})
	}
	edits := map[string][]edit{}
	for _, h := range all {
		found := false
		for _, s := range t.files {
			if path.Dir(s.name) != h.folder {
				continue
			}
			for _, statement := range s.places(h.text) {
				edits[s.name], found = append(edits[s.name], s.around(statement, h.before, h.after, 1)...), true
			}
		}
		if !found {
			return nil, fmt.Errorf("%s no longer has %q; renew the hooks in e2e/mutants/build.go", h.folder, h.text)
		}
	}
	return edits, nil
}

// places are the simple statements with this text, or the first of the function that begins so.
func (s *source) places(text string) (found []ast.Node) {
	for n := range ast.Preorder(s.tree) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if strings.HasPrefix(s.of(n), text) {
				found = append(found, n.Body.List[0])
			}
		case *ast.AssignStmt, *ast.ExprStmt:
			if line, _, _ := strings.Cut(s.of(n), "\n"); strings.Contains(line, text) {
				found = append(found, n)
			}
		}
	}
	return found
}

// build makes one soak that has all the chosen mutants. The source tree stays as it is.
func (t *tree) build(ctx context.Context, dir string, chosen []mutant) (soak string, err error) {
	edits, err := t.hooks()
	if err != nil {
		return "", err
	}
	for _, m := range chosen {
		edits[m.File] = append(edits[m.File], m.edits...)
	}
	texts := map[string][]byte{"internal/mutation/mutation.go": theSwitch}
	for _, s := range t.files {
		if len(edits[s.name]) > 0 {
			texts[s.name] = s.edited(edits[s.name])
		}
	}
	replace := map[string]string{}
	for name, text := range texts {
		replace[name] = filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(replace[name], text, 0o600); err != nil {
			return "", err
		}
	}
	soak, overlay := filepath.Join(dir, "soak"), filepath.Join(dir, "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replace}) // strings always encode
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		return "", err
	}
	_, err = output(ctx, "go", "build", "-C", t.root, "-overlay", overlay, "-o", soak, "./cmd/soak")
	return soak, err
}

func output(ctx context.Context, program string, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", program, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out)), nil
}
