package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strings"
)

// mutant is one small change to one condition.
type mutant struct {
	File     string `json:"file"`
	Line     int    `json:"line"`
	Function string `json:"function"`
	Was      string `json:"was"`
	Is       string `json:"is"`

	from, to int // bytes of Was in the file
	nth      int // tells equal conditions of one function apart
}

// id does not change when other code does, so a draw can be repeated on a later commit.
func (m mutant) id() string { return m.rank(0)[:8] }

func (m mutant) rank(draw uint64) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendln(nil, draw, m.File, m.Function, m.Was, m.Is, m.nth)))
}

func (m mutant) apply(source []byte) []byte {
	return slices.Concat(source[:m.from], []byte(m.Is), source[m.to:])
}

// shuffle orders mutants by the number of a draw.
func shuffle(all []mutant, draw uint64) {
	slices.SortFunc(all, func(a, b mutant) int { return cmp.Compare(a.rank(draw), b.rank(draw)) })
}

// slips are the operators that people write by mistake.
var slips = map[token.Token]token.Token{
	token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR,
	token.EQL: token.NEQ, token.NEQ: token.EQL, token.LAND: token.LOR, token.LOR: token.LAND,
}

// mutantsOf lists the changes to a file's conditions: another operator, or a forgotten operand.
// It leaves out injected bugs, and comparisons with nil, whose mutants only crash.
func mutantsOf(file string, source []byte) ([]mutant, error) {
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, file, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	offset := func(p token.Pos) int { return files.Position(p).Offset }
	text := func(n ast.Node) string { return string(source[offset(n.Pos()):offset(n.End())]) }
	var out []mutant
	for _, d := range parsed.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		seen := map[string]int{}
		ast.Inspect(function, func(n ast.Node) bool {
			if branch, ok := n.(*ast.IfStmt); ok && strings.Contains(text(branch.Cond), "bugs.") {
				return false
			}
			e, ok := n.(*ast.BinaryExpr)
			if !ok {
				return true
			}
			was, x, y := text(e), text(e.X), text(e.Y)
			slip, condition := slips[e.Op]
			if !condition || y == "nil" || strings.Contains(was, "bugs.") {
				return !condition
			}
			changes := []string{fmt.Sprintf("((%s) %s (%s))", x, slip, y)}
			if e.Op == token.LAND || e.Op == token.LOR {
				// The operand stays in the text, or the compiler would miss its variables.
				neutral := map[token.Token]string{token.LAND: "true ||", token.LOR: "false &&"}[e.Op]
				changes = append(changes, fmt.Sprintf("%s %s (%s (%s))", x, e.Op, neutral, y), fmt.Sprintf("(%s (%s)) %s %s", neutral, x, e.Op, y))
			} else {
				changes[0] = fmt.Sprintf("%s %s %s", x, slip, y)
			}
			seen[was]++
			for _, is := range changes {
				out = append(out, mutant{
					File: file, Line: files.Position(e.Pos()).Line, Function: function.Name.Name, Was: was, Is: is,
					from: offset(e.Pos()), to: offset(e.End()), nth: seen[was],
				})
			}
			return true
		})
	}
	return out, nil
}
