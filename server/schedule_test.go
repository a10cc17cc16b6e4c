package server_test

import (
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
)

// wallClock is the real clock with a wall time that a test can advance.
type wallClock struct {
	engine.Clock
	ahead atomic.Int64 // milliseconds
}

// WallMs implements engine.Clock.
func (c *wallClock) WallMs() int64 { return c.Clock.WallMs() + c.ahead.Load() }

func (c *wallClock) pass(d time.Duration) { c.ahead.Add(d.Milliseconds()) }

// scheduled is a server with a writing client and a backup schedule on a test-controlled clock.
type scheduled struct {
	*testing.T
	*backup.Schedule
	clock  *wallClock
	client *client.Client
	env    backupEnv
	disk   *disktest.FaultFS
	n      int
}

// backupEnv is a server's environment with the services that the tests of schedules use.
type backupEnv struct {
	*feature.Env
	Backups  *backup.Service
	Restores *restore.Service
}

func backupEnvOf(m *servertest.Member) backupEnv {
	s := m.Server()
	return backupEnv{s.Env(), s.Backups(), s.Restores()}
}

func (e backupEnv) newSchedule(dir string, every config.Schedule, keep config.Retention) *backup.Schedule {
	return backup.NewSchedule(e.Backups, backup.ScheduleOptionsOf(e.Env, e.Backups.Keys, dir, every, keep))
}

const backupDir = "/backups"

func newScheduled(t *testing.T, every config.Schedule, keep config.Retention) *scheduled {
	t.Helper()
	s := &scheduled{T: t, clock: &wallClock{Clock: engine.RealClock()}, disk: disktest.NewFaultFS(disk.NewMemFS())}
	e := servertest.Start(t, servertest.Options{
		Panics: true, Change: func(_ *servertest.Member, o *server.Options) { o.FS, o.Clock = s.disk, s.clock },
	})
	s.client = e.Connect()
	s.env = backupEnvOf(e.Members[0])
	s.Schedule = s.env.newSchedule(backupDir, every, keep)
	return s
}

func (s *scheduled) write() {
	s.Helper()
	s.n++
	if _, err := s.client.Create(s.Context(), "/n"+strconv.Itoa(s.n), nil, client.Persistent); err != nil {
		s.Fatal(err)
	}
}

func (s *scheduled) files() []archive.File {
	s.Helper()
	files, unreadable, err := archive.List(s.disk, backupDir)
	if err != nil || len(unreadable) > 0 {
		s.Fatal(err, unreadable)
	}
	return files
}

// TestBackupsAreSavedOnTime runs the schedule every half hour. There must be one new backup per hour, old backups must be deleted
// except for a manual one, and every state since the oldest backup must be recoverable from the directory.
func TestBackupsAreSavedOnTime(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 3})
	nodes := map[messages.Zxid]int{} // by last zxid
	for half := range 12 {
		saved := s.Failures()
		newest, _ := s.Last()
		s.Check(t.Context())
		if now, ok := s.Last(); !ok || now.After(newest) != (half%2 == 0) || s.Failures() != saved {
			t.Errorf("after %d half hours the newest is of %v, before it was of %v; %d failures", half, now, newest, s.Failures())
		}
		if half == 0 {
			if err := saveManually(t, s.env.Backups, s.disk, backupDir+"/mine"+archive.Suffix); err != nil {
				t.Fatal(err)
			}
			s.Check(t.Context())
		}
		for range 3 {
			s.write()
			nodes[s.env.View().LastZxid()] = s.n
		}
		s.clock.pass(30 * time.Minute)
	}
	s.Check(t.Context())
	s.write()
	s.Check(t.Context()) // copies the log segment that the backup closed
	files := s.files()
	if len(files) != 4 {
		t.Fatalf("%d backups are left, want 3 and the one of a person", len(files))
	}
	alone := archive.Place{FS: s.disk, Backups: backupDir}
	asked := 0
	for zxid, n := range nodes {
		if zxid < files[1].Info.Zxid {
			continue
		}
		asked++
		state, err := archive.TreeAt(t.Context(), alone, archive.When{Zxid: zxid}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := state.Tree.LookupString("/n" + strconv.Itoa(n)); !ok || state.Tree.NodeCount() != n+5 {
			t.Errorf("at %v there are %d nodes, want %d", zxid, state.Tree.NodeCount(), n+5)
		}
	}
	if asked < 10 {
		t.Errorf("only %d moments could be asked for", asked)
	}
}

