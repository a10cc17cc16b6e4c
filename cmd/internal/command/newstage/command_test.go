//go:build full

package newstage

import (
	"errors"
	"go/format"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	_ "github.com/troupekeeper/troupe/server/config" // registers the built-in stages
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestWritesModule checks the files. The CI step custom builds and tests them.
func TestWritesModule(t *testing.T) {
	dir := t.TempDir()
	if r := cmdtest.Run(t, New(), "size-limit", "--dir", dir); r.Code != 0 || !strings.Contains(r.Output, "go build -o size-limit .") {
		t.Fatal(r)
	}
	for file, want := range map[string]string{
		"go.mod": "\ngodebug x509negativeserial=1\n", "go.sum": "protoactor-go", ".gitignore": "/size-limit\n",
		"main.go": `"size-limit"`, "main_test.go": "stagetest.Run", "README.md": "./size-limit serve",
	} {
		text := read(t, dir, file)
		if !strings.Contains(text, want) {
			t.Errorf("%s lacks %q", file, want)
		}
		if file == "main.go" && !strings.Contains(text, "\n//go:debug x509negativeserial=1\n") {
			t.Errorf("%s lacks the setting that go install applies", file)
		}
		if formatted, err := format.Source([]byte(text)); strings.HasSuffix(file, ".go") && string(formatted) != text {
			t.Errorf("%s is not formatted: %v", file, err)
		}
	}
}

func TestNeverOverwrites(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "main.go")
	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, target := range []string{dir, file} {
		err := cmdtest.Run(t, New(), "mystage", "--dir", target).Err
		if entries, _ := os.ReadDir(dir); err == nil || len(entries) != 1 || read(t, file) != "mine" {
			t.Errorf("--dir %s: error %v, files %v", target, err, entries)
		}
	}
}

func TestInvalidNames(t *testing.T) {
	for _, name := range []string{"", "My", "a_b", "../up", "a/b", "1st", "a-", "a\n", "v2", "nul", "audit", strings.Repeat("a", 41)} {
		if err := cmdtest.Run(t, New(), name, "--dir", t.TempDir()).Err; !errors.As(err, &cmdline.UsageError{}) {
			t.Errorf("%q: got %v, want a usage error", name, err)
		}
	}
}

func TestFindsSource(t *testing.T) {
	clone, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := t.TempDir()
	replaced := origin{workingDir: elsewhere}
	replaced.addBuild(&debug.BuildInfo{Deps: []*debug.Module{{Path: troupeModule, Replace: &debug.Module{Path: clone}}}})
	for name, c := range map[string]struct {
		flag string
		o    origin
		want string
	}{
		"flag":              {"../../../..", origin{}, clone},
		"wrong flag":        {elsewhere, origin{workingDir: clone}, ""},
		"working directory": {"", origin{workingDir: filepath.Join(clone, "server")}, clone},
		"binary":            {"", origin{workingDir: elsewhere, paths: []string{filepath.Join(clone, "bin", "troupe")}}, clone},
		"custom build":      {"", replaced, clone},
		"trimmed path":      {"", origin{workingDir: elsewhere, paths: []string{troupeModule + "/cmd/main.go"}}, ""},
	} {
		got, err := findSource(t.Context(), c.flag, c.o)
		if got.dir != c.want || c.want == "" && (err == nil || !strings.Contains(err.Error(), "--source")) {
			t.Errorf("%s: got %q, %v; want %q", name, got.dir, err, c.want)
		}
	}
}

func TestOnlyPublishedVersionsAreUsed(t *testing.T) {
	for sum, want := range map[string]string{"": "", "h1:x": "v1.2.3"} {
		var o origin
		if o.addBuild(&debug.BuildInfo{Main: debug.Module{Path: troupeModule, Version: "v1.2.3", Sum: sum}}); o.version != want {
			t.Errorf("checksum %q: got version %q, want %q", sum, o.version, want)
		}
	}
}

func TestGoModNamesTheSource(t *testing.T) {
	for want, src := range map[string]source{
		"require " + troupeModule + " v1.2.3\n":                           {dir: "/cache", version: "v1.2.3"},
		"replace " + troupeModule + " => /src\n":                          {dir: "/src"},
		"replace " + troupeModule + " => " + strconv.Quote("/a b") + "\n": {dir: "/a b"},
	} {
		got := goMod("module "+troupeModule+"\n\ngo 1.26.0\n", "x", src)
		if !strings.HasPrefix(got, "module example.com/x\n\ngo 1.26.0\n") || !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want the suffix %q", got, want)
		}
	}
}
