package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// testKit is the repository's own test kit, which is not API. It is outside an internal directory only because the tests of bench and
// cmd import it.
const testKit = "server/servertest"

// source is a package as go list describes it.
type source struct {
	ImportPath, Name, Dir string
	GoFiles               []string
	ImportMap             map[string]string // the packages that the standard library vendors
	DepOnly               bool
	Module                struct{ Path string }
}

// isPublic reports whether the package is part of the module's API.
func (s *source) isPublic() bool {
	path := s.ImportPath + "/"
	return !s.DepOnly && s.Name != "main" && len(s.GoFiles) > 0 && !strings.Contains(path, "/internal/") &&
		!strings.HasPrefix(path, s.Module.Path+"/"+testKit+"/")
}

// loader type-checks declarations from source. Export data would require a build for linux/amd64, which takes minutes on another platform.
type loader struct {
	files   *token.FileSet
	sources map[string]*source
	checked map[string]*types.Package
}

// loadPublic returns the path and the public packages of the module in dir.
func loadPublic(dir string) (module string, public []*types.Package, err error) {
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Name,Dir,GoFiles,ImportMap,DepOnly,Module", "./...")
	list.Dir, list.Stderr, list.Env = dir, os.Stderr, append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")
	out, err := list.Output()
	if err != nil {
		return "", nil, fmt.Errorf("list the packages in %s: %w", dir, err)
	}
	l := loader{token.NewFileSet(), map[string]*source{}, map[string]*types.Package{"unsafe": types.Unsafe}}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); { // a package follows its dependencies
		s := &source{}
		if err := decoder.Decode(s); err != nil {
			return "", nil, fmt.Errorf("decode the output of go list: %w", err)
		}
		l.sources[s.ImportPath] = s
		if !s.isPublic() {
			continue
		}
		checked, err := l.check(s.ImportPath)
		if err != nil {
			return "", nil, err
		}
		module, public = s.Module.Path, append(public, checked)
	}
	return module, public, nil
}

func (l *loader) check(path string) (*types.Package, error) {
	if checked := l.checked[path]; checked != nil {
		return checked, nil
	}
	s := l.sources[path]
	var files []*ast.File
	for _, name := range s.GoFiles {
		file, err := l.parse(s, name)
		if err != nil {
			return nil, err
		}
		ast.Inspect(file, dropElements)
		files = append(files, file)
	}
	config := types.Config{IgnoreFuncBodies: true, Importer: importer{l, s}}
	checked, err := config.Check(path, l.files, files, nil)
	l.checked[path] = checked
	return checked, err
}

func (l *loader) parse(s *source, name string) (*ast.File, error) {
	name = filepath.Join(s.Dir, name)
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	if s.DepOnly {
		text = dropBodies(text)
	}
	return parser.ParseFile(l.files, name, text, parser.SkipObjectResolution)
}

// dropBodies empties the functions of a formatted file, because parsing them takes long and the type check ignores them. It keeps those
// with a raw string or a block comment, in which a line could resemble the function's end.
func dropBodies(text []byte) []byte {
	kept := make([]byte, 0, len(text))
	for len(text) > 0 {
		line, rest, _ := bytes.Cut(text, []byte("\n"))
		kept = append(append(kept, line...), '\n')
		text = rest
		if !bytes.HasPrefix(line, []byte("func ")) || !bytes.HasSuffix(line, []byte(" {")) || bytes.HasPrefix(rest, []byte("}")) {
			continue
		}
		body, after, _ := bytes.Cut(rest, []byte("\n}"))
		if bytes.HasPrefix(after, []byte("\n")) && !bytes.Contains(body, []byte("`")) && !bytes.Contains(body, []byte("*/")) {
			text = rest[len(body):]
		}
	}
	return kept
}

// dropElements empties the composite literals whose type does not depend on their elements. The tables in the dependencies would otherwise
// take most of the time of the type check.
func dropElements(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.FuncDecl:
		return false
	case *ast.CompositeLit:
		if array, ok := n.Type.(*ast.ArrayType); ok {
			if _, counted := array.Len.(*ast.Ellipsis); counted {
				return false
			}
		}
		n.Elts = nil
	}
	return true
}

// importer resolves the imports of one package.
type importer struct {
	loader *loader
	from   *source
}

// Import implements types.Importer.
func (i importer) Import(path string) (*types.Package, error) {
	if vendored, ok := i.from.ImportMap[path]; ok {
		path = vendored
	}
	return i.loader.check(path)
}
