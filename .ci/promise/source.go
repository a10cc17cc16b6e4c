package main

import (
	"bytes"
	"go/ast"
	"go/build"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A declaration is a top-level declaration in a test file.
type declaration struct {
	node     ast.Decl
	name     string          // empty unless it is a function
	scope    string          // the name of its package
	names    map[string]bool // the identifiers that it uses, except local ones
	members  map[string]bool // the names that it uses after a dot, or as keys of literals
	packages []string        // the directories of Troupe's packages that it uses
	private  bool            // it uses a name that other modules cannot use
}

type declarations map[*declaration]bool

type file struct {
	path   string
	text   []byte
	syntax *ast.File
	decls  []*declaration
}

type directory struct {
	path     string
	files    []*file // only test files
	tests    []*declaration
	setup    []*declaration            // TestMain and init
	declared map[string][]*declaration // by "PACKAGE.NAME"; a method is listed under its type
	product  map[string]bool           // the top-level names of the other files
	hidden   map[string]bool           // their unexported fields and methods
	hooks    map[string]bool           // the exported names that test files add to the package

	compileOnly map[string]bool // the Example functions without an expected output, which go test does not run
}

var (
	testName = regexp.MustCompile(`^(Test|Fuzz|Example)([^a-z]|$)`)
	// importName finds the conventional name of a package in a quoted import path.
	importName = regexp.MustCompile(`["/](?:go-)?(\w+)(?:-go)?(?:[/.]v\d+)?"$`)
)

func parseDirectory(dir string) *directory {
	d := &directory{
		path: dir, declared: map[string][]*declaration{}, product: map[string]bool{}, hidden: map[string]bool{}, hooks: map[string]bool{},
		compileOnly: map[string]bool{},
	}
	context := build.Default
	context.BuildTags = []string{"full"}
	paths, err := filepath.Glob(dir + "/*.go")
	check(err)
	for _, path := range paths {
		built, err := context.MatchFile(filepath.Split(path))
		check(err)
		if !built || path == fixtureFile {
			continue
		}
		text, err := os.ReadFile(path)
		check(err)
		syntax, err := parser.ParseFile(token.NewFileSet(), path, text, parser.ParseComments)
		check(err)
		if strings.HasSuffix(path, "_test.go") {
			d.addTestFile(&file{path: path, text: text, syntax: syntax})
		} else {
			d.addProductFile(syntax)
		}
	}
	for _, f := range d.files {
		for _, decl := range f.decls {
			d.classify(f, decl)
		}
	}
	return d
}

func (d *directory) addProductFile(syntax *ast.File) {
	for name := range syntax.Scope.Objects {
		d.product[name] = true
	}
	for node := range ast.Preorder(syntax) {
		switch node := node.(type) {
		case *ast.FuncDecl:
			d.hidden[node.Name.Name] = !node.Name.IsExported()
		case *ast.StructType:
			for _, field := range node.Fields.List {
				for _, name := range field.Names {
					d.hidden[name.Name] = !name.IsExported()
				}
			}
		}
	}
}

func (d *directory) addTestFile(f *file) {
	d.files = append(d.files, f)
	for _, example := range doc.Examples(f.syntax) {
		d.compileOnly["Example"+example.Name] = example.Output == "" && !example.EmptyOutput
	}
	for _, node := range f.syntax.Decls {
		decl := &declaration{node: node, scope: f.syntax.Name.Name}
		decl.names, decl.members = references(node, f.syntax)
		f.decls = append(f.decls, decl)
		for name, object := range f.syntax.Scope.Objects {
			if node.Pos() <= object.Pos() && object.Pos() < node.End() {
				d.declare(name, decl)
			}
		}
		function, ok := node.(*ast.FuncDecl)
		if !ok {
			continue
		}
		decl.name = function.Name.Name
		switch {
		case function.Recv != nil:
			receiver, _ := references(function.Recv.List[0].Type, f.syntax)
			for name := range receiver {
				d.declare(name, decl)
			}
		case decl.name == "TestMain" || decl.name == "init":
			d.setup = append(d.setup, decl)
		case testName.MatchString(decl.name):
			d.tests = append(d.tests, decl)
		}
	}
}

func (d *directory) declare(name string, decl *declaration) {
	key := decl.scope + "." + name
	d.declared[key] = append(d.declared[key], decl)
	if decl.external() || !token.IsExported(name) {
		return
	}
	if decl.name != "" {
		name = decl.name // a method adds its own name, not that of its type
	}
	d.hooks[name] = true
}

func (decl *declaration) external() bool { return strings.HasSuffix(decl.scope, "_test") }

// references returns the values for the fields names and members of a declaration.
func references(root ast.Node, syntax *ast.File) (names, members map[string]bool) {
	names, members = map[string]bool{}, map[string]bool{}
	ignored := map[*ast.Ident]bool{}
	for node := range ast.Preorder(root) {
		switch node := node.(type) {
		case *ast.FuncDecl:
			ignored[node.Name] = true
		case *ast.SelectorExpr:
			ignored[node.Sel] = true
			members[node.Sel.Name] = true
			if qualifier, ok := node.X.(*ast.Ident); ok && qualifier.Obj == nil {
				names[qualifier.Name+"."] = true // the dot distinguishes a package from a field with the same name
			}
		case *ast.KeyValueExpr:
			if key, ok := node.Key.(*ast.Ident); ok {
				members[key.Name] = true
			}
		case *ast.Ident:
			if !ignored[node] && (node.Obj == nil || node.Obj == syntax.Scope.Lookup(node.Name)) {
				names[node.Name] = true
			}
		}
	}
	return names, members
}

// classify sets the fields packages and private.
func (d *directory) classify(f *file, decl *declaration) {
	for _, spec := range f.syntax.Imports {
		if pkg, ok := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module); ok && decl.uses(spec) {
			decl.packages = append(decl.packages, pkg)
		}
	}
	for name := range decl.members {
		decl.private = decl.private || d.hooks[name] || (d.hidden[name] && !decl.external())
	}
	for name := range decl.names {
		if d.product[name] && !decl.external() {
			decl.packages = append(decl.packages, d.path)
			decl.private = decl.private || !token.IsExported(name)
		}
	}
}

