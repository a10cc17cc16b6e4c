package testinput

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// declared has the sources of the programs that this process has built.
var declared struct {
	sync.Mutex
	files map[string]fs.FileInfo // as they were before the build; nil unless Run is in progress
}

// Run runs the tests of a package that calls [Build], and returns their exit code. Go examines a test's inputs only after the test, so it
// would attribute the pass to a source file that was edited in the meantime. Run prevents that result from being cached.
func Run(m *testing.M) int {
	declared.files = map[string]fs.FileInfo{}
	code := m.Run()
	declared.Lock()
	defer declared.Unlock()
	for path, before := range declared.files {
		now, err := os.Stat(path)
		if err != nil || now.Size() != before.Size() || !now.ModTime().Equal(before.ModTime()) {
			Uncached()
		}
	}
	return code
}

// listed is a package in the output of go list.
type listed struct {
	Dir                                       string
	GoFiles, IgnoredGoFiles, CgoFiles, SFiles []string
	EmbedPatterns                             []string
	Module                                    *module // nil for the standard library
}

type module struct {
	Dir, Version string
	Replace      *module
}

// pinned reports whether the module's content follows from a version in go.mod.
func (m *module) pinned() bool {
	return m.Version != "" && (m.Replace == nil || m.Replace.Version != "")
}

// declareSources makes Go see the files from which a package and its dependencies are built.
func declareSources(importPath string) error {
	declared.Lock()
	defer declared.Unlock()
	if declared.files == nil || inputLog() == "" {
		Uncached()
		return nil
	}
	out, err := runGo("list", "-deps", "-json=Dir,GoFiles,IgnoredGoFiles,CgoFiles,SFiles,EmbedPatterns,Module", importPath)
	if err != nil {
		return err
	}
	var packages []listed
	for decoder := json.NewDecoder(strings.NewReader(out)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return err
		}
		if p.Module != nil && !p.Module.pinned() {
			packages = append(packages, p)
		}
	}
	if len(packages) == 0 {
		return nil
	}
	root := packages[len(packages)-1].Module.Dir // a package follows its dependencies
	declare(filepath.Join(root, "go.mod"))
	declare(filepath.Join(root, "go.sum"))
	for _, p := range packages {
		if p.Module.Dir != root {
			Uncached() // Go ignores the files of a workspace's other modules, and of a directory that replaces a module
		}
		p.declare()
	}
	return nil
}

func (p listed) declare() {
	declare(p.Dir)
	for _, name := range slices.Concat(p.GoFiles, p.IgnoredGoFiles, p.CgoFiles, p.SFiles) {
		if !strings.HasSuffix(name, "_test.go") {
			declare(filepath.Join(p.Dir, name))
		}
	}
	files := os.DirFS(p.Dir)
	for _, pattern := range p.EmbedPatterns {
		pattern = strings.TrimPrefix(pattern, "all:")
		declare(filepath.Join(p.Dir, filepath.Dir(pattern)))
		matches, _ := fs.Glob(files, pattern) // the build reports an invalid pattern
		for _, match := range matches {
			_ = fs.WalkDir(files, match, func(name string, _ fs.DirEntry, _ error) error {
				declare(filepath.Join(p.Dir, name))
				return nil
			})
		}
	}
}

// declare adds a file or a directory to the inputs. A directory's modification time shows that a file was added. A file is also opened,
// because Go then caches no result while the file is so new that a further edit might keep its modification time.
func declare(path string) {
	info, err := os.Stat(path)
	if err != nil || declared.files[path] != nil {
		return
	}
	declared.files[path] = info
	if info.IsDir() {
		return
	}
	if file, err := os.Open(path); err == nil {
		_ = file.Close()
	}
}
