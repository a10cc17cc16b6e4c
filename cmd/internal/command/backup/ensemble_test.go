//go:build full

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// succeed runs a command line that must succeed, and returns its standard output.
func succeed(t *testing.T, args ...string) string {
	t.Helper()
	r := cmdtest.Run(t, New(), args...)
	if r.Err != nil {
		t.Fatalf("backup %v: %v", args, r)
	}
	return r.Stdout
}

func must[T any](t *testing.T) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// TestDryRunTellsValuesFromTimestamps changes the value of one node, and rewrites another one with the same value.
func TestDryRunTellsValuesFromTimestamps(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t)
	c := s.Connect()
	for _, path := range []string{"/app", "/app/touched", "/app/edited"} {
		if _, err := c.Create(t.Context(), path, []byte("old"), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "b")
	succeed(t, "save", file, "--admin", s.AdminAddress())
	for later := false; !later; {
		stat := must[messages.Stat](t)(c.Set(t.Context(), "/app/touched", []byte("old"), -1))
		later = stat.Mtime != stat.Ctime
	}
	must[messages.Stat](t)(c.Set(t.Context(), "/app/edited", []byte("secret\x1b[2J"), -1))

	for _, scope := range []string{"", "/app"} {
		args := []string{"restore", file, "--dry-run", "--admin", s.AdminAddress(), "--path=" + scope}
		out := succeed(t, append(args, "--diff")...)
		for _, want := range []string{
			"1 with a different value, ACL or type; 1 with only different timestamps",
			"change /app/edited\n  - value \"secret\\x1b[2J\"\n  + value `old`\n",
		} {
			if !strings.Contains(out, want) || strings.Contains(out, "change /app/touched") {
				t.Errorf("scope %q: want %q in %s", scope, want, out)
			}
		}
		out = succeed(t, append(args, "--json")...)
		if !strings.Contains(out, `"metadata_only": 1`) || strings.Contains(out, "base64") {
			t.Errorf("scope %q, without --diff: %s", scope, out)
		}
	}
}

// TestSaveWithoutQuorum follows the advice of the error message.
func TestSaveWithoutQuorum(t *testing.T) {
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3})
	admin, file := e.Members[0].AdminAddress(), filepath.Join(t.TempDir(), "b")
	e.Members[0].Connect().Close()
	e.Members[1].Stop()
	e.Members[2].Stop()
	servertest.Await(t, "the remaining member notices the loss", func() error {
		err := cmdtest.Run(t, New(), "save", file, "--admin", admin).Err
		if err == nil {
			t.Fatal("saved without a quorum")
		}
		// An adminport.Error could make the command ask for credentials.
		if text := err.Error(); strings.Contains(text, "no quorum can confirm") && strings.Contains(text, "add --allow-incomplete") &&
			!errors.As(err, new(*adminport.Error)) {
			return nil
		}
		return err
	})
	if out := succeed(t, "save", file, "--admin", admin, "--allow-incomplete"); !strings.Contains(out, "possibly incomplete") {
		t.Error(out)
	}
	if out := succeed(t, "list", "--admin", admin); !strings.Contains(out, "not those of the leader") {
		t.Error(out)
	}
}

// TestStartFromABackupWarnsOfAnOpenRoot starts a server from a backup with stored users and an open root.
func TestStartFromABackupWarnsOfAnOpenRoot(t *testing.T) {
	t.Parallel()
	initial, file := filepath.Join(t.TempDir(), "initial"), filepath.Join(t.TempDir(), "b")
	if err := os.WriteFile(initial, must[[]byte](t)(users.Initial("admin", "first")), 0o600); err != nil {
		t.Fatal(err)
	}
	open := servertest.Standalone(t, "users.initialFile="+initial)
	c := open.Connect()
	servertest.Eventually(t, "the users are stored", func() bool {
		_, err := c.Exists(t.Context(), messages.UsersTablePath)
		return errors.Is(err, messages.ErrNoAuth)
	})
	succeed(t, "save", file, "--admin", open.AdminAddress(), "--auth", "digest:admin:first")

	keys := []string{"users.initialFile=" + initial, "sasl.rootUsers=admin"}
	const warning = "lets every client change /"
	rebuilt := servertest.Start(t, servertest.Options{
		OnDisk: true, Keys: servertest.Keys(keys...), Change: func(_ *servertest.Member, o *server.Options) { o.Restore = file },
	}).Members[0]
	rebuilt.AwaitLog(warning)
	rebuilt.AwaitLog("users.initialFile is ignored")
	servertest.Eventually(t, "the status notes the open root", func() bool {
		return strings.Contains(rebuilt.HTTP("GET", "/status", "", "Authorization", "digest admin:first").Body, "every client can change /")
	})
}
