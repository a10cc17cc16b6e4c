package server

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/restore"
)

// post returns the status, header and body of the response.
func post(t *testing.T, url string, body []byte) (status int, header http.Header, text string) {
	t.Helper()
	r, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "digest super:secret")
	r.Header.Set("Content-Type", "application/octet-stream")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	all, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Error(err)
	}
	return answer.StatusCode, answer.Header, string(all)
}

func connectTo(t *testing.T, servers ...string) *client.Client {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	c, err := client.Connect(ctx, client.Options{Servers: servers, KeepSession: true})
	for err != nil && ctx.Err() == nil { // the servers restart their roles after a restore
		c, err = client.Connect(ctx, client.Options{Servers: servers, KeepSession: true})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// TestRestoreOfARunningEnsemble follows an operator's steps: a backup, a mistake, a dry run, and a restore through any member. It also
// sends the restore to every server, as scripts for ZooKeeper do.
func TestRestoreOfARunningEnsemble(t *testing.T) {
	e, err := Embed(t.Context(), EmbedOptions{Servers: 3, Keys: map[string]string{"DigestAuthenticationProvider.superDigest": superDigest}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	admin := func(n int, path string) string { return "http://" + e.Server(n).AdminAddress() + path }
	c := connectTo(t, e.Addresses()...)
	ctx := t.Context()
	create := func(path string, mode client.Mode) {
		if _, err := c.Create(ctx, path, []byte("data of "+path), mode); err != nil {
			t.Fatal(err)
		}
	}
	create("/app", client.Persistent)
	create("/app/kept", client.Persistent)
	create("/app/mine", client.Ephemeral)
	before, err := c.Exists(ctx, "/app/kept")
	if err != nil {
		t.Fatal(err)
	}
	_, _, backup := get(t, admin(1, "/backup"))
	if err := c.Delete(ctx, "/app/kept", -1); err != nil {
		t.Fatal(err)
	}
	create("/mistake", client.Persistent)
	connectTo(t, e.Address(e.Leader())) // a follower may reply before the leader has applied a write, and the dry run reads the leader's tree

	status, _, text := post(t, admin(2, "/restore?dry_run"), []byte(backup))
	var plan restore.Report
	if err := json.Unmarshal([]byte(text), &plan); err != nil || status != 200 || plan.Outcome != nil || plan.Changes == nil {
		t.Fatalf("%d %s", status, text)
	}
	if got := plan.Changes.Counts; got != (restore.Counts{Added: 1, Changed: 0, Deleted: 1}) {
		t.Errorf("the dry run announces %+v", plan.Changes)
	}
	status, _, text = post(t, admin(3, "/restore"), []byte(backup)[:len(backup)-10])
	if status != 400 || !strings.Contains(text, "nothing was restored") {
		t.Errorf("a backup that was cut off: %d %s", status, text)
	}
	for n := 1; n <= 3; n++ {
		connectTo(t, e.Address(n)) // wait until it has found the leader after the restore
		status, header, text := post(t, admin(n, "/commands/restore"), []byte(backup))
		if status != 200 || !strings.Contains(text, `"last_zxid":"`+header["Last_zxid"][0]+`"`) {
			t.Fatalf("server %d: %d %s", n, status, text)
		}
		if n > 1 {
			continue
		}
		_, err := c.Exists(ctx, "/app")
		for errors.Is(err, client.ErrConnectionLoss) { // the servers are restarting their roles
			_, err = c.Exists(ctx, "/app")
		}
		if !errors.Is(err, messages.ErrSessionExpired) {
			t.Errorf("a session outlives the restore: %v", err)
		}
		c = connectTo(t, e.Addresses()...)
		create("/later", client.Persistent) // the requests to the other servers must not undo this
	}
	for n := 1; n <= 3; n++ {
		one := connectTo(t, e.Server(n).ClientAddress())
		if err := one.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		after, err := one.Exists(ctx, "/app/kept")
		if err != nil || after.Version <= before.Version || after.Mzxid <= before.Mzxid || after.Mtime != before.Mtime {
			t.Errorf("server %d has %+v, %v; before %+v", n, after, err, before)
		}
		for path, want := range map[string]bool{"/mistake": false, "/app/mine": false, "/later": true} {
			if _, err := one.Exists(ctx, path); (err == nil) != want {
				t.Errorf("server %d: %s: %v", n, path, err)
			}
		}
	}
}

// TestNewEnsembleBeginsWithABackup starts all members from the same backup. The ensemble must continue above all zxids in the backup,
// and a server that has data must be left unchanged.
func TestNewEnsembleBeginsWithABackup(t *testing.T) {
	dir := t.TempDir()
	old := tree.New()
	var result tree.Result
	zxid := messages.MakeZxid(7, 1)
	if err := old.Apply(&messages.TxnHeader{Zxid: zxid}, &messages.CreateTxn{Path: "/old", ParentCreates: 1}, &result); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(dir, "a.backup")
	if _, err := file.SaveTree(disk.OSFS{}, name, old, 1, file.Of(old.Summary(), time.Unix(1, 0), "", "")); err != nil {
		t.Fatal(err)
	}
	for _, servers := range []int{1, 3} {
		o := EmbedOptions{Servers: servers, Dir: t.TempDir(), Change: func(_ int, o *Options) { o.Restore = name }}
		e, err := Embed(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		c := connectTo(t, e.Addresses()...)
		if stat, err := c.Exists(t.Context(), "/old"); err != nil || stat.Czxid != zxid {
			t.Errorf("%d servers: %+v %v", servers, stat, err)
		}
		if _, stat, err := c.CreateStat(t.Context(), "/new", nil, client.CreateOptions{}); err != nil || stat.Czxid.Epoch() <= zxid.Epoch() {
			t.Errorf("%d servers: a new node has %+v %v", servers, stat, err)
		}
		_ = c.Close()
		e.StopServer(1)
		if err := e.StartServer(t.Context(), 1); !errors.Is(err, persistence.ErrHasData) {
			t.Errorf("%d servers: a second start with a backup: %v", servers, err)
		}
		e.Stop()
	}
}

// TestMemberAwayDuringARestore checks that a member that returns with the old data on its disk adopts the restored data.
func TestMemberAwayDuringARestore(t *testing.T) {
	e, err := Embed(t.Context(), EmbedOptions{Servers: 3, Keys: map[string]string{
		"DigestAuthenticationProvider.superDigest": superDigest, "tickTime": "300", "syncLimit": "8",
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	_, _, backup := get(t, "http://"+e.Server(1).AdminAddress()+"/backup")
	c := connectTo(t, e.Addresses()...)
	if _, err := c.Create(t.Context(), "/old", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	_ = c.Close() // otherwise the restore would wait for the session's timeout
	away := e.Leader()%3 + 1
	e.StopServer(away)
	// The unreachable member could still be serving sessions, so new ones must wait.
	status, _, text := post(t, "http://"+e.Server(e.Leader()).AdminAddress()+"/restore?progress", []byte(backup))
	if status != 200 || !strings.Contains(text, restore.PhaseWait) || !strings.Contains(text, `"outcome"`) {
		t.Fatalf("%d %s", status, text)
	}
	if err := e.StartServer(t.Context(), away); err != nil {
		t.Fatal(err)
	}
	if _, err := connectTo(t, e.Address(away)).Exists(t.Context(), "/old"); !errors.Is(err, messages.ErrNoNode) {
		t.Errorf("the member that was away has the old data: %v", err)
	}
}
