package main

import (
	"fmt"
	"go/ast"
	"unicode/utf8"
)

// checkFileSize limits the lines of Go files, including tests.
func checkFileSize(t *Tree, p *Policy) (found []Finding) {
	t.Go(func(f *File) {
		if n := len(f.Lines); n > p.FileLines {
			found = append(found, Finding{f.Path, p.FileLines + 1, "file-size",
				fmt.Sprintf("has %d lines, the limit is %d: split it by responsibility.", n, p.FileLines)})
		}
	})
	return found
}

// receiverName returns the type's name without pointer and type parameters.
func receiverName(e ast.Expr) string {
	switch x := e.(type) {
	case *ast.StarExpr:
		return receiverName(x.X)
	case *ast.IndexExpr:
		return receiverName(x.X)
	case *ast.IndexListExpr:
		return receiverName(x.X)
	case *ast.Ident:
		return x.Name
	}
	return "?"
}

// checkLineLength counts runes, a tab as one.
func checkLineLength(t *Tree, p *Policy) (found []Finding) {
	t.Go(func(f *File) {
		for i, line := range f.Lines {
			if n := utf8.RuneCountInString(line); n > p.LineRunes {
				found = append(found, Finding{f.Path, i + 1, "line-length",
					fmt.Sprintf("has %d characters, the limit is %d: break it.", n, p.LineRunes)})
			}
		}
	})
	return found
}
