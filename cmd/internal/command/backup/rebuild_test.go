//go:build full

package backup

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The lost server has acknowledged writes after its last backup. Its clients must not see the counters decrease.
func TestRebuildFromTheStatus(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func() *servertest.Member {
		return servertest.Start(t, servertest.Options{OnDisk: true, Keys: servertest.Keys("backup.dir=" + dir)}).Members[0]
	}
	lost := start()
	c := lost.Connect()
	must[string](t)(c.Create(t.Context(), "/app", nil, client.Persistent))
	succeed(t, "save", filepath.Join(dir, "last.backup"), "--admin", lost.AdminAddress())
	id := must[backup.Info](t)(backup.Verify(disk.OSFS{}, filepath.Join(dir, "last.backup"))).Ensemble.String()
	for range 5 {
		must[messages.Stat](t)(c.Set(t.Context(), "/app", nil, -1))
	}
	lost.Stop()
	between := start() // the service has restarted by itself, and the operator then starts over
	succeed(t, "save", filepath.Join(dir, "empty.backup"), "--admin", between.AdminAddress())
	between.Stop()

	empty := start()
	const finding = `"code":"backup_not_restored","severity":"degraded"`
	servertest.Eventually(t, "the status points to the backups", func() bool {
		status := empty.HTTP("GET", "/status", "").Body
		return strings.Contains(status, finding) && strings.Contains(status, "troupe backup restore "+dir+" --from-ensemble "+id)
	})
	succeed(t, "restore", dir, "--from-ensemble", id, "--yes", "--admin", empty.AdminAddress())
	if stat := must[messages.Stat](t)(empty.Connect().Exists(t.Context(), "/app")); stat.Version <= 5 || stat.Mzxid.Epoch() < 1000 {
		t.Errorf("the counters have no margin: %+v", stat)
	}
	if status := empty.HTTP("GET", "/status", "").Body; strings.Contains(status, "backup_not_restored") {
		t.Errorf("after the restore: %s", status)
	}
}

// The log cannot continue a backup from before the restore, so the shutdown saves another.
func TestShutdownAfterARestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(t.TempDir(), "b")
	m := servertest.Start(t, servertest.Options{OnDisk: true, Keys: servertest.Keys("backup.dir=" + dir)}).Members[0]
	succeed(t, "save", file, "--admin", m.AdminAddress())
	succeed(t, "restore", file, "--yes", "--admin", m.AdminAddress())
	must[string](t)(m.Connect().Create(t.Context(), "/after", nil, client.Persistent))
	m.Stop()
	state := must[*archive.State](t)(archive.TreeAt(t.Context(), archive.Place{FS: disk.OSFS{}, Backups: dir}, archive.Latest(), nil))
	if _, ok := state.Tree.LookupString("/after"); !ok {
		t.Errorf("the archive ends at %v, before the last write", state.Tree.LastZxid())
	}
}

func TestRestoreKeepsUsersAndLimits(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "b")
	then := startWithAdmin(t, "old")
	now := startWithAdmin(t, "new")
	succeed(t, "save", file, "--admin", then.AdminAddress(), "--auth", "digest:admin:old")
	r := now.HTTP("POST", "/limits", `{"action":"add","user":"batch","block":true}`, "Authorization", "digest admin:new")
	if r.Status != http.StatusOK {
		t.Fatalf("add a limit: %d %s", r.Status, r.Body)
	}
	tables := func() (data string) {
		current := filepath.Join(t.TempDir(), "current")
		succeed(t, "save", current, "--admin", now.AdminAddress(), "--auth", "digest:admin:new")
		state, _, err := backup.LoadTree(disk.OSFS{}, current, nil)
		for _, path := range []string{messages.UsersTablePath, messages.LimitsTablePath} {
			n, ok := must[*tree.Tree](t)(state, err).LookupString(path)
			if !ok {
				t.Fatalf("%s is missing", path)
			}
			data += string(n.Data())
		}
		return data
	}
	want, restore := tables(), []string{"restore", file, "--admin", now.AdminAddress(), "--auth", "digest:admin:new"}
	if out := succeed(t, append(restore, "--dry-run")...); !strings.Contains(out, "this is a rebuild") {
		t.Errorf("the preview does not name the rebuild: %s", out)
	}
	out := succeed(t, append(restore, "--keep-users", "--yes")...)
	if !strings.Contains(out, "are kept") || strings.Contains(out, "--keep-users=false") || tables() != want {
		t.Errorf("the tables are %s, want %s; the output is %s", tables(), want, out)
	}
	const warning = "users of the backup are not restored: admin"
	if r := cmdtest.Run(t, New(), append(restore, "--keep-users", "--dry-run")...); strings.Contains(r.Stderr, warning) {
		t.Errorf("a warning although no user is left out: %v", r)
	}
	empty := servertest.Standalone(t)
	for _, mode := range []string{"--dry-run", "--yes"} {
		r := cmdtest.Run(t, New(), "restore", file, "--keep-users", mode, "--admin", empty.AdminAddress())
		if r.Err != nil || !strings.Contains(r.Stderr, warning) {
			t.Errorf("%s in a rebuild: %v", mode, r)
		}
	}
}

