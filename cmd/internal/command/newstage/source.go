package newstage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"

	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const troupeModule = "github.com/troupekeeper/troupe"

// source is the copy of Troupe that a new module builds against.
type source struct {
	dir     string // absolute path of the directory with go.mod and go.sum
	version string // "" for a clone
	sums    string // the go.sum lines of that version
}

// origin holds the places where Troupe's source code may be found. Any field may be empty.
type origin struct {
	workingDir string
	version    string   // the published version that this binary was built from
	paths      []string // files or directories that may be inside a clone
}

func thisProcess() (o origin) {
	o.workingDir, _ = os.Getwd()
	if binary, err := os.Executable(); err == nil {
		o.paths = append(o.paths, binary)
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		o.addBuild(info)
	}
	if _, file, _, ok := runtime.Caller(0); ok { // absolute unless the binary was built with -trimpath
		o.paths = append(o.paths, file)
	}
	return o
}

func (o *origin) addBuild(info *debug.BuildInfo) {
	for _, m := range append([]*debug.Module{&info.Main}, info.Deps...) {
		switch {
		case m.Path != troupeModule:
		case m.Replace != nil:
			o.paths = append(o.paths, m.Replace.Path)
		case m.Sum != "": // a build from a clone has a version too, but no checksum, and that version may not be published
			o.version = m.Version
		}
	}
}

// findSource returns the clone that the user named, or else the first source that o leads to.
func findSource(ctx context.Context, named string, o origin) (source, error) {
	if named != "" {
		dir, err := filepath.Abs(named)
		if err != nil || !isClone(dir) {
			return source{}, cmdline.Usagef("invalid --source %s: it has no go.mod of the module %s; "+
				"specify the top directory of a clone", named, troupeModule)
		}
		return source{dir: dir}, nil
	}
	if dir := cloneAround(o.workingDir); dir != "" {
		return source{dir: dir}, nil
	}
	if o.version != "" {
		return download(ctx, o.version)
	}
	for _, path := range o.paths {
		if dir := cloneAround(path); dir != "" {
			return source{dir: dir}, nil
		}
	}
	return source{}, cmdline.Usagef("cannot find Troupe's source code, which the new module needs: clone the " +
		"repository, and pass the clone's directory with --source")
}

// cloneAround returns the clone that contains an absolute path, or "" if there is none.
func cloneAround(path string) string {
	for ; filepath.IsAbs(path); path = filepath.Dir(path) {
		if isClone(path) {
			return path
		}
		if path == filepath.Dir(path) {
			break
		}
	}
	return ""
}

var moduleLine = regexp.MustCompile(`(?m)^module ` + regexp.QuoteMeta(troupeModule) + `\s*$`)

func isClone(dir string) bool {
	text, err := limited.ReadFile(filepath.Join(dir, "go.mod"), limited.Text)
	return err == nil && moduleLine.Match(text)
}

// download returns a published version from Go's module cache, which usually contains it already.
func download(ctx context.Context, version string) (source, error) {
	get := exec.CommandContext(ctx, "go", "mod", "download", "-json", troupeModule+"@"+version)
	get.Dir = os.TempDir() // inside a module, the command could modify its go.sum
	out, err := get.Output()
	var m struct{ Dir, Sum, GoModSum, Error string }
	if invalid := json.Unmarshal(out, &m); err == nil {
		err = invalid
	}
	if m.Error != "" {
		err = errors.New(m.Error)
	}
	if err != nil {
		return source{}, fmt.Errorf("failed to download Troupe %s with the go command: %w; to use a clone instead, pass --source", version, err)
	}
	sums := fmt.Sprintf("%[1]s %[2]s %[3]s\n%[1]s %[2]s/go.mod %[4]s\n", troupeModule, version, m.Sum, m.GoModSum)
	return source{dir: m.Dir, version: version, sums: sums}, nil
}
