package main

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
)

// injected matches what asks for an injected bug, and the functions and fields that only serve one.
var injected = regexp.MustCompile(`\b(bugs\.[A-Z]\w*|Bugs|bug|bugHit|Bug(Hit|Reached)|[iI]njected|Hit|gateBug|Planted|` +
	`lagsBehindDisk|ignoresJoin|starves|swapBatch|keepOldLog|reopenOldLog|dropsRoleChange|ignoresPolicy|restarted|Rewind|` +
	`shortenSession|overlooksMetadata|retainByFirstRecord|FirstRecord|[rR]efuseTorn|leakSockets|blockOnSilence|p\.blocks|` +
	`forgetLeaderEpochs|c\.(eager|dirty)|hasty|rewound|lostMember|unerased|wasLeader|(r|replay)\.Previous)\b`)

// always reports whether a condition has this value whenever no bug is injected.
func (s *source) always(value bool, e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.UnaryExpr:
		return e.Op == token.NOT && s.always(!value, e.X)
	case *ast.BinaryExpr:
		if e.Op == token.LAND || e.Op == token.LOR {
			if oneDecides := value == (e.Op == token.LOR); oneDecides {
				return s.always(value, e.X) || s.always(value, e.Y)
			}
			return s.always(value, e.X) && s.always(value, e.Y)
		}
	}
	return !value && injected.MatchString(s.of(e))
}

// onlyWithBugs returns the parts of a function that matter only under an injected bug.
func (s *source) onlyWithBugs(body *ast.BlockStmt) map[ast.Node]bool {
	dead := map[ast.Node]bool{}
	ast.PreorderStack(body, nil, func(n ast.Node, parents []ast.Node) bool {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			dead[n] = dead[n] || s.always(true, n) || s.always(false, n)
		case *ast.CaseClause:
			dead[n] = len(n.List) == 1 && s.always(false, n.List[0])
		case *ast.IfStmt:
			dead[n.Body] = s.always(false, n.Cond)
			if !s.always(true, n.Cond) || len(n.Body.List) == 0 {
				break
			}
			dead[n.Else] = true
			if _, returns := n.Body.List[len(n.Body.List)-1].(*ast.ReturnStmt); returns {
				block := statements(parents[len(parents)-1])
				for _, later := range block[slices.Index(block, ast.Stmt(n))+1:] {
					dead[later] = true
				}
			}
		}
		return true
	})
	return dead
}
