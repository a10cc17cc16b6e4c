//go:build full && unix

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func TestRunAWorkloadFile(t *testing.T) {
	t.Parallel()
	address := servertest.Standalone(t).Address()
	printed, err := execute("run", "--print", "multi")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "mine.yaml")
	for _, c := range []struct {
		threshold, flag, want string
		fails, usage          bool
	}{
		{"op: multi, max: 1h", "--check", "multi is valid", false, false},
		{"op: multi, max: 1h", "-q", "threshold met", false, false},
		{"op: multi, max: 1h", "--json=-", `"scenario": "multi/commit"`, false, false},
		{"op: multi, max: 1ns", "-q", "threshold not met", true, false},
		{"op: multi, p99: 1h", "--check", "needs 100 samples", true, true},
		{"op: get, p99: 1h", "-q", "cannot apply", true, true},
		{"op: multi, q98: 1h", "-q", `unknown key "q98"`, true, true},
	} {
		if err := os.WriteFile(file, []byte(printed+"thresholds: [{"+c.threshold+"}]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := execute("run", file, "-s", address, "--scale=0.01", c.flag)
		if _, usage := errors.AsType[cmdline.UsageError](err); (err != nil) != c.fails || usage != c.usage || !strings.Contains(out, c.want) {
			t.Errorf("%s %s: got %v and %s", c.threshold, c.flag, err, out)
		}
	}
}
