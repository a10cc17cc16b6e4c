package backup

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

func embed(t *testing.T, servers int) *server.Embedded {
	t.Helper()
	e, err := server.Embed(t.Context(), server.EmbedOptions{Servers: servers})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	return e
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
	s := embed(t, 1).Server(1)
	c := must[*client.Client](t)(client.Connect(t.Context(), client.Options{Servers: []string{s.ClientAddress()}}))
	defer c.Close()
	for _, path := range []string{"/app", "/app/touched", "/app/edited"} {
		if _, err := c.Create(t.Context(), path, []byte("old"), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "b")
	must[string](t)(run("save", file, "--admin", s.AdminAddress()))
	for later := false; !later; {
		stat := must[messages.Stat](t)(c.Set(t.Context(), "/app/touched", []byte("old"), -1))
		later = stat.Mtime != stat.Ctime
	}
	must[messages.Stat](t)(c.Set(t.Context(), "/app/edited", []byte("secret\x1b[2J"), -1))

	for _, scope := range []string{"", "/app"} {
		args := []string{"restore", file, "--dry-run", "--admin", s.AdminAddress(), "--path=" + scope}
		out := must[string](t)(run(append(args, "--diff")...))
		for _, want := range []string{
			"1 with a different value, ACL or type; 1 with only different timestamps",
			"change /app/edited\n  - value \"secret\\x1b[2J\"\n  + value `old`\n",
		} {
			if !strings.Contains(out, want) || strings.Contains(out, "change /app/touched") {
				t.Errorf("scope %q: want %q in %s", scope, want, out)
			}
		}
		out = must[string](t)(run(append(args, "--json")...))
		if !strings.Contains(out, `"metadata_only": 1`) || strings.Contains(out, "base64") {
			t.Errorf("scope %q, without --diff: %s", scope, out)
		}
	}
}

// TestSaveWithoutQuorum follows the advice of the error message.
func TestSaveWithoutQuorum(t *testing.T) {
	e := embed(t, 3)
	admin, file := e.Server(1).AdminAddress(), filepath.Join(t.TempDir(), "b")
	must[*client.Client](t)(client.Connect(t.Context(), client.Options{Servers: []string{e.Server(1).ClientAddress()}})).Close()
	e.StopServer(2)
	e.StopServer(3)
	for deadline := time.Now().Add(time.Minute); ; { // until the survivor has noticed the loss
		_, err := run("save", file, "--admin", admin)
		if err == nil || time.Now().After(deadline) {
			t.Fatalf("without a quorum: %v", err)
		}
		// An adminport.Error could make the command ask for credentials.
		if text := err.Error(); strings.Contains(text, "no quorum can confirm") && strings.Contains(text, "add --allow-incomplete") &&
			!errors.As(err, new(*adminport.Error)) {
			break
		}
	}
	if out := must[string](t)(run("save", file, "--admin", admin, "--allow-incomplete")); !strings.Contains(out, "possibly incomplete") {
		t.Error(out)
	}
	if out := must[string](t)(run("list", "--admin", admin)); !strings.Contains(out, "not those of the leader") {
		t.Error(out)
	}
}
