package server_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestManualBackupsDoNotPostponeTheSchedule(t *testing.T) {
	inEachStore(t, func(s *scheduled, dir string) {
		s.useKeys(dir, nil, 5)
		s.checkAfter(0)
		s.clock.pass(40 * time.Minute)
		stream, err := s.env.Backups.TakeAtOnce(s.Context())
		disktest.Must(s.T, err)
		defer stream.Close()
		manual, err := io.ReadAll(stream)
		disktest.Must(s.T, err)
		s.put(dir, "mine.backup", manual)
		s.checkAfter(0)
		s.checkAfter(20 * time.Minute)
		if own := s.storedWith(dir, "scheduled-"); len(own) != 2 {
			s.Errorf("after an hour, the scheduled backups are %v", own)
		}
	})
}

func (s *scheduled) put(dir, name string, data []byte) {
	s.Helper()
	disktest.Must(s.T, bucket.WriteFile(bucket.Mount(s.Context(), s.disk, dir), dir, name, data))
}

// storedWith returns the sorted paths of the backups and log segments that contain a text.
func (s *scheduled) storedWith(dir, text string) []string {
	s.Helper()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.stored(dir))), func(name string) bool { return !strings.Contains(name, text) })
}

// verifyAll runs a check, and then the verification until it has no more work. It returns the number of steps.
func (s *scheduled) verifyAll() (steps int) {
	s.Helper()
	s.checkAfter(time.Minute)
	for s.Verify(s.Context()) {
		steps++
	}
	return steps
}

// TestDamageIsReplaced damages each kind of file that a restore needs, in each kind of storage.
func TestDamageIsReplaced(t *testing.T) {
	store := buckettest.Start(t)
	key, _, _ := keyRings(t)
	for _, dir := range []string{backupDir, bucketDir} {
		for form, keys := range map[string]*encryption.Keys{"plain": nil, "encrypted": key} {
			for _, kind := range []string{"backup", "current segment", "finished segment", "purged segment", "segment header"} {
				t.Run(path.Base(dir)+" "+form+" "+kind, func(t *testing.T) {
					s := newScheduled(t, config.Schedule{}, config.Retention{})
					testDamage(s, dir+"/"+s.env.Store.EnsembleID().String(), keys, kind, store)
				})
			}
		}
	}
}

func testDamage(s *scheduled, dir string, keys *encryption.Keys, kind string, store *buckettest.Server) {
	writeLarge := func() { // an encrypted file must have several chunks, or else any damage shows when it is opened
		for range 4 {
			value := make([]byte, 60<<10)
			_, _ = rand.Read(value) // it never fails
			_, err := s.client.Create(s.Context(), "/large", value, client.PersistentSequential)
			disktest.Must(s.T, err)
		}
	}
	writeLarge()
	s.useKeys(dir, keys, 5)
	s.checkAfter(0)
	writeLarge()
	finished := map[string]int{"finished segment": 1, "purged segment": 6}[kind]
	for range finished {
		s.finishSegment()
	}
	s.checkAfter(time.Minute)
	if kind == "purged segment" {
		_, err := s.env.Store.Purge(3, "")
		disktest.Must(s.T, err)
	}
	if s.verifyAll() < 2 || s.verifyAll() > 0 || s.Damage() != nil {
		s.Fatalf("intact files are not read once and in steps: %v", s.Damage())
	}

	stored := s.stored(dir)
	names := s.storedWith(dir, map[bool]string{true: "scheduled-", false: "/log."}[kind == "backup"])
	name := slices.MaxFunc(names, func(a, b string) int { return len(stored[a]) - len(stored[b]) })
	damaged := stored[name]
	switch {
	case kind != "segment header":
		clear(damaged[len(damaged)/2:][:512])
	case keys == nil:
		clear(damaged[:8])
	default: // a damaged header looks like another key
		clear(damaged[len(damaged)-8:])
	}
	if bucket.IsURL(dir) {
		store.Put(strings.TrimPrefix(name, buckettest.URL+"/"), damaged)
	} else {
		s.put(path.Dir(name), path.Base(name), damaged)
	}

	s.useKeys(dir, keys, 5)
	s.verifyAll()
	extended := kind == "current segment" && keys == nil && !bucket.IsURL(dir)
	if kind != "segment header" && !extended { // the check itself reads these
		s.wantFinding("is damaged or unreadable")
	}
	s.verifyAll()
	s.verifyAll()
	disktest.Must(s.T, s.newest(dir, keys))
	if found := s.Schedule.Findings(); found != nil || bytes.Equal(s.stored(dir)[name], damaged) {
		s.Errorf("%s is not replaced: %+v", name, found)
	}
	want, exact := map[string]int{"backup": 1, "current segment": 1, "finished segment": 1, "purged segment": 2}[kind]
	if own := s.storedWith(dir, "scheduled-"); exact && len(own) != want {
		s.Errorf("the backups are %v, want %d", own, want)
	}
}

