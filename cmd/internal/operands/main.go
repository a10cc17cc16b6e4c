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
	"strings"
)

// selector is the additional file that reads the number of the mutant.
const selector = `package %s

import (
	"os"
	"strconv"
)

var droppedOperand, _ = strconv.Atoi(os.Getenv("MUTANT"))
`

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: operands OUTPUT FILE...")
		os.Exit(2)
	}
	if err := prepare(os.Stdout, os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "operands:", err)
		os.Exit(1)
	}
}

// prepare writes the copies of the files into a directory, and the list of mutants to list.
func prepare(list io.Writer, dir string, paths []string) error {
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
		var insertions []insertion
		for _, o := range operands(file) {
			number++
			start, end := files.Position(o.Pos()), files.Position(o.End())
			fmt.Fprintln(list, number, start, strings.Join(strings.Fields(string(source[start.Offset:end.Offset])), " "))
			insertions = append(insertions, insertion{start.Offset, o.prefix(number)}, insertion{end.Offset, ")"})
		}
		if err := os.WriteFile(filepath.Join(dir, name), insert(source, insertions), 0o600); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(dir, "dropped_operand.go"), fmt.Appendf(nil, selector, pkg), 0o600)
}

// operand is one operand of && or ||.
type operand struct {
	ast.Expr
	operator token.Token
}

// prefix returns the switch that replaces the operand with the neutral value of its operator, without evaluating it.
func (o operand) prefix(number int) string {
	if o.operator == token.LAND {
		return fmt.Sprintf("(droppedOperand == %d || ", number)
	}
	return fmt.Sprintf("(droppedOperand != %d && ", number)
}

// operands returns the operands of a file, each before those that it contains. A chain such as a && b && c has three.
func operands(file *ast.File) (found []operand) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.GenDecl:
			return n.Tok != token.CONST // a constant cannot depend on a variable
		case *ast.BinaryExpr:
			if n.Op != token.LAND && n.Op != token.LOR {
				break
			}
			if left, ok := n.X.(*ast.BinaryExpr); !ok || left.Op != n.Op {
				found = append(found, operand{n.X, n.Op})
			}
			found = append(found, operand{n.Y, n.Op})
		}
		return true
	})
	slices.SortStableFunc(found, func(a, b operand) int { return cmp.Compare(a.Pos(), b.Pos()) })
	return found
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
