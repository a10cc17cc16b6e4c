package e2e_test

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestUndeleteAtAFollower deletes a subtree and restores it through a follower, whose history must name the author of each change.
func TestUndeleteAtAFollower(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx := servertest.Context(t)
	e := servertest.Start(t, servertest.Options{
		Voters: 3, Keys: servertest.Keys("audit.enable=true", "stage.audit.file="+filepath.Join(t.TempDir(), "audit.log")),
	})
	follower := e.Follower()
	c := follower.Connect()
	stats := map[string]messages.Stat{}
	paths := []string{"/app", "/app/a", "/app/a/x"}
	for _, path := range paths {
		if _, err := c.Create(ctx, path, []byte("first\x1b[2J"), client.Persistent); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Set(ctx, path, []byte(path), -1); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.SetACL(ctx, "/app/a", messages.WorldACL(messages.PermRead|messages.PermDelete), -1); err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		s, err := c.Exists(ctx, path)
		if err != nil {
			t.Fatal(err)
		}
		stats[path] = s
	}
	for _, path := range []string{"/app/a/x", "/app/a", "/app"} {
		if err := c.Delete(ctx, path, -1); err != nil {
			t.Fatal(err)
		}
	}
	ann := []string{"Authorization", "digest ann:pw"}
	var status int
	var body string
	servertest.Eventually(t, "the follower's log has the deletions, which it may apply before it writes them", func() bool {
		r := follower.HTTP(http.MethodPost, "/undelete?path=/app", "", ann...)
		status, body = r.Status, r.Body
		return status != http.StatusNotFound
	})
	var done restore.Undeletion
	lines := strings.Split(strings.TrimSpace(body), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &done); err != nil || !done.Finished || done.Put != 3 {
		t.Fatalf("undelete: %d %s, %v", status, body, err)
	}
	for _, path := range paths {
		got, err := c.Exists(ctx, path)
		if err != nil {
			t.Fatal(err)
		}
		want := stats[path]
		if got.Czxid <= want.Pzxid || got.Mzxid <= want.Pzxid {
			t.Errorf("%s has the zxids of before: %+v", path, got)
		}
		if got.Version <= want.Version || got.Aversion < want.Aversion || got.Cversion < want.Cversion {
			t.Errorf("%s: %+v is not above %+v", path, got, want)
		}
		want.Czxid, want.Mzxid, want.Pzxid = got.Czxid, got.Mzxid, got.Pzxid
		want.Version, want.Aversion, want.Cversion = got.Version, got.Aversion, got.Cversion
		if got != want {
			t.Errorf("%s: %+v, want %+v", path, got, want)
		}
	}
	want := 5
	if app := stats["/app"]; app.Mtime != app.Ctime {
		want++ // restoring a node whose ctime and mtime differ takes two transactions
	}
	var found history.Changes
	servertest.Eventually(t, "the follower's log has the last write of the undelete too", func() bool {
		body = follower.HTTP(http.MethodGet, "/history?path=/app", "", ann...).Body
		found = history.Changes{}
		if err := json.Unmarshal([]byte(body), &found); err != nil || len(found.Changes) > want {
			t.Fatalf("history: %s, %v", body, err)
		}
		return len(found.Changes) == want
	})
	if by := found.Changes[0]; !by.PutBack || by.User != "127.0.0.1,ann" || by.Address != "127.0.0.1" {
		t.Errorf("the newest change is %+v", by)
	}
	if by := found.Changes[want-1]; by.Change != history.Created || by.User != "127.0.0.1" || by.Text != "first\x1b[2J" {
		t.Errorf("the oldest change is %+v", by)
	}
	body = follower.HTTP(http.MethodGet, "/history/value?path=/app&zxid="+found.Changes[want-1].ZxidText, "", ann...).Body
	if body != "first\x1b[2J" {
		t.Errorf("the first value is %q", body)
	}
}

// TestSubtreeIsRestoredOverHTTP restores one subtree from an uploaded backup, while a client keeps its session.
func TestSubtreeIsRestoredOverHTTP(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ctx := servertest.Context(t)
	s := servertest.Standalone(t)
	c := s.Connect()
	for _, path := range []string{"/app", "/app/a", "/ab"} {
		if _, err := c.Create(ctx, path, []byte("then"), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	const ann = "digest ann:pw"
	backup := s.HTTP(http.MethodGet, "/backup", "", "Authorization", ann).Body
	for _, path := range []string{"/app/a", "/ab"} {
		if _, err := c.Set(ctx, path, []byte("now"), -1); err != nil {
			t.Fatal(err)
		}
	}
	for _, dryRun := range []string{"true", "false"} {
		r := s.HTTP(http.MethodPost, "/restore/subtree?path=/app&dry_run="+dryRun, backup, "Authorization", ann)
		var done restore.SubtreeRestore
		err := json.NewDecoder(strings.NewReader(r.Body)).Decode(&done)
		if err != nil || !done.Finished || done.Changed != 1 || done.Added+done.Deleted != 0 {
			t.Errorf("dry run %s: %+v, %v", dryRun, done, err)
		}
	}
	for path, want := range map[string]string{"/app/a": "then", "/ab": "now"} {
		if data, _, err := c.Get(ctx, path); err != nil || string(data) != want {
			t.Errorf("%s is %q, %v, want %q", path, data, err, want)
		}
	}
}
