package moving

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
)

// compareAB executes a command line and returns its output and exit code.
func compareAB(t *testing.T, args ...string) (out, errOut string, code int) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	c := NewCompare()
	c.SetOut(&stdout)
	c.SetErr(&stderr)
	c.SetArgs(args)
	c.SilenceErrors, c.SilenceUsage = true, true
	err := c.ExecuteContext(t.Context())
	var exit operate.ExitCode
	switch {
	case err == nil:
	case errors.As(err, &exit):
		code = int(exit)
	case errors.As(err, &operate.UsageError{}):
		code = 2
		stderr.WriteString(err.Error())
	default:
		t.Fatalf("compare %q: %v", args, err)
	}
	return stdout.String(), stderr.String(), code
}

// startTwoServers starts two servers with a node that only the user ann may read. Two other nodes have different data.
func startTwoServers(t *testing.T) (addresses [2]string) {
	t.Helper()
	for i, data := range []string{"x", "evil\x1b[31m\n" + strings.Repeat("ä", 5000)} {
		e, err := server.Embed(t.Context(), server.EmbedOptions{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(e.Stop)
		c, err := client.Connect(t.Context(), client.Options{
			Servers: e.Addresses(), Auth: []client.Auth{{Scheme: "digest", Auth: []byte("ann:geheim")}},
		})
		if err != nil {
			t.Fatal(err)
		}
		private := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}
		if _, err := c.Multi(t.Context(), client.CreateOp("/app", []byte(data), client.CreateOptions{}),
			client.CreateOp("/other", []byte(data[:1]), client.CreateOptions{}),
			client.CreateOp("/private", nil, client.CreateOptions{ACL: private})); err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
		addresses[i] = e.Address(1)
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

	out, errOut, code := compareAB(t, s[0], "new", "--ignore", "times", "--resume", resume, "--limit", "1")
	if code != 1 || !strings.HasPrefix(out, `/app: data: "x" ≠ "evil\x1b[31m\nää`) || !strings.Contains(out, `ä…" (10010 bytes, SHA-256 `) ||
		strings.Count(out, "\n") != 2 || strings.Contains(out+errOut, "geheim") {
		t.Errorf("text: exit code %d\n%s%s", code, out, errOut)
	}
	out, errOut, code = compareAB(t, s[0], "new", "--ignore", "times", "--resume", resume)
	if code != 1 || !strings.HasPrefix(out, `/other: data: "x" ≠ "e"`+"\nDifferent: 2 of 6 nodes") {
		t.Errorf("resumed: exit code %d\n%s%s", code, out, errOut)
	}
	if _, err := os.Stat(resume); err == nil {
		t.Error("the file for --resume stays when all has been compared")
	}
	out, errOut, code = compareAB(t, s[0], "new", "--ignore", "times", "--ignore", "/app", "--ignore", "/other", "--json")
	var last struct{ Summary summaryJSON }
	if err := json.Unmarshal([]byte(out), &last); err != nil || code != 0 || !last.Summary.Same || last.Summary.Nodes != 4 {
		t.Errorf("without /app: exit code %d, %v\n%s%s", code, err, out, errOut)
	}
	out, _, code = compareAB(t, s[0], s[1], "--path", "/private")
	if code != 3 || !strings.Contains(out, `/private: unreadable: B returned "not authorised"`) {
		t.Errorf("without credentials: exit code %d\n%s", code, out)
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
		if _, errOut, code := compareAB(t, strings.Fields(line)...); code != 2 || !strings.Contains(errOut, want) {
			t.Errorf("compare %s: exit code %d, %s; want 2 and %q", line, code, errOut, want)
		}
	}
}
