//go:build unix

package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
)

func TestRunAWorkloadFile(t *testing.T) {
	conf, _, err := config.Load("", nil, map[string]string{
		"clientPort": "0", "clientPortAddress": "127.0.0.1", "dataDir": t.TempDir(), "admin.enableServer": "false", "forceSync": "no",
	})
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.New(server.Options{Config: conf})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(); err != nil {
		t.Fatal(err)
	}
	defer s.Stop()
	printed, err := execute("run", "--print", "multi")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "mine.yaml")
	for _, c := range []struct {
		threshold, flag, want string
		fails, usage          bool
	}{
		{"op: multi, p99: 1h", "--check", "multi is valid", false, false},
		{"op: multi, p99: 1h", "-q", "threshold met", false, false},
		{"op: multi, p99: 1h", "--json=-", `"scenario": "multi/commit"`, false, false},
		{"op: multi, p99: 1ns", "-q", "threshold not met", true, false},
		{"op: get, p99: 1h", "-q", "p99 of get was never measured", true, false},
		{"op: multi, p98: 1h", "-q", `unknown key "p98"`, true, true},
	} {
		if err := os.WriteFile(file, []byte(printed+"thresholds: [{"+c.threshold+"}]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := execute("run", file, "-s", s.ClientAddress(), "--scale=0.01", c.flag)
		if _, usage := errors.AsType[UsageError](err); (err != nil) != c.fails || usage != c.usage || !strings.Contains(out, c.want) {
			t.Errorf("%s %s: got %v and %s", c.threshold, c.flag, err, out)
		}
	}
}
