package main

import (
	"fmt"
	"go/ast"
	"go/token"
)

// mutators has the names and the replacements of those mutators of gremlins whose result compiles with operands of any type.
var mutators = []struct {
	name         string
	replacements map[token.Token]string
}{
	{"CONDITIONALS_BOUNDARY", map[token.Token]string{token.LSS: "<=", token.LEQ: "<", token.GTR: ">=", token.GEQ: ">"}},
	{"CONDITIONALS_NEGATION", map[token.Token]string{
		token.EQL: "!=", token.NEQ: "==", token.LSS: ">=", token.LEQ: ">", token.GTR: "<=", token.GEQ: "<",
	}},
	{"INVERT_LOGICAL", map[token.Token]string{token.LAND: "||", token.LOR: "&&"}},
	{"INCREMENT_DECREMENT", map[token.Token]string{token.INC: "--", token.DEC: "++"}},
}

// conditions returns the mutants that replace one operator, each before those that it contains.
func conditions(file *ast.File, text func(ast.Node) string) (found []mutant) {
	ast.Inspect(file, func(node ast.Node) bool {
		for _, m := range mutators {
			switch n := node.(type) {
			case *ast.BinaryExpr:
				if operator, ok := m.replacements[n.Op]; ok {
					prefix := func(number int) string {
						return fmt.Sprintf("(isMutant(%d) && ((%s) %s (%s)) || !isMutant(%[1]d) && (", number, text(n.X), operator, text(n.Y))
					}
					found = append(found, mutant{m.name, n.OpPos, n, prefix, "))"})
				}
			case *ast.IncDecStmt:
				if operator, ok := m.replacements[n.Tok]; ok {
					prefix := func(number int) string { // unlike an if statement, a call is also valid in the header of a loop
						return fmt.Sprintf("func() { if isMutant(%d) { %s%s } else { ", number, text(n.X), operator)
					}
					found = append(found, mutant{m.name, n.TokPos, n, prefix, " } }()"})
				}
			}
		}
		return !isConstant(node)
	})
	return found
}
