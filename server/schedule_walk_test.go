package server_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The kinds of backup.dir.
const (
	inShare    = "share"
	inSeparate = "separate" // each member has its own directory
	inBucket   = "bucket"
)

// archiveStorage is the place of an ensemble's backups.
type archiveStorage struct {
	kind   string
	root   string
	outage *atomic.Bool     // makes it unreachable
	keys   *encryption.Keys // nil if the files are plain
}

func (s archiveStorage) dir(m *servertest.Member) string {
	if s.kind == inSeparate {
		return fmt.Sprintf("%s/%d", s.root, m.ID)
	}
	return s.root
}

// archiveWalk is an ensemble of three whose schedules run only when the test calls them. No backup ever becomes due by its age.
type archiveWalk struct {
	*testing.T
	archiveStorage
	ensemble  *servertest.Ensemble
	leader    *servertest.Member
	schedules map[*servertest.Member]*backup.Schedule
	memory    *disk.MemFS // has the files of all members
	clock     wallClock
	original  []byte                      // a backup of the first state
	archivers map[*servertest.Member]bool // the members that have archived their log
	nodes     int
	done      []archiveAction

	intact map[string]bool // by directory: it was restorable, and no restore or purge has affected it since
	lost   bool            // the leader has purged unarchived log since its last successful check
}

func newArchiveWalk(t *testing.T, storage archiveStorage) *archiveWalk {
	w := &archiveWalk{
		T: t, archiveStorage: storage, memory: disk.NewMemFS(),
		schedules: map[*servertest.Member]*backup.Schedule{}, intact: map[string]bool{}, archivers: map[*servertest.Member]bool{},
	}
	w.memory.Now = w.now
	w.ensemble = servertest.Start(t, servertest.Options{Voters: 3, Change: func(_ *servertest.Member, o *server.Options) {
		if w.clock.Clock == nil {
			w.clock.Clock = o.Clock
		}
		o.FS = w.memory
		o.Clock = &w.clock
	}})
	w.leader = w.ensemble.Members[0]
	w.awaitLeader()
	for _, m := range w.ensemble.Members {
		w.newSchedule(m)
	}
	w.write((*scheduled).write)
	stream, err := w.env().Backups.TakeAtOnce(t.Context())
	disktest.Must(t, err)
	defer stream.Close()
	w.original, err = io.ReadAll(stream)
	disktest.Must(t, err)
	w.wantRestorable()
	return w
}

func (w *archiveWalk) env() backupEnv { return backupEnvOf(w.leader) }

func (w *archiveWalk) now() time.Time { return time.UnixMilli(w.clock.WallMs()) }

// failf ends the test, and names the last actions.
func (w *archiveWalk) failf(format string, args ...any) {
	w.Helper()
	w.Fatalf("after %d actions that end with %v: %s", len(w.done), w.done[max(len(w.done)-5, 0):], fmt.Sprintf(format, args...))
}

func (w *archiveWalk) newSchedule(m *servertest.Member) {
	env := *m.Server().Env()
	env.FS = unreliableShare{w.memory, w.outage}
	o := backup.ScheduleOptionsOf(&env, w.keys, w.dir(m), config.Schedule{Interval: 1000 * time.Hour}, config.Retention{Count: 3})
	w.schedules[m] = backup.NewSchedule(m.Server().Backups(), o)
}

func (w *archiveWalk) awaitLeader() {
	w.ensemble.AwaitServing()
	w.ensemble.MakeLeader(w.leader)
	w.ensemble.AwaitServing()
}

// write calls a helper of scheduled on the leader, in a session of its own. It returns when the leader has logged the writes.
func (w *archiveWalk) write(helper func(*scheduled)) {
	s := &scheduled{T: w.T, env: w.env(), client: w.leader.Connect(), n: w.nodes}
	helper(s)
	w.nodes = s.n
	disktest.Must(w, s.client.CloseSession(servertest.Context(w)))
	dir := s.env.Store.Dir()
	servertest.Eventually(w, "the leader has logged the writes", func() bool {
		logged, err := txnlog.LastZxid(w.memory, dir.LogDir, dir.DatabaseID)
		return err == nil && messages.Zxid(logged) == s.env.View().LastZxid()
	})
}

