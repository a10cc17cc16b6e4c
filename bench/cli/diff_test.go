//go:build full && unix

package cli

import (
	"encoding/json"
	"image/png"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/diff"
)

func TestDiffOfTwoRuns(t *testing.T) {
	t.Chdir(t.TempDir())
	for file, window := range map[string]string{"a.json": "1", "b.json": "4"} {
		if out, err := execute("echo", "-w", window, "-n", "200", "--json", file); err != nil {
			t.Fatal(err, out)
		}
	}
	out, err := execute("diff", "a.json", "b.json", "--json", "-", "--png", "diff.png")
	var d diff.Diff
	if err != nil || json.Unmarshal([]byte(out), &d) != nil || len(d.Changes) == 0 || !strings.Contains(out, "window 1 in A, 4 in B") {
		t.Fatalf("%v: %s", err, out)
	}
	picture, err := os.ReadFile("diff.png")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := png.DecodeConfig(strings.NewReader(string(picture))); err != nil {
		t.Error(err)
	}
	if err := os.WriteFile("other.json", []byte(`[{"scenario":"read","answers":1,"per_second":1}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"diff a.json":                      "expected two result files",
		"diff a.json missing.json":         "missing.json",
		"diff a.json .":                    "it is a directory",
		"diff a.json diff.png":             "diff.png is a PNG image",
		"diff a.json other.json":           "no metric in common",
		"diff a.json b.json --json b.json": "one of the files to compare",
		"compare a.json b.json":            "troupe bench diff",
	} {
		if _, err := execute(strings.Fields(line)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