// TestDamagedLogOfAFormerLeader checks that the damaged end of a log does not keep a restore from reaching the backup that replaces it.
func TestDamagedLogOfAFormerLeader(t *testing.T) {
	t.Parallel()
	w := newArchiveWalk(t, archiveStorage{kind: inShare, root: backupDir, outage: new(atomic.Bool)})
	w.write((*scheduled).write)
	w.wantRestorable()
	dir := fmt.Sprintf("%s/log/%016x-current", backupDir, w.env().Store.Dir().DatabaseID)
	segments, err := txnlog.ListSegments(w.memory, dir)
	disktest.Must(t, err)
	name := segments[len(segments)-1].Path
	stat, err := w.memory.Stat(name)
	disktest.Must(t, err)
	disktest.Flip(t, w.memory, name, stat.Size-60, 1)
	w.leader = w.ensemble.Members[1]
	w.awaitLeader()
	w.write((*scheduled).write)
	w.check(time.Minute)
	for w.schedules[w.leader].Verify(t.Context()) {
	}
	w.check(time.Minute)
	disktest.Must(t, w.compare())
	if now, err := w.memory.Stat(name); err != nil || now.Size >= stat.Size {
		t.Errorf("the intact start of %s has %d of %d bytes: %v", name, now.Size, stat.Size, err)
	}
}

func TestBackupWithADamagedHeaderExpires(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Age: 90 * time.Minute})
	s.checkAfter(0)
	name := s.storedWith(backupDir, "scheduled-")[0]
	s.put(backupDir, path.Base(name), []byte("damaged"))
	for _, kept := range []bool{true, false} {
		s.checkAfter(time.Hour)
		if names := s.storedWith(backupDir, "scheduled-"); slices.Contains(names, name) != kept {
			t.Errorf("the backups are %v; want %s kept: %v", names, name, kept)
		}
	}
}

func TestLeftoversOfInterruptedBackups(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 3})
	s.checkAfter(0)
	s.write()
	s.checkAfter(time.Minute)
	s.disk.Inject(disktest.Fault{Op: disktest.OpRename, Pattern: "scheduled-*", Err: disk.ErrFull})
	s.disk.Inject(disktest.Fault{Op: disktest.OpRemove, Pattern: "scheduled-*", Nth: 2, Err: disk.ErrFull})
	s.clock.pass(time.Hour)
	s.Check(t.Context())
	s.disk.Clear()
	temporary := func() (found []string) {
		for _, dir := range []string{backupDir, path.Dir(s.storedWith(backupDir, "/log.")[0])} {
			names, err := s.disk.ReadDir(dir)
			disktest.Must(t, err)
			found = append(found, slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) != disk.TempSuffix })...)
		}
		return found
	}
	if len(temporary()) != 1 {
		t.Fatalf("the failed backup has left %v", temporary())
	}
	own := "scheduled-20270101T000000Z-" + s.env.Store.EnsembleID().String()
	abandoned := own + "-0x1.backup.age.tmp"
	growing := own + "-0x2.backup.tmp"
	foreign := []string{"mine.backup.tmp", "scheduled-20270101T000000Z-0000000000000001-0x1.backup.tmp"}
	for _, name := range append([]string{abandoned, growing}, foreign...) {
		s.put(backupDir, name, nil)
	}
	s.put(path.Dir(s.storedWith(backupDir, "/log.")[0]), "log.0000000000000001.age.tmp", nil)
	for i, want := range [][]string{{abandoned, growing}, {growing}, {growing}} {
		s.put(backupDir, growing, make([]byte, i))
		s.checkAfter(2 * time.Minute)
		if got := temporary(); !slices.Equal(got, slices.Concat(foreign, want)) {
			t.Errorf("after check %d: %v, want the foreign files and %v", i, got, want)
		}
	}
}