func TestBackupOfAnotherEnsembleNeedsForce(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "b")
	succeed(t, "save", file, "--admin", servertest.Standalone(t).AdminAddress())
	m := startWithAdmin(t, "first")
	changeUser(t, m, "first", users.Change{Action: "add", Name: "ann", Password: must[users.Password](t)(users.NewPassword("ann", "x"))})
	restore := []string{"restore", file, "--admin", m.AdminAddress(), "--auth", "digest:admin:first"}
	succeed(t, append(restore, "--dry-run")...)
	fail(t, "is a backup of another ensemble", append(restore, "--yes")...)
	fail(t, "is a backup of another ensemble", append(restore, "--yes", "--path=/")...)
	succeed(t, append(restore, "--yes", "--path=/", "--force")...)
	changeUser(t, m, "first", users.Change{Action: "remove", Name: "ann"})
	succeed(t, append(restore, "--yes")...)
}

// An ensemble without users is no new one if it has data, and an unset variable in --path must not roll back everything.
func TestRestoreOverOtherDataNeedsForce(t *testing.T) {
	t.Parallel()
	foreign := filepath.Join(t.TempDir(), "foreign")
	own := filepath.Join(t.TempDir(), "own")
	m := servertest.Standalone(t)
	succeed(t, "save", foreign, "--admin", servertest.Standalone(t).AdminAddress())
	succeed(t, "save", own, "--admin", m.AdminAddress())
	if _, err := m.Connect().Create(t.Context(), "/live", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	fail(t, "is a backup of another ensemble", "restore", foreign, "--yes", "--admin", m.AdminAddress())
	fail(t, "all applications", "restore", own, "--yes", "--path=/", "--admin", m.AdminAddress())
	succeed(t, "restore", foreign, "--yes", "--force", "--admin", m.AdminAddress())
}

func TestPreviewFindsAValueAboveTheLimit(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "b")
	source := servertest.Standalone(t)
	if _, err := source.Connect().Create(t.Context(), "/big", make([]byte, 60_000), client.Persistent); err != nil {
		t.Fatal(err)
	}
	succeed(t, "save", file, "--admin", source.AdminAddress())
	small := servertest.Standalone(t, "jute.maxbuffer=50000")
	fail(t, "jute.maxbuffer", "restore", file, "--dry-run", "--path=/big", "--admin", small.AdminAddress())
}

// startWithAdmin starts a standalone server, and waits until it has stored its first admin.
func startWithAdmin(t *testing.T, password string, keys ...string) *servertest.Member {
	t.Helper()
	initial := filepath.Join(t.TempDir(), "initial")
	if err := os.WriteFile(initial, must[[]byte](t)(users.Initial("admin", password)), 0o600); err != nil {
		t.Fatal(err)
	}
	m := servertest.Standalone(t, append(keys, "users.initialFile="+initial)...)
	c := m.Connect()
	servertest.Eventually(t, "the users are stored", func() bool {
		_, err := c.Exists(t.Context(), messages.UsersTablePath)
		return errors.Is(err, messages.ErrNoAuth)
	})
	return m
}

func changeUser(t *testing.T, m *servertest.Member, adminPassword string, change users.Change) {
	t.Helper()
	body := must[[]byte](t)(json.Marshal(change))
	if r := m.HTTP("POST", "/users", string(body), "Authorization", "digest admin:"+adminPassword); r.Status != http.StatusOK {
		t.Fatalf("user %s %s: %d %s", change.Action, change.Name, r.Status, r.Body)
	}
}

func TestConcurrentPreviews(t *testing.T) {
	t.Parallel()
	m, file := servertest.Standalone(t), filepath.Join(t.TempDir(), "b")
	succeed(t, "save", file, "--admin", m.AdminAddress())
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if r := cmdtest.Run(t, New(), "restore", file, "--dry-run", "--admin", m.AdminAddress()); r.Err != nil {
				t.Error(r)
			}
		})
	}
	all.Wait()
}

