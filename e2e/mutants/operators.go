package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"
)

// source is a file with its types.
type source struct {
	name string // from the root of the repository
	text []byte
	tree *ast.File
	fset *token.FileSet
	info *types.Info

	mutants  []mutant // an outer one comes before those inside it
	function string
	seen     map[[3]string]int
}

func (s *source) offset(p token.Pos) int { return s.fset.Position(p).Offset }
func (s *source) of(n ast.Node) string   { return string(s.text[s.offset(n.Pos()):s.offset(n.End())]) }

// mutate lists the mutants of the file's functions.
func (s *source) mutate() {
	s.seen = map[[3]string]int{}
	for _, d := range s.tree.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil && !injected.MatchString(f.Name.Name) {
			s.function = f.Name.Name
			dead := s.onlyWithBugs(f.Body)
			ast.PreorderStack(f.Body, nil, func(n ast.Node, parents []ast.Node) bool {
				return !dead[n] && (len(parents) == 0 || s.visit(n, parents[len(parents)-1]))
			})
		}
	}
}

// add records a mutant that puts text around a node. In before, ID stands for the mutant's id.
func (s *source) add(operator, was, is string, around ast.Node, before, after string, inside ...edit) {
	if injected.MatchString(was) {
		return
	}
	key := [3]string{s.function, was, is}
	s.seen[key]++
	m := mutant{File: s.name, Line: s.fset.Position(around.Pos()).Line, Function: s.function, Operator: operator, Was: was, Is: is, nth: s.seen[key]}
	m.ID = m.rank("0")[:8]
	m.edits = append(s.around(around, strings.Replace(before, "ID", "0x"+m.ID, 1), after, len(s.mutants)+1), inside...)
	s.mutants = append(s.mutants, m)
}

// visit adds the mutants of one node, and reports whether its parts may have more.
func (s *source) visit(n, parent ast.Node) bool {
	if e, ok := n.(ast.Expr); ok && s.info.Types[e].Value != nil {
		s.swapCode(e, parent)
		return false // the compiler may need a constant here
	}
	switch n := n.(type) {
	case *ast.IfStmt:
		if was := s.of(n.Cond); !mentionsNil.MatchString(was) {
			s.add("condition", was, "false", n.Cond, "mutation.Swap(ID, ", ", false)")
		}
	case *ast.BinaryExpr:
		s.changeOperator(n)
	case *ast.ExprStmt, *ast.IncDecStmt:
		s.drop(n, parent)
	case *ast.AssignStmt:
		if n.Tok != token.DEFINE {
			s.drop(n, parent)
		}
		for i, left := range n.Lhs {
			if field, ok := left.(*ast.SelectorExpr); ok && n.Tok == token.ASSIGN && len(n.Lhs) == len(n.Rhs) {
				s.falsify(field.X, field.Sel, n.Rhs[i])
			}
		}
	case *ast.KeyValueExpr:
		if field, ok := n.Key.(*ast.Ident); ok {
			s.falsify(parent.(*ast.CompositeLit), field, n.Value)
		}
	}
	return true
}

// Without a comparison with nil, nearly every mutant only crashes.
var mentionsNil = regexp.MustCompile(`[=!]= nil\b`)

// slips are the operators that people write by mistake, each with the function that switches it.
var slips = map[token.Token]struct{ is, call string }{
	token.LSS: {"<=", "LSS"}, token.LEQ: {"<", "LEQ"}, token.GTR: {">=", "GTR"}, token.GEQ: {">", "GEQ"},
	token.EQL: {"!=", "Not"}, token.NEQ: {"==", "Not"}, token.LAND: {"||", "Join"}, token.LOR: {"&&", "Join"},
}

var integer = regexp.MustCompile(`^(int|u?int(16|32|64))$`)

