package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// selector is the additional file that reads the number of the mutant.
const selector = `package %s

import (
	"os"
	"strconv"
	"sync/atomic"
)

var activeMutant, _ = strconv.Atoi(os.Getenv("MUTANT"))

var reachedMutants [%d]atomic.Bool

func isMutant(number int) bool {
	if activeMutant == 0 && !reachedMutants[number].Swap(true) {
		println("\nreached mutant", number)
	}
	return number == activeMutant
}
`

// A mutant is a change of one node. The prefix and the suffix enclose the node in a switch that selects the change by its number.
type mutant struct {
	mutator  string
	position token.Pos
	node     ast.Node
	prefix   func(number int) string
	suffix   string
}

// A kind lists the mutants of a file. The function text returns the source of a node.
type kind func(file *ast.File, text func(ast.Node) string) []mutant

var kinds = map[string]kind{"operands": operands, "conditions": conditions}

func main() {
	if len(os.Args) < 4 || kinds[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: operands operands|conditions OUTPUT FILE...")
		os.Exit(2)
	}
	if err := prepare(os.Stdout, kinds[os.Args[1]], os.Args[2], os.Args[3:]); err != nil {
		fmt.Fprintln(os.Stderr, "operands:", err)
		os.Exit(1)
	}
}

// prepare writes the copies of the files into a directory, and the list of mutants to list.
func prepare(list io.Writer, mutants kind, dir string, paths []string) error {
	files, number, pkg := token.NewFileSet(), 0, ""
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		name := filepath.Base(path)
		file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		pkg = file.Name.Name
		offset := files.File(file.Pos()).Offset
		text := func(n ast.Node) string { return string(source[offset(n.Pos()):offset(n.End())]) }
		var insertions []insertion
		for _, m := range mutants(file, text) {
			number++
			fmt.Fprintln(list, number, m.mutator, files.Position(m.position))
			insertions = append(insertions, insertion{offset(m.node.Pos()), m.prefix(number)}, insertion{offset(m.node.End()), m.suffix})
		}
		if err := os.WriteFile(filepath.Join(dir, name), insert(source, insertions), 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "active_mutant.go"), fmt.Appendf(nil, selector, pkg, number+1), 0o600)
}

// drop returns the mutant that replaces an operand with the neutral value of its operator, without evaluating it.
func drop(operand ast.Expr, operator token.Token) mutant {
	prefix := func(number int) string {
		if operator == token.LAND {
			return fmt.Sprintf("(isMutant(%d) || ", number)
		}
		return fmt.Sprintf("(!isMutant(%d) && ", number)
	}
	return mutant{"DROP_OPERAND", operand.Pos(), operand, prefix, ")"}
}

// operands returns the mutants that drop one operand, each before those that it contains. A chain such as a && b && c has three.
func operands(file *ast.File, _ func(ast.Node) string) (found []mutant) {
	ast.Inspect(file, func(node ast.Node) bool {
		if n, ok := node.(*ast.BinaryExpr); ok && (n.Op == token.LAND || n.Op == token.LOR) {
			if left, ok := n.X.(*ast.BinaryExpr); !ok || left.Op != n.Op {
				found = append(found, drop(n.X, n.Op))
			}
			found = append(found, drop(n.Y, n.Op))
		}
		return !isConstant(node)
	})
	slices.SortStableFunc(found, func(a, b mutant) int { return cmp.Compare(a.position, b.position) })
	return found
}

// isConstant reports whether a node declares constants, which cannot depend on the number of the mutant.
func isConstant(node ast.Node) bool {
	declaration, ok := node.(*ast.GenDecl)
	return ok && declaration.Tok == token.CONST
}

type insertion struct {
	offset int
	text   string
}

// insert returns the source with the insertions. Those at the same offset keep their order.
func insert(source []byte, insertions []insertion) (result []byte) {
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(a.offset, b.offset) })
	copied := 0
	for _, i := range insertions {
		result = append(append(result, source[copied:i.offset]...), i.text...)
		copied = i.offset
	}
	return append(result, source[copied:]...)
}
