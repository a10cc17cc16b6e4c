package client_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

const ownModule = "github.com/troupekeeper/troupe"

// goList returns the distinct words that go list prints for the packages outside the standard library. It does not use the network.
func goList(t *testing.T, goos, format string, args ...string) []string {
	t.Helper()
	testinput.Uncached()
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-f", "{{if not .Standard}}" + format + "{{end}}"}, args...)...)
	var stderr strings.Builder
	list.Env, list.Stderr = append(list.Environ(), "GOPROXY=off", "GOOS="+goos, "GOARCH=amd64"), &stderr
	out, err := list.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list %v printed %q: %v\n%s", args, out, err, &stderr)
	}
	return slices.Compact(slices.Sorted(strings.FieldsSeq(string(out))))
}

// In a user's module, go mod tidy downloads the modules of every package that the client imports on any system, and of the imports of
// those packages' tests. A test that needs the server or another module therefore belongs in a package below internal.
func TestClientAndRecipesAreLightToImport(t *testing.T) {
	t.Parallel()
	// Package sasl only declares the interface of Options.SASL.
	packages := regexp.MustCompile(`^/(server/client(/recipes|/internal/.*)?|actors/security/sasl|messages(/.*)?)$`)
	modules := []string{
		ownModule, "github.com/dustin/go-humanize", "github.com/vmihailenco/msgpack/v5", "github.com/vmihailenco/tagparser/v2",
		"golang.org/x/sys", "pgregory.net/rapid",
	}
	for _, goos := range []string{"linux", "darwin", "windows"} {
		withTests := []string{"-deps", "-test"}
		for _, p := range goList(t, goos, "{{.ImportPath}}", "-deps", ".", "./recipes") {
			if dir, own := strings.CutPrefix(p, ownModule); own {
				withTests = append(withTests, p)
				if !packages.MatchString(dir) {
					t.Errorf("%s: importing the client pulls in %s", goos, p)
				}
			}
		}
		extra := slices.DeleteFunc(goList(t, goos, "{{.Module.Path}}", withTests...), func(m string) bool { return slices.Contains(modules, m) })
		if len(extra) > 0 {
			t.Errorf("%s: the client's packages or their tests make its users download %v", goos, extra)
		}
	}
}