// check advances the clock and runs the schedules of all members.
func (w *archiveWalk) check(wait time.Duration) {
	w.clock.pass(wait)
	for _, m := range w.ensemble.Members {
		w.schedules[m].Check(w.Context())
	}
}

// compare returns an error unless the leader's backup.dir alone yields the leader's tree.
func (w *archiveWalk) compare() error {
	state, err := archive.TreeAt(w.Context(), archive.Place{FS: w.memory, Backups: w.dir(w.leader), Keys: w.keys}, archive.Latest(), nil)
	if err != nil {
		return err
	}
	w.env().View().Tree.Read(func(live *tree.Tree) {
		if got := state.Tree; got.Summary() != live.Summary() || got.Digest() != live.Digest() {
			err = fmt.Errorf("the archive yields %+v (digest %x), want %+v (%x)", got.Summary(), got.Digest(), live.Summary(), live.Digest())
		}
	})
	return err
}

// wantRestorable gives the schedules time for their retries and pauses. After a minute, only a finding excuses an incomplete archive.
func (w *archiveWalk) wantRestorable() {
	schedule := w.schedules[w.leader]
	dir := w.dir(w.leader)
	began := w.now()
	saved := w.env().Backups.Created()
	var err error
	for _, wait := range []time.Duration{10 * time.Second, 2 * time.Minute, time.Hour} {
		w.check(wait)
		err = errors.Join(schedule.Problem(), w.compare())
		if err == nil {
			break
		}
		if (wait > time.Minute || schedule.Problem() != nil) && len(schedule.Findings()) == 0 {
			w.failf("no finding reports that %v", err)
		}
	}
	if err != nil {
		w.failf("%v", err)
	}
	saved = w.env().Backups.Created() - saved
	if saved > 1 || (saved > 0 && w.intact[dir]) {
		w.failf("%d backups were saved; the directory was intact: %v", saved, w.intact[dir])
	}
	at, shortened := schedule.Shortened()
	shortened = shortened && at.After(began)
	if shortened && w.intact[dir] {
		w.failf("the history is reported as shortened, although no log was lost")
	}
	if !shortened && w.lost && w.kind == inShare && len(w.archivers) > 1 { // see History.LostHistory
		w.failf("the loss of the purged log is not reported")
	}
	w.archivers[w.leader] = true
	w.intact[dir] = true
	w.lost = false
}

func (w *archiveWalk) wantOutageReported() {
	w.check(2 * time.Minute)
	if found := w.schedules[w.leader].Findings(); len(found) != 1 || !found[0].Degraded ||
		!strings.Contains(found[0].Text, errOutage.Error()) {
		w.failf("during the outage, the findings are %+v", found)
	}
}

// archiveWithGap copies the leader's log without keys and without saving a backup first.
func (w *archiveWalk) archiveWithGap() {
	env := w.env()
	place := archive.Place{FS: w.memory, Backups: w.dir(w.leader), Store: env.Store, Upto: env.View().LastZxid(), Tree: env.View().Tree}
	_, err := new(archive.Copier).Copy(place, 0)
	disktest.Must(w, err)
	err = w.compare()
	if w.kind != inBucket && !errors.Is(err, archive.ErrIncomplete) { // nothing is uploaded after a gap
		w.failf("the copy has left no gap: %v", err)
	}
}

var errOutage = errors.New("the storage is unreachable")

// unreliableShare is a file system on which backupDir cannot be read or written during an outage.
type unreliableShare struct {
	disk.FS
	outage *atomic.Bool
}

func unlessDown[T any](s unreliableShare, operation func(string) (T, error), name string) (none T, err error) {
	if s.outage.Load() && strings.HasPrefix(name, backupDir) {
		return none, errOutage
	}
	return operation(name)
}

func (s unreliableShare) Create(name string) (disk.File, error) {
	return unlessDown(s, s.FS.Create, name)
}
func (s unreliableShare) Open(name string) (disk.File, error) { return unlessDown(s, s.FS.Open, name) }
func (s unreliableShare) OpenRW(name string) (disk.File, error) {
	return unlessDown(s, s.FS.OpenRW, name)
}
func (s unreliableShare) ReadDir(dir string) ([]string, error) {
	return unlessDown(s, s.FS.ReadDir, dir)
}
func (s unreliableShare) Stat(name string) (disk.FileInfo, error) {
	return unlessDown(s, s.FS.Stat, name)
}