func TestInterruptedPreviewRestoresNothing(t *testing.T) {
	t.Parallel()
	received := make(chan struct{})
	hung := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			_, _ = io.WriteString(w, `{"new":false}`)
			return
		}
		close(received)
		<-r.Context().Done()
	}))
	defer hung.Close()
	_, stop := cmdtest.Go(t, New(), "restore", "--at", "1h", "--admin", hung.Listener.Addr().String())
	servertest.Receive(t, "the request", received)
	if r := stop(); r.Err == nil || !strings.Contains(r.Output, "nothing was restored") {
		t.Error(r)
	}
}

func TestLoginsDuringARebuild(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start := func(user string) *servertest.Member {
		initial := filepath.Join(t.TempDir(), "initial")
		if err := os.WriteFile(initial, must[[]byte](t)(users.Initial(user, "secret")), 0o600); err != nil {
			t.Fatal(err)
		}
		e := servertest.Start(t, servertest.Options{OnDisk: true, Keys: servertest.Keys("backup.dir="+dir, "users.initialFile="+initial)})
		c := e.Connect()
		servertest.Eventually(t, "the users are stored", func() bool {
			_, err := c.Exists(t.Context(), messages.UsersTablePath)
			return errors.Is(err, messages.ErrNoAuth)
		})
		return e.Members[0]
	}
	m, file := start("ann"), filepath.Join(dir, "last.backup")
	login := func(user, password string, want error) {
		t.Helper()
		c, err := client.Connect(t.Context(), client.Options{
			Servers: []string{m.Address()}, Timeout: servertest.Timeout, SASL: digestmd5.NewClient(digestmd5.Clients, user, password),
		})
		if err == nil {
			_ = c.Close()
		}
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", user, err, want)
		}
	}
	succeed(t, "save", file, "--admin", m.AdminAddress(), "--auth", "digest:ann:secret")
	login("bob", "secret", client.ErrAuthFailed)
	m.Stop()

	m = start("bob")
	login("ann", "secret", client.ErrClosedByServer)
	login("bob", "wrong", client.ErrAuthFailed)
	out := succeed(t, "restore", file, "--yes", "--admin", m.AdminAddress(), "--auth", "digest:bob:secret")
	if !strings.Contains(out, "this is a rebuild") {
		t.Error(out)
	}
	login("ann", "secret", nil)
	login("bob", "secret", nil)
}

func TestRestoreThroughThePreviousReleaseNeedsForce(t *testing.T) {
	t.Parallel()
	queries := make(chan string, 1)
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			queries <- r.URL.RawQuery
		}
		_, _ = io.WriteString(w, `{"ensemble":"000000000000000a","outcome":{}}`)
	}))
	defer old.Close()
	restore := []string{"restore", "--at", "1h", "--yes", "--admin", old.Listener.Addr().String()}
	fail(t, "use an upgraded member", restore...)
	succeed(t, append(restore, "--force")...)
	if query := <-queries; !strings.Contains(query, "keep_users=true") {
		t.Errorf("the query is %s", query)
	}
}

func TestRebuildWithADirectoryPerMember(t *testing.T) {
	t.Parallel()
	initial := filepath.Join(t.TempDir(), "initial")
	if err := os.WriteFile(initial, must[[]byte](t)(users.Initial("admin", "secret")), 0o600); err != nil {
		t.Fatal(err)
	}
	lost := servertest.Standalone(t)
	e := servertest.New(t, servertest.Options{Voters: 3, OnDisk: true, Keys: servertest.Keys("users.initialFile=" + initial)})
	for i, m := range e.Members {
		dir := t.TempDir()
		m.Set("backup.dir=" + dir)
		if i > 0 {
			must[messages.Stat](t)(lost.Connect().Set(t.Context(), "/", nil, -1))
			succeed(t, "save", filepath.Join(dir, "old.backup"), "--admin", lost.AdminAddress())
		}
	}
	m := e.StartAll().Members[0]
	servertest.Eventually(t, "the status advises a merge", func() bool {
		status := m.HTTP("GET", "/status", "", "Authorization", "digest admin:secret").Body
		return strings.Contains(status, "merge their directories") && !strings.Contains(status, "--from-ensemble")
	})
	_, err := client.Connect(t.Context(), client.Options{
		Servers: []string{m.Address()}, Timeout: servertest.Timeout, SASL: digestmd5.NewClient(digestmd5.Clients, "ann", "secret"),
	})
	if !errors.Is(err, client.ErrClosedByServer) {
		t.Errorf("the member without backups does not make the client retry: %v", err)
	}
}
