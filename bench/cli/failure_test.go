//go:build full && unix

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestARunThatCannotBeginSavesItsFailure(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"read", "read --find-rate 1s", "run multi", "failover", "replay missing.jsonl"} {
		name := filepath.Join(t.TempDir(), "result")
		files := []string{"-s", benchtest.Nobody(t), "--json", name + ".json", "--html", name + ".html", "--png", name + ".png"}
		if out, err := execute(append(strings.Fields(command), files...)...); err == nil {
			t.Fatalf("%s passed: %s", command, out)
		}
		for suffix, want := range map[string]string{".json": `"verdict": "failed"`, ".html": "Verdict: failed", ".png": "PNG"} {
			if saved, err := os.ReadFile(name + suffix); !strings.Contains(string(saved), want) {
				t.Errorf("%s: the %s file lacks %q: %v", command, suffix, want, err)
			}
		}
		if out, err := execute("diff", name+".json", name+".json", "--fail-on-regression"); err == nil || !strings.Contains(out, "A failed") {
			t.Errorf("%s: diff gives %v: %s", command, err, out)
		}
	}
}

func TestTheCleanupCommandComesFirst(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	for _, command := range []string{"read --keys 5 -n 5", "run multi --scale 0.01"} {
		out, err := execute(append(strings.Fields(command), "-s", address)...)
		if first, _, _ := strings.Cut(out, "\n"); err != nil || !strings.HasSuffix(first, "troupe bench clean -s "+address) {
			t.Errorf("%s: got %v: %s", command, err, out)
		}
	}
}
