package server_test

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/backup"
	"github.com/troupekeeper/troupe/server/backup/archive"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/backups"
	"github.com/troupekeeper/troupe/server/servertest"
)

// The log is several times as large as the disk. Writes must continue, the first backup must stay, and the archive must have no gap.
func TestArchiveGivesWayToWrites(t *testing.T) {
	t.Parallel()
	memory := disk.NewMemFS()
	memory.Capacity = 32 << 20
	s := &scheduled{T: t, clock: &wallClock{Clock: engine.RealClock()}, disk: disk.NewFaultFS(memory)}
	e := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) { o.FS, o.Clock = s.disk, s.clock }})
	s.client, s.env = e.Connect(), e.Members[0].Server().Env()
	s.Schedule = backups.NewSchedule(s.env, backupDir, config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 3})
	s.write()
	s.checkAfter(0)
	first := s.files()[0].Path
	for range 60 {
		for range 10 {
			_, err := s.client.Set(t.Context(), "/n1", make([]byte, 100<<10), -1)
			disktest.Must(t, err)
		}
		s.finishSegment()
		_, err := s.env.Store.Purge(3, "")
		disktest.Must(t, err)
		s.checkAfter(10 * time.Second)
		_, err = archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: backupDir}, archive.Latest(), nil)
		disktest.Must(t, err)
	}
	if _, ok := s.Shortened(); !ok || s.files()[0].Path != first {
		t.Errorf("shortened: %v; the backups are %v, and the first was %s", ok, s.files(), first)
	}

	// A restarted member that does not lead gives way to other files, and knows of the earlier removals.
	follower := backup.NewSchedule(s.env.Backups, backup.ScheduleOptions{
		FS: s.disk, Dir: backupDir, Store: s.env.Store, Keep: config.Retention{Count: 3}, Leads: func() bool { return false },
		Applied: s.env.View().LastZxid, Now: time.Now,
	})
	defer follower.Start(s.env.Runtime)()
	servertest.Eventually(t, "the schedule reports the shortened history", func() bool { _, ok := follower.Shortened(); return ok })
	filler, err := memory.Create("/filler")
	disktest.Must(t, err)
	free, _ := memory.Free("/")
	disktest.Must(t, filler.Truncate(free-64<<10))
	servertest.Eventually(t, "the archive is removed", func() bool {
		logs, _ := memory.ReadDir(backupDir + "/log")
		names, _ := memory.ReadDir(backupDir + "/log/" + logs[0])
		return len(names) == 1 // the label
	})
}

// The server purges its log between two checks. The directory must stay restorable, and catch up with one extra backup.
func TestPurgedLogLeavesNoGapInADirectory(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 3})
	s.checkAfter(0)
	for range 3 {
		for range 6 {
			s.finishSegment()
		}
		_, err := s.env.Store.Purge(3, "")
		disktest.Must(t, err)
		var state *archive.State
		for _, wait := range []time.Duration{time.Second, time.Minute} {
			s.checkAfter(wait)
			state, err = archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: backupDir}, archive.Latest(), nil)
			disktest.Must(t, err)
		}
		if got, want := state.Tree.LastZxid(), s.env.View().LastZxid(); got != want || len(s.files()) != 2 {
			t.Errorf("the archive ends at %v, want %v; the backups are %v", got, want, s.files())
		}
	}
	if _, ok := s.Shortened(); !ok {
		t.Error("the lost history is not reported")
	}
}

func TestScheduleAfterAWrongClock(t *testing.T) {
	t.Parallel()
	const year = 365 * 24 * time.Hour
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Age: 24 * time.Hour})
	for range 5 {
		s.write()
		s.checkAfter(time.Hour)
	}
	s.checkAfter(year)
	s.write()
	s.disk.Inject(disk.Fault{Op: disk.OpWrite, Pattern: "scheduled-*", Err: disk.ErrFull}) // the retry must not be a year away either
	s.clock.pass(time.Hour)
	s.Check(t.Context())
	s.disk.Clear()
	s.checkAfter(-year)
	s.checkAfter(time.Second)
	now := time.UnixMilli(s.clock.WallMs())
	if last, _ := s.Last(); now.Sub(last).Abs() > 30*time.Minute || len(s.files()) != 6 {
		t.Errorf("at %v the last backup is of %v; the backups are %v", now, last, s.files())
	}
}

func TestPointInTimeAfterAWrongClock(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 1})
	s.checkAfter(0)
	s.clock.pass(1000 * time.Hour)
	s.write()
	s.clock.pass(-1000 * time.Hour)
	s.write()
	want, at := s.env.View().LastZxid(), time.UnixMilli(s.clock.WallMs())
	s.clock.pass(time.Minute)
	s.write()
	place := archive.Place{FS: s.disk, Backups: backupDir, Store: s.env.Store, Upto: s.env.View().LastZxid()}
	state, err := archive.TreeAt(t.Context(), place, archive.When{Time: at}, nil)
	disktest.Must(t, err)
	if got := state.Tree.LastZxid(); got != want {
		t.Errorf("the state at %v is %v, want %v", at, got, want)
	}
}

func TestStatusComparesClocks(t *testing.T) {
	t.Parallel()
	clock := &wallClock{Clock: engine.RealClock()}
	e := servertest.Start(t, servertest.Options{Voters: 3, Change: func(m *servertest.Member, o *server.Options) {
		if m.ID == 3 {
			o.Clock = clock
		}
	}})
	clock.pass(-time.Hour)
	servertest.Eventually(t, "the status reports the clock", func() bool {
		return strings.Contains(get(e.Members[0], "/status").Body, `"code":"clocks_differ","severity":"degraded","member":3`)
	})
}
