package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestRestoreOfARunningEnsemble follows an operator's steps: a backup, a mistake, a dry run, and a restore through any member. It also
// sends the restore to every server, as scripts for ZooKeeper do.
func TestRestoreOfARunningEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: servertest.Keys(superDigest)})
	c := e.Connect()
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
	backup := getAsSuper(e.Members[0], "/backup").Body
	if err := c.Delete(ctx, "/app/kept", -1); err != nil {
		t.Fatal(err)
	}
	create("/mistake", client.Persistent)

	r := post(e.Members[1], "/restore?dry_run", backup)
	var plan restore.Report
	if err := json.Unmarshal([]byte(r.Body), &plan); err != nil || r.Status != 200 || plan.Outcome != nil || plan.Changes == nil {
		t.Fatalf("%d %s", r.Status, r.Body)
	}
	if got := plan.Changes.Counts; got != (restore.Counts{Added: 1, Changed: 0, Deleted: 1}) {
		t.Errorf("the dry run announces %+v", plan.Changes)
	}
	r = post(e.Members[2], "/restore", backup[:len(backup)-10])
	if r.Status != 400 || !strings.Contains(r.Body, "nothing was restored") {
		t.Errorf("a backup that was cut off: %d %s", r.Status, r.Body)
	}
	for _, m := range e.Members {
		m.Connect() // wait until it has found the leader after the restore
		r := post(m, "/commands/restore", backup)
		if r.Status != 200 || !strings.Contains(r.Body, `"last_zxid":"`+r.Header["Last_zxid"][0]+`"`) {
			t.Fatalf("%v: %d %s", m, r.Status, r.Body)
		}
		if m.ID > 1 {
			continue
		}
		_, err := c.Exists(ctx, "/app")
		for errors.Is(err, client.ErrConnectionLoss) { // the servers are restarting their roles
			_, err = c.Exists(ctx, "/app")
		}
		if !errors.Is(err, messages.ErrSessionExpired) {
			t.Errorf("a session outlives the restore: %v", err)
		}
		c = e.Connect()
		create("/later", client.Persistent) // the requests to the other servers must not undo this
	}
	for _, m := range e.Members {
		one := m.Connect()
		if err := one.Sync(ctx, "/"); err != nil {
			t.Fatal(err)
		}
		after, err := one.Exists(ctx, "/app/kept")
		if err != nil || after.Version <= before.Version || after.Mzxid <= before.Mzxid || after.Mtime != before.Mtime {
			t.Errorf("%v has %+v, %v; before %+v", m, after, err, before)
		}
		for path, want := range map[string]bool{"/mistake": false, "/app/mine": false, "/later": true} {
			if _, err := one.Exists(ctx, path); (err == nil) != want {
				t.Errorf("%v: %s: %v", m, path, err)
			}
		}
	}
}

