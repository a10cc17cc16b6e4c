package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// checkIfAction reports new if and switch statements that hide an action in front of their condition.
func checkIfAction(t *Tree, _ *Policy) []Finding {
	return inNewLines(t, "if-action", "has an action in front of the condition; put the action on its own line.")
}

// checkMixedLogic reports new expressions that rely on the precedence of && over ||.
func checkMixedLogic(t *Tree, _ *Policy) []Finding {
	return inNewLines(t, "mixed-logic", "mixes && and ||; put the && and its operands in parentheses.")
}

// checkMultiAssign reports new statements that assign several values which do not have to be assigned together.
func checkMultiAssign(t *Tree, _ *Policy) []Finding {
	return inNewLines(t, "multi-assign", "assigns several values in one statement; write one statement for each.")
}

func findIfActions(f *File) (found []occurrence) {
	ast.Inspect(f.Syntax, func(n ast.Node) bool {
		init, conditions := header(n)
		if init != nil && isAction(init, conditions) {
			found = append(found, occurrenceAt(f, init.Pos(), init.End()))
		}
		return true
	})
	return found
}

// header returns the init statement of an if or switch statement, or nil, and the nodes that select the branch.
func header(n ast.Node) (init ast.Stmt, conditions []ast.Node) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return n.Init, []ast.Node{n.Cond}
	case *ast.TypeSwitchStmt:
		return n.Init, []ast.Node{n.Assign}
	case *ast.SwitchStmt:
		if n.Tag != nil {
			return n.Init, []ast.Node{n.Tag}
		}
		for _, clause := range n.Body.List {
			for _, e := range clause.(*ast.CaseClause).List {
				conditions = append(conditions, e)
			}
		}
		return n.Init, conditions
	}
	return nil, nil
}

// isAction reports whether an init statement belongs on its own line. Two kinds do not: a declaration, which limits the scope of its
// variables, and the assignment of one expression whose result a condition tests, as in `err = f()`. A variable that is computed from
// its own value, as in `x = append(x, y)`, is updated and does not count as a result.
func isAction(init ast.Stmt, conditions []ast.Node) bool {
	assign, ok := init.(*ast.AssignStmt)
	switch {
	case !ok:
		return true
	case assign.Tok == token.DEFINE:
		return false
	case assign.Tok != token.ASSIGN || len(assign.Rhs) > 1:
		return true
	}
	for _, target := range assign.Lhs {
		name := types.ExprString(target)
		tested := slices.ContainsFunc(conditions, func(c ast.Node) bool { return refersTo(c, name) })
		if tested && !refersTo(assign.Rhs[0], name) {
			return false
		}
	}
	return true
}

// refersTo reports whether the node contains the variable, field or element with the given source text. It skips function literals,
// which often declare a variable of the same name.
func refersTo(node ast.Node, name string) (found bool) {
	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.SelectorExpr: // the field in s.err is not the variable err
			found = found || types.ExprString(n) == name || refersTo(n.X, name)
			return false
		case *ast.Ident, *ast.IndexExpr, *ast.StarExpr:
			found = found || types.ExprString(n.(ast.Expr)) == name
		}
		return !found
	})
	return found
}

func findMixedLogic(f *File) (found []occurrence) {
	ast.Inspect(f.Syntax, func(n ast.Node) bool {
		or, ok := n.(*ast.BinaryExpr)
		if !ok || or.Op != token.LOR {
			return true
		}
		for _, operand := range []ast.Expr{or.X, or.Y} {
			if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
				o := occurrenceAt(f, and.OpPos, or.OpPos)
				if !slices.Contains(found, o) {
					found = append(found, o)
				}
			}
		}
		return true
	})
	return found
}

// findMultiAssigns finds the assignments and variable declarations that have several expressions on the right, apart from swaps and
// rotations. It skips the init and post statements of a loop, because a loop with two variables has no other place to set them.
func findMultiAssigns(f *File) (found []occurrence) {
	inLoopHeader := map[ast.Stmt]bool{}
	ast.Inspect(f.Syntax, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ForStmt:
			inLoopHeader[n.Init] = true
			inLoopHeader[n.Post] = true
		case *ast.AssignStmt:
			if len(n.Rhs) > 1 && !inLoopHeader[n] && !slices.Equal(sortedTexts(n.Lhs), sortedTexts(n.Rhs)) {
				found = append(found, occurrenceAt(f, n.Pos(), n.TokPos))
			}
		case *ast.GenDecl:
			for _, spec := range n.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok && n.Tok == token.VAR && len(v.Values) > 1 {
					found = append(found, occurrenceAt(f, v.Pos(), v.Pos()))
				}
			}
		}
		return true
	})
	return found
}

// sortedTexts returns the source text of each expression, in alphabetical order.
func sortedTexts(list []ast.Expr) (texts []string) {
	for _, e := range list {
		texts = append(texts, types.ExprString(e))
	}
	slices.Sort(texts)
	return texts
}
