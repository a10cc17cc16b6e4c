package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// aliases maps the full name of a type to the released name that is an alias of it.
type aliases map[string]string

// readAliases finds the released names that are type aliases, and resolves each to its final target, following chains of aliases.
func readAliases(repository fs.FS) (aliases, error) {
	all := map[string]string{}
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(repository, name)
		if err != nil {
			return fmt.Errorf("read %s: %w", name, err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, 0)
		if err != nil {
			return fmt.Errorf("parse %s: %w", name, err)
		}
		addAliases(all, path.Dir(name), file)
		return nil
	})
	if err != nil {
		return nil, err
	}
	found := aliases{}
	for name := range all {
		m := named.FindStringSubmatch(name)
		if m == nil || !isReleased(m[1], m[2]) {
			continue
		}
		for to, ok := all[name]; ok; to, ok = all[to] {
			found[to] = name
		}
	}
	return found, nil
}

// addAliases records a file's declarations of the form "type Old = package.New".
func addAliases(all map[string]string, dir string, file *ast.File) {
	imports := map[string]string{}
	for _, i := range file.Imports {
		target, err := strconv.Unquote(i.Path.Value)
		if err != nil {
			continue // the parser has validated the path
		}
		name := path.Base(target)
		if i.Name != nil {
			name = i.Name.Name
		}
		imports[name] = target
	}
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.TypeSpec)
		if !ok || !spec.Assign.IsValid() {
			return true
		}
		if to, ok := spec.Type.(*ast.SelectorExpr); ok {
			if from, ok := to.X.(*ast.Ident); ok && strings.HasPrefix(imports[from.Name], module+"/") {
				all[module+"/"+dir+"."+spec.Name.Name] = imports[from.Name] + "." + to.Sel.Name
			}
		}
		return true
	})
}
