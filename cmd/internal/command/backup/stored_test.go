//go:build full

package backup

import (
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// fail runs a command line that must fail with an error that contains want.
func fail(t *testing.T, want string, args ...string) {
	t.Helper()
	if err := cmdtest.Run(t, New(), args...).Err; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("backup %v: got %v, want an error with %q", args, err, want)
	}
}

// TestRestoreListedName restores a file in backup.dir through both members, so that one request comes from a follower.
func TestRestoreListedName(t *testing.T) {
	t.Parallel()
	outside := t.TempDir()
	dir := filepath.Join(outside, "backups")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	e := servertest.Start(t, servertest.Options{Voters: 2, OnDisk: true, Keys: map[string]string{"backup.dir": dir}})
	c, admin := e.Connect(), "--admin="+e.Members[0].AdminAddress()
	must[string](t)(c.Create(t.Context(), "/app", []byte("old"), client.Persistent))
	succeed(t, "save", filepath.Join(dir, "mine.backup"), admin)
	succeed(t, "save", filepath.Join(outside, "secret.backup"), admin)
	for _, m := range e.Members {
		must[messages.Stat](t)(c.Set(t.Context(), "/app", []byte("new"), -1))
		if out := succeed(t, "restore", "mine.backup", "--dry-run", "--diff", "--admin", m.AdminAddress()); !strings.Contains(out, "`old`") {
			t.Error(out)
		}
		if out := succeed(t, "restore", "mine.backup", "--path=/app", "--yes", "--admin", m.AdminAddress()); !strings.Contains(out, "1 changed") {
			t.Error(out)
		}
		port := must[*adminport.Port](t)(adminport.Find(t.Context(), adminport.Options{Admin: m.AdminAddress(), HTTP: http.DefaultClient}))
		for name, want := range map[string]int{
			"../secret.backup": http.StatusBadRequest, filepath.Join(outside, "secret.backup"): http.StatusBadRequest,
			"s3://bucket/x.backup": http.StatusBadRequest, "log": http.StatusBadRequest, "missing.backup": http.StatusNotFound,
		} {
			resp, err := port.Do(t.Context(), http.MethodPost, "/restore", url.Values{"name": {name}, "dry_run": {"true"}}, nil)
			if err == nil {
				_ = resp.Body.Close()
			}
			if errors.Is(err, errcode.NoSuchBackup) != (want == http.StatusNotFound) {
				t.Errorf("%v, name %q: %#v has the wrong code", m, name, err)
			}
			if refusal := (*adminport.Error)(nil); !errors.As(err, &refusal) || refusal.Status != want {
				t.Errorf("%v, name %q: got %v, want status %d", m, name, err, want)
			}
		}
	}
	fail(t, "does not show such a backup", "restore", "typo/mine.backup", "--dry-run", admin)
}

func TestOtherSchemesAreRefused(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"save", "list", "inspect", "restore"} {
		err := cmdtest.Run(t, New(), command, "gs://bucket/x.backup").Err
		if !errors.As(err, new(cmdline.UsageError)) || !strings.Contains(err.Error(), "unsupported URL scheme gs://") {
			t.Errorf("%s: %v", command, err)
		}
	}
}

func TestBackupOnAFollowersOwnDisk(t *testing.T) {
	t.Parallel()
	e := servertest.New(t, servertest.Options{Voters: 3, OnDisk: true})
	dirs := map[*servertest.Member]string{}
	for _, m := range e.Members {
		dirs[m] = t.TempDir()
		m.Set("backup.dir=" + dirs[m])
	}
	follower := e.StartAll().Follower()
	succeed(t, "save", filepath.Join(dirs[follower], "old.backup"), "--admin", follower.AdminAddress())
	for _, m := range e.Members {
		if out := succeed(t, "list", "--admin", m.AdminAddress()); strings.Count(out, "old.backup (on "+follower.String()+")") != 1 {
			t.Error(out)
		}
		succeed(t, "restore", "old.backup", "--dry-run", "--admin", m.AdminAddress())
	}
	admin := "--admin=" + e.Leader().AdminAddress()
	fail(t, "an older backup on another server", "restore", "--at=24h", "--dry-run", admin)
	follower.Stop()
	fail(t, "cannot list the backups on "+follower.String(), "restore", "old.backup", "--dry-run", admin)
}

func TestListWarnsOfAFailingArchive(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "log"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	m := servertest.Start(t, servertest.Options{OnDisk: true, Keys: servertest.Keys("backup.dir=" + dir)}).Members[0]
	servertest.Eventually(t, "the list has a warning", func() bool {
		return strings.Contains(succeed(t, "list", "--admin", m.AdminAddress()), "only in the servers' own logs")
	})
}