// TestRepairLeadsToBackup damages a segment that is not archived yet. The schedule may or may not meet the damage before the repair.
func TestRepairLeadsToBackup(t *testing.T) {
	t.Parallel()
	for _, met := range []bool{false, true} {
		s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 3})
		s.checkAfter(0)
		s.finishSegment()
		store := s.env.Store
		segments, err := txnlog.ListSegments(s.disk, store.Dir().LogDir)
		disktest.Must(t, err)
		damaged := segments[len(segments)-2].Path
		disktest.Flip(t, s.disk, damaged, 70, 1)
		if met {
			s.Check(t.Context())
		}
		if store.CheckFile(damaged) == nil {
			t.Fatal("the damage was not found")
		}
		servertest.Eventually(t, "the repair", func() bool { _, total := store.Repairs(); return total > 0 })
		s.checkAfter(time.Second)
		s.checkAfter(time.Second)
		if files := s.files(); len(files) != 2 || files[1].Info.Zxid != s.env.View().LastZxid() {
			t.Errorf("met %v: the backups are %+v", met, files)
		}
	}
}

// TestFailedBackupIsTriedAgain injects disk failures into the backup directory. No failed backup may appear under its final name, and a
// later attempt must succeed.
func TestFailedBackupIsTriedAgain(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{At: 3 * time.Hour}, config.Retention{Age: time.Hour})
	s.disk.Inject(disktest.Fault{Op: disktest.OpWrite, Pattern: "scheduled-*", Err: disk.ErrFull})
	s.Check(t.Context())
	s.Check(t.Context()) // too soon for a retry
	if _, ok := s.Last(); ok || s.Failures() != 1 || len(s.files()) != 0 {
		t.Errorf("on a full disk: %d failures, files %v", s.Failures(), s.files())
	}
	s.wantFinding(disk.ErrFull.Error())
	s.disk.Clear()
	s.clock.pass(2 * time.Minute)
	s.Check(t.Context())
	if _, ok := s.Last(); !ok || s.Failures() != 1 {
		t.Errorf("with room again: %d failures", s.Failures())
	}
	s.clock.pass(25 * time.Hour)
	s.disk.Inject(disktest.Fault{Op: disktest.OpSync, Pattern: "scheduled-*", Err: disk.ErrFull})
	s.Check(t.Context())
	if files := s.files(); len(files) != 1 || s.Failures() != 2 || strings.HasSuffix(files[0].Path, disk.TempSuffix) {
		t.Errorf("the last good one is gone: %v", files)
	}
	if _, err := file.Verify(s.disk, s.files()[0].Path); err != nil {
		t.Error(err)
	}
}

// TestDue checks schedules by time of day, including days on which daylight saving time changes.
func TestDue(t *testing.T) {
	t.Parallel()
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Skip(err)
	}
	at := func(day, hour, minute int) time.Time { return time.Date(2026, 3, day, hour, minute, 0, 0, berlin) }
	for _, c := range []struct {
		last, now time.Time
		want      bool
	}{
		{at(10, 3, 0), at(11, 2, 59), false}, {at(10, 3, 0), at(11, 3, 0), true}, {at(11, 3, 1), at(11, 23, 0), false},
		{at(10, 2, 59), at(10, 3, 1), true}, {at(5, 3, 0), at(11, 1, 0), true}, {at(28, 3, 5), at(29, 3, 0), true},
	} {
		if got := backup.Due(config.Schedule{At: 3 * time.Hour}, c.last, c.now); got != c.want {
			t.Errorf("last %v, now %v: %v", c.last, c.now, got)
		}
	}
}

// saveManually saves a backup that does not belong to the schedule.
func saveManually(t *testing.T, service *backup.Service, fsys disk.FS, name string) error {
	t.Helper()
	stream, err := service.Take(t.Context())
	if err != nil {
		return err
	}
	defer stream.Close()
	_, err = file.Save(fsys, name, stream, nil)
	return err
}