// TestShutdownArchivesTheLastWrites stops members in several orders. The last leader has no quorum when its turn comes.
func TestShutdownArchivesTheLastWrites(t *testing.T) {
	t.Parallel()
	for _, order := range []string{"standalone", "only the leader", "the leader last"} {
		t.Run(order, func(t *testing.T) {
			t.Parallel()
			memory := disk.NewMemFS()
			voters := 3
			var roleChecks [3]atomic.Int64
			if order == "standalone" {
				voters = 1
			}
			e := servertest.Start(t, servertest.Options{
				Voters: voters, Keys: map[string]string{"backup.dir": backupDir},
				Change: func(m *servertest.Member, o *server.Options) {
					o.FS = memory
					o.Wrap = countMessages("backup-role", &roleChecks[m.ID-1])
				},
			})
			leader := e.Leader()
			env := leader.Server().Env()
			checks := &roleChecks[leader.ID-1]
			before := checks.Load()
			servertest.Eventually(t, "the schedule notices the role", func() bool { return checks.Load() > before+1 })
			backupEnvOf(leader).newSchedule(backupDir, config.Schedule{Interval: time.Hour}, config.Retention{Count: 3}).Check(t.Context())
			_, err := leader.Connect().Create(t.Context(), "/last", nil, client.Persistent)
			disktest.Must(t, err)
			if order == "the leader last" {
				for _, m := range e.Running(leader) {
					m.Stop()
				}
				servertest.Eventually(t, "the loss of the quorum", func() bool { return env.View() == nil })
			}
			leader.Stop()
			state, err := archive.TreeAt(t.Context(), archive.Place{FS: memory, Backups: backupDir}, archive.Latest(), nil)
			disktest.Must(t, err)
			if _, ok := state.Tree.LookupString("/last"); !ok {
				t.Errorf("the archive ends at %v, before the last write", state.Tree.LastZxid())
			}
		})
	}
}

// countMessages returns an Options.Wrap that counts the messages that the actors of a kind have handled.
func countMessages(kind string, count *atomic.Int64) func(string, actor.Actor) actor.Actor {
	return func(name string, inner actor.Actor) actor.Actor {
		if name != kind {
			return inner
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			inner.Receive(ctx)
			count.Add(1)
		})
	}
}

func TestShutdownAbandonsAHungDirectory(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	entered := make(chan struct{})
	share := hungShare{disk.NewMemFS(), sync.OnceFunc(func() { close(entered) }), make(chan struct{})}
	defer close(share.resume)
	e := servertest.Start(t, servertest.Options{
		Keys: map[string]string{"backup.dir": backupDir}, Change: func(_ *servertest.Member, o *server.Options) { o.FS = share },
	})
	servertest.Receive(t, "the listing", entered)
	_, err := e.Connect().Create(t.Context(), "/last", nil, client.Persistent)
	disktest.Must(t, err)
	e.StopAll()
	e.Members[0].AwaitLog("failed to archive the last writes")
}
