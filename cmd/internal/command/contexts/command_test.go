//go:build full

package contexts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// TestContextCommand runs a typical sequence of context commands and checks all their output.
func TestContextCommand(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	for _, name := range []string{"TROUPE_CONTEXT", "TROUPE_PROFILE", "TROUPE_SERVER"} {
		t.Setenv(name, "")
	}
	t.Setenv("VISUAL", "sed -i.bak s/blue/green/")
	for _, c := range []struct{ line, out, err string }{
		{"", "", "There are no contexts yet"},
		{"add prod --server zk1:2181 --protected --auth digest:ann:geheim", "", "$TROUPE_AUTH"},
		{"set test --server localhost:2181 --color blue", "", ""},
		{"use prod", "", "current context is now prod"},
		{"", "* prod  zk1:2181        protected\n  test  localhost:2181\n", ""},
		{"show", "server = zk1:2181\nauth = digest:ann:***\nprotected = true\n", ""},
		{"edit", "", ""},
		{"show test", "server = localhost:2181\ncolor = green\n", ""},
		{"use live", "", "available contexts: prod, test"},
		{"remove prod", "", ""},
		{"show", "", "there is no current context"},
		{"list --json",
			`[{"name":"test","current":false,"server":"localhost:2181","protected":false,"readonly":false,"color":"green"}]` + "\n", ""},
	} {
		r := cmdtest.Run(t, New(), strings.Fields(c.line)...)
		if r.Err != nil {
			r.Stderr += r.Err.Error()
		}
		if r.Stdout != c.out || !strings.Contains(r.Stderr, c.err) || (r.Stderr == "") != (c.err == "") || strings.Contains(r.Stderr, "geheim") {
			t.Errorf("context %s: printed %q and %q, want %q and %q", c.line, r.Stdout, r.Stderr, c.out, c.err)
		}
	}
	info, err := os.Stat(filepath.Join(os.Getenv("XDG_CONFIG_HOME"), "troupe", "profiles"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others can read the file: %v (%v)", info, err)
	}
}