// TestSecondRebuildDoesNotRepeatZxids dates a backup back, as if an hour had passed between two rebuilds from it.
func TestSecondRebuildDoesNotRepeatZxids(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	lost := tree.New()
	header := &messages.TxnHeader{Zxid: messages.MakeZxid(7, 1)}
	if err := lost.Apply(header, &messages.CreateTxn{Path: "/old", ParentCreates: 1}, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	rebuild := func(age time.Duration) (epoch uint32) {
		name := filepath.Join(t.TempDir(), "a.backup")
		_, errSave := file.SaveTree(disk.OSFS{}, name, lost, 1, file.Of(lost.Summary(), time.Now().Add(-age), "", ""))
		backup, errRead := os.ReadFile(name)
		if err := errors.Join(errSave, errRead); err != nil {
			t.Fatal(err)
		}
		e := servertest.Start(t, servertest.Options{Voters: 1, Keys: servertest.Keys(superDigest)})
		if r := post(e.Members[0], "/restore", string(backup)); r.Status != 200 {
			t.Fatalf("%d %s", r.Status, r.Body)
		}
		_, stat, err := e.Connect().CreateStat(t.Context(), "/lock", nil, client.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
		return stat.Czxid.Epoch()
	}
	const elections = 1000
	first := rebuild(time.Hour)
	second := rebuild(2 * time.Hour)
	if second <= first+elections {
		t.Errorf("the first rebuild continues in epoch %d, and the second in %d", first, second)
	}
}

// TestNewEnsembleBeginsWithABackup starts all members from the same backup. The ensemble must continue above all zxids in the backup,
// and a server that has data must be left unchanged.
func TestNewEnsembleBeginsWithABackup(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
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
		e := servertest.Start(t, servertest.Options{
			Voters: servers, OnDisk: true, Change: func(_ *servertest.Member, o *server.Options) { o.Restore = name },
		})
		c := e.Connect()
		restored, err := c.Exists(t.Context(), "/old")
		if err != nil || restored.Mzxid < persistence.BeyondFork(zxid) || restored.Version <= tree.UnknownWrites {
			t.Errorf("%d servers: the counters have no margin: %+v %v", servers, restored, err)
		}
		for _, m := range e.Members {
			if stat, err := m.Connect().Exists(t.Context(), "/old"); err != nil || stat != restored {
				t.Errorf("%v has %+v %v, want %+v", m, stat, err, restored)
			}
		}
		if _, stat, err := c.CreateStat(t.Context(), "/new", nil, client.CreateOptions{}); err != nil || stat.Czxid <= restored.Mzxid {
			t.Errorf("%d servers: a new node has %+v %v", servers, stat, err)
		}
		_ = c.Close()
		e.Members[0].Stop()
		if err := e.Members[0].TryStart(); !errors.Is(err, persistence.ErrHasData) {
			t.Errorf("%d servers: a second start with a backup: %v", servers, err)
		}
		e.StopAll()
	}
}

// An operator may pass --restore to a member that has lost its disk, although the others still serve.
func TestMemberThatStartsFromABackupFollowsItsEnsemble(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	name := filepath.Join(t.TempDir(), "a.backup")
	source := ""
	e := servertest.Start(t, servertest.Options{
		Voters: 3, OnDisk: true, Keys: servertest.Keys(superDigest),
		Change: func(_ *servertest.Member, o *server.Options) { o.Restore = source },
	})
	createRetrying(t, e.Connect(), "/saved")
	saved := os.WriteFile(name, []byte(getAsSuper(e.Leader(), "/backup").Body), 0o600)
	createRetrying(t, e.Connect(), "/later")
	m := e.Follower()
	m.Stop()
	if err := errors.Join(saved, os.RemoveAll(filepath.Join(m.DataDir(), "troupe"))); err != nil {
		t.Fatal(err)
	}
	source = name
	m.Start()
	if _, err := m.Connect().Exists(t.Context(), "/later"); err != nil {
		t.Error(err)
	}
}

// TestMemberAwayDuringARestore checks that a member that returns with the old data on its disk adopts the restored data.
func TestMemberAwayDuringARestore(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	// The restore waits for as long as the limits let a member serve without the leader.
	keys := servertest.Keys(superDigest, "tickTime=300", "syncLimit=8", "failover.leaderTimeout=1000", "initLimit=20")
	e := servertest.Start(t, servertest.Options{Voters: 3, Keys: keys})
	backup := getAsSuper(e.Members[0], "/backup").Body
	c := e.Connect()
	if _, err := c.Create(t.Context(), "/old", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	if err := c.CloseSession(servertest.Context(t)); err != nil { // otherwise the restore would wait for the session's timeout
		t.Fatal(err)
	}
	away := e.Follower()
	away.Stop()
	// The unreachable member could still be serving sessions, so new ones must wait.
	r := post(e.Leader(), "/restore?progress", backup)
	if r.Status != 200 || !strings.Contains(r.Body, restore.PhaseWait) || !strings.Contains(r.Body, `"outcome"`) {
		t.Fatalf("%d %s", r.Status, r.Body)
	}
	away.Restart()
	if _, err := away.Connect().Exists(t.Context(), "/old"); !errors.Is(err, messages.ErrNoNode) {
		t.Errorf("the member that was away has the old data: %v", err)
	}
}

func TestRestoreChecksEveryMember(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	const queryTimeout = 3 * time.Second // the server's; a member that takes longer is not checked
	servertest.RetrySlower(t, queryTimeout, func(time.Duration) error {
		e := servertest.New(t, servertest.Options{Voters: 3, Observers: 1, Keys: servertest.Keys(superDigest)})
		defer e.StopAll()
		small, observer := disk.NewMemFS(), e.Members[3]
		small.Capacity, observer.FS = 48<<20, small
		backup := getAsSuper(e.StartAll().Leader(), "/backup").Body
		for _, path := range []string{"/restore?dry_run", "/restore"} {
			r := post(e.Members[0], path, backup)
			if strings.Contains(r.Body, "server 4 was not checked (no response within") {
				return fmt.Errorf("%w: %s: %s", servertest.ErrTooSlow, path, r.Body)
			}
			if r.Status != 507 || !strings.Contains(r.Body, "on server 4 has") {
				return fmt.Errorf("%s: %d %s", path, r.Status, r.Body)
			}
		}
		observer.Stop()
		if r := post(e.Members[0], "/restore?dry_run", backup); r.Status != 200 || !strings.Contains(r.Body, "server 4 was not checked") {
			return fmt.Errorf("without the observer: %d %s", r.Status, r.Body)
		}
		return nil
	})
}

// TestRestoreEndsIfTheLeaderHangs checks that a restore reports its outcome while its leader is still blocked.
func TestRestoreEndsIfTheLeaderHangs(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true, Keys: servertest.Keys(superDigest)})
	leader, follower := e.Leader(), e.Follower()
	backup := getAsSuper(leader, "/backup").Body
	c := follower.Connect()
	if _, err := c.Create(servertest.Context(t), "/kept", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	leader.Disk().Hang()
	defer leader.Disk().Release()
	go func() { _, _ = c.Create(t.Context(), "/blocked", nil, client.Persistent) }() // only its effect on the leader's log matters
	if r := post(follower, "/restore", backup); r.Status != 503 || !strings.Contains(r.Body, "nothing was restored") {
		t.Fatalf("%d %s", r.Status, r.Body)
	}
	leader.Disk().Release()
	servertest.Await(t, "the previous data is served", func() error { _, err := c.Exists(servertest.Context(t), "/kept"); return err })
}