// uses reports whether the declaration needs an import. Every declaration needs those that have no usable name.
func (decl *declaration) uses(spec *ast.ImportSpec) bool {
	if spec.Name != nil {
		return spec.Name.Name == "_" || spec.Name.Name == "." || decl.names[spec.Name.Name+"."]
	}
	name := importName.FindStringSubmatch(spec.Path.Value)
	return name == nil || decl.names[name[1]+"."]
}

// reach adds a declaration to a set, with those that it uses directly or indirectly.
func (d *directory) reach(decl *declaration, set declarations) {
	if set[decl] {
		return
	}
	set[decl] = true
	for name := range decl.names {
		for _, used := range d.declared[decl.scope+"."+name] {
			d.reach(used, set)
		}
	}
}

// render returns the file with only the kept declarations and their imports, or nil if it has none.
func (f *file) render(kept declarations) []byte {
	if !slices.ContainsFunc(f.decls, func(decl *declaration) bool { return kept[decl] }) {
		return nil
	}
	text := bytes.Clone(f.text)
	erase := func(from, to token.Pos) {
		for i := from - f.syntax.FileStart; i < to-f.syntax.FileStart; i++ {
			if text[i] != '\n' {
				text[i] = ' '
			}
		}
	}
	start := f.syntax.Name.End() // a declaration is erased with the comments before it, which may be directives
	for _, decl := range f.decls {
		needed := kept[decl]
		for node := range ast.Preorder(decl.node) {
			spec, ok := node.(*ast.ImportSpec)
			if !ok {
				continue
			}
			if slices.ContainsFunc(f.decls, func(user *declaration) bool { return kept[user] && user.uses(spec) }) {
				needed = true
			} else {
				erase(spec.Pos(), spec.End())
			}
		}
		if !needed {
			erase(start, decl.node.End())
		}
		start = decl.node.End()
	}
	return text
}
