package logfields

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	module       = "github.com/troupekeeper/troupe/"
	zerologPath  = "github.com/rs/zerolog"
	actorLibrary = "github.com/asynkron/protoactor-go/actor"
	peerPath     = module + "cluster/internal/peer"
)

// listed is a package as go list describes it.
type listed struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
}

// program holds the packages of the binary.
type program struct {
	files    *token.FileSet
	importer types.Importer
	logging  []listed // the packages that can write to the server's log
}

func loadProgram(t *testing.T) *program {
	t.Helper()
	list := exec.Command("go", "list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles", module+"cmd/troupe")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("list the packages of the binary: %v", err)
	}
	p := &program{files: token.NewFileSet()}
	exports := map[string]string{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var l listed
		if err := decoder.Decode(&l); err != nil {
			t.Fatal(err)
		}
		exports[l.ImportPath] = l.Export
		if strings.HasPrefix(l.ImportPath, module) || l.ImportPath == actorLibrary {
			p.logging = append(p.logging, l)
		}
	}
	p.importer = importer.ForCompiler(p.files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	return p
}

// parse returns the files of a package.
func (p *program) parse(t *testing.T, l listed) (files []*ast.File) {
	t.Helper()
	if _, err := os.ReadDir(l.Dir); err != nil { // makes Go's test cache notice a new file
		t.Fatal(err)
	}
	for _, name := range l.GoFiles {
		file, err := parser.ParseFile(p.files, filepath.Join(l.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	return files
}

// check returns the types of the expressions in a package.
func (p *program) check(t *testing.T, path string, files []*ast.File) *types.Info {
	t.Helper()
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Importer: p.importer}
	if _, err := config.Check(path, p.files, files, info); err != nil {
		t.Fatal(err)
	}
	return info
}
