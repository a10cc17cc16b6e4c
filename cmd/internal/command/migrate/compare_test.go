//go:build full

package migrate

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// startTwoServers starts two servers with a node that only the user ann may read. Two other nodes have different data.
func startTwoServers(t *testing.T) (addresses [2]string) {
	t.Helper()
	for i, data := range []string{"x", "evil\x1b[31m\n" + strings.Repeat("ä", 5000)} {
		m := servertest.Standalone(t)
		c := m.Connect(func(o *client.Options) { o.Auth = []client.Auth{{Scheme: "digest", Auth: []byte("ann:geheim")}} })
		private := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}
		if _, err := c.Multi(t.Context(), client.CreateOp("/app", []byte(data), client.CreateOptions{}),
			client.CreateOp("/other", []byte(data[:1]), client.CreateOptions{}),
			client.CreateOp("/private", nil, client.CreateOptions{ACL: private})); err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
		addresses[i] = m.Address()
	}
	return addresses
}

func TestCompare(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	t.Setenv("TROUPE_A_AUTH", "digest:ann:geheim")
	s := startTwoServers(t)
	profiles := "[new]\nserver=" + s[1] + "\nauth=digest:ann:geheim\n"
	if err := os.Mkdir(filepath.Join(home, "troupe"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(home, "troupe", "profiles"), []byte(profiles), 0o600); err != nil {
		t.Fatal(err)
	}
	resume := filepath.Join(home, "resume")

	r := cmdtest.Run(t, NewCompare(), s[0], "new", "--ignore", "times", "--resume", resume, "--limit", "1")
	if r.Code != 1 || !strings.HasPrefix(r.Stdout, `/app: data: "x" ≠ "evil\x1b[31m\nää`) ||
		!strings.Contains(r.Stdout, `ä…" (10010 bytes, SHA-256 `) || strings.Count(r.Stdout, "\n") != 2 ||
		strings.Contains(r.Output, "geheim") {
		t.Errorf("text: %v", r)
	}
	r = cmdtest.Run(t, NewCompare(), s[0], "new", "--ignore", "times", "--resume", resume)
	if r.Code != 1 || !strings.HasPrefix(r.Stdout, `/other: data: "x" ≠ "e"`+"\nDifferent: 2 of 6 nodes") {
		t.Errorf("resumed: %v", r)
	}
	if _, err := os.Stat(resume); err == nil {
		t.Error("the file for --resume stays when all has been compared")
	}
	r = cmdtest.Run(t, NewCompare(), s[0], "new", "--ignore", "times", "--ignore", "/app", "--ignore", "/other", "--json")
	var last struct{ Summary summaryJSON }
	if err := json.Unmarshal([]byte(r.Stdout), &last); err != nil || r.Code != 0 || !last.Summary.Same || last.Summary.Nodes != 4 {
		t.Errorf("without /app: %v, %v", err, r)
	}
	r = cmdtest.Run(t, NewCompare(), s[0], s[1], "--path", "/private")
	if r.Code != 3 || !strings.Contains(r.Stdout, `/private: unreadable: B returned "not authorised"`) {
		t.Errorf("without credentials: %v", r)
	}
}

func TestCompareUsedWrongly(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	other := filepath.Join(t.TempDir(), "notes")
	if err := os.WriteFile(other, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"127.0.0.1:1 127.0.0.1:1 --only dta":              "valid fields are data, acl",
		"127.0.0.1:1 127.0.0.1:1 --ignore app":            "a path must start with /",
		"127.0.0.1:1 127.0.0.1:1 --path app/":             "invalid path",
		"127.0.0.1:1 127.0.0.1:1 --rate -1":               "must not be negative",
		"127.0.0.1:1 127.0.0.1:1/app/":                    "B: invalid chroot",
		"127.0.0.1:1 127.0.0.1:1 --resume " + other:       "specify another file",
		"127.0.0.1:1 127.0.0.1:1 --a-auth-file /nothing":  "A: open /nothing",
		"127.0.0.1:1 127.0.0.1:1 --b-auth digest":         "B: --auth: expected scheme",
		"127.0.0.1:1 127.0.0.1:1 --tls-trust-store /none": "/none",
	} {
		if r := cmdtest.Run(t, NewCompare(), strings.Fields(line)...); r.Code != 2 || !strings.Contains(r.Stderr+r.Err.Error(), want) {
			t.Errorf("compare %s: want exit code 2 and %q, got %v", line, want, r)
		}
	}
}