func (s *source) changeOperator(e *ast.BinaryExpr) {
	was, x, y, slip := s.of(e), s.of(e.X), s.of(e.Y), slips[e.Op]
	call := "mutation." + slip.call + "(ID, "
	operator := edit{from: s.offset(e.OpPos), to: s.offset(e.OpPos) + len(e.Op.String()), text: ","}
	switch e.Op {
	case token.LSS, token.LEQ, token.GTR, token.GEQ:
		s.add("condition", was, x+" "+slip.is+" "+y, e, call, ")", operator)
	case token.EQL, token.NEQ:
		if y != "nil" {
			s.add("condition", was, x+" "+slip.is+" "+y, e, call, ")")
		}
	case token.LAND, token.LOR:
		and := e.Op == token.LAND
		neutral, forget := map[bool]string{true: "true ||", false: "false &&"}[and], fmt.Sprintf(", %v)", and)
		if !mentionsNil.MatchString(x) {
			operator.text = ", func() bool { return ("
			s.add("condition", was, fmt.Sprintf("((%s) %s (%s))", x, slip.is, y), e, fmt.Sprint(call, and, ", "), ") })", operator)
			s.add("condition", was, fmt.Sprintf("(%s (%s)) %s %s", neutral, x, e.Op, y), e.X, "mutation.Swap(ID, ", forget)
		}
		s.add("condition", was, fmt.Sprintf("%s %s (%s (%s))", x, e.Op, neutral, y), e.Y, "mutation.Swap(ID, ", forget)
	case token.ADD, token.SUB:
		by := map[token.Token]string{token.ADD: "- 1", token.SUB: "+ 1"}[e.Op]
		if t := s.info.TypeOf(e).String(); integer.MatchString(t) {
			s.add("arithmetic", was, was+" "+by, e, "mutation.Add["+t+"](ID, ", ", "+by+")")
		}
	}
}

func (s *source) drop(statement, parent ast.Node) {
	was, _, _ := strings.Cut(s.of(statement), "\n")
	if slices.Contains(statements(parent), statement.(ast.Stmt)) && !strings.HasPrefix(was, "panic(") {
		s.add("statement", was, "", statement, "if !mutation.On(ID, true) { ", " }")
	}
}

// statements are those of a block or a case. Only there may one statement become several.
func statements(n ast.Node) []ast.Stmt {
	switch n := n.(type) {
	case *ast.BlockStmt:
		return n.List
	case *ast.CaseClause:
		return n.Body
	case *ast.CommClause:
		return n.Body
	}
	return nil
}

var codeName = regexp.MustCompile(`^err[A-Z]\w*$`)

// swapCode changes an error code where it is given. Where it is compared, the condition changes.
func (s *source) swapCode(e ast.Expr, parent ast.Node) {
	_, compared := parent.(*ast.BinaryExpr)
	_, label := parent.(*ast.CaseClause)
	_, declared := parent.(*ast.ValueSpec)
	was := s.of(e)
	if compared || label || declared || !codeName.MatchString(was) || s.info.TypeOf(e).String() != "int16" {
		return
	}
	code, _ := constant.Int64Val(s.info.Types[e].Value) // an int16 fits
	// Success, and errors to which clients react in different ways.
	others := slices.DeleteFunc([]int64{0, -1, 3, 6, 7, 16, 42}, func(c int64) bool { return c == code })
	is := others[crc32.ChecksumIEEE([]byte(s.function+was))%uint32(len(others))]
	s.add("code", was, fmt.Sprint(is), e, "mutation.Swap[int16](ID, ", fmt.Sprintf(", %d)", is))
}

var responseType = regexp.MustCompile(`^\*?\S+/kmsg\.\w+Response`)

// falsify changes the value that a field of a response gets. Other operators change error codes,
// and leave out what is appended.
func (s *source) falsify(owner ast.Expr, field *ast.Ident, value ast.Expr) {
	text := s.of(value)
	if t := s.info.TypeOf(owner); t == nil || !responseType.MatchString(t.String()) ||
		field.Name == "ErrorCode" || text == "nil" || strings.HasPrefix(text, "append(") {
		return
	}
	call := "mutation.Falsify"
	switch t := s.info.ObjectOf(field).Type(); t.Underlying().(type) {
	case *types.Struct:
		return
	case *types.Basic: // an untyped constant would get another type
		call += "[" + types.TypeString(t, (*types.Package).Name) + "]"
	}
	s.add("field", field.Name+" = "+text, "falsified", value, call+"(ID, ", ")")
}
