package server_test

import (
	"crypto/rand"
	"fmt"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/servertest"
)

// newOnSmallDisk is like newScheduled, but leaves the Schedule to the caller.
func newOnSmallDisk(t *testing.T, capacity int64) (*scheduled, *disk.MemFS) {
	t.Helper()
	memory := disk.NewMemFS()
	memory.Capacity = capacity
	s := &scheduled{T: t, clock: &wallClock{Clock: engine.RealClock()}, disk: disktest.NewFaultFS(memory)}
	e := servertest.Start(t, servertest.Options{Change: func(_ *servertest.Member, o *server.Options) { o.FS, o.Clock = s.disk, s.clock }})
	s.client = e.Connect()
	s.env = backupEnvOf(e.Members[0])
	return s, memory
}

func TestArchivedLogIsReclaimable(t *testing.T) {
	t.Parallel()
	s, _ := newOnSmallDisk(t, 32<<20)
	s.Schedule = s.scheduleOn(s.disk)
	if _, known := s.Reclaimable(false); known {
		t.Error("the size is known before the first listing")
	}
	s.write()
	s.checkAfter(0)
	_, err := s.client.Set(t.Context(), "/n1", make([]byte, 100<<10), -1)
	disktest.Must(t, err)
	for _, snapshots := range []bool{false, true} { // first right after the copy, then from a listing
		s.checkAfter(10 * time.Second)
		if bytes, known := s.Reclaimable(snapshots); !known || bytes < 100<<10 || bytes > 110<<10 {
			t.Errorf("%d bytes are reclaimable; known: %v", bytes, known)
		}
	}
}

// The log is several times as large as the disk. Writes must continue, the first backup must stay, and the archive must have no gap.
// The test does not run in parallel, because it keeps the process busy and would make the ensembles of other tests time out.
func TestArchiveGivesWayToWrites(t *testing.T) {
	slowtest.Mark(t)
	s, memory := newOnSmallDisk(t, 32<<20)
	s.Schedule = s.env.newSchedule(backupDir, config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 3})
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

// Another program takes the free space long before the next periodic check. The log must then get the archive's space itself.
func TestArchiveGivesWayBetweenTwoChecks(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	s, memory := newOnSmallDisk(t, 256<<20)
	watched := &watchedDisk{FS: s.disk}
	s.Schedule = s.scheduleOn(watched)
	s.write()
	s.checkAfter(0)
	write := func(megabytes int) {
		for range 2 * megabytes {
			_, err := s.client.Set(t.Context(), "/n1", make([]byte, 512<<10), -1)
			disktest.Must(t, err)
		}
	}
	write(32)
	s.finishSegment()
	s.checkAfter(10 * time.Second)
	before := watched.queries.Load()
	defer s.Start(s.env.Runtime)()
	servertest.Eventually(t, "the free space is checked", func() bool { return watched.queries.Load() > before })
	disktest.LeaveFree(t, memory, 1<<20)
	write(8)
	if _, ok := s.Shortened(); !ok {
		t.Error("the writes did not need the archive's space")
	}
}

// The server purges its log between two checks. The directory must stay restorable, and catch up with one extra backup.
func TestPurgedLogLeavesNoGapInADirectory(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 3})
	s.checkAfter(0)
	for range 3 {
		s.purgeUncopiedLog()
		var state *archive.State
		var err error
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

// The server purges its log after a new schedule has scanned it. The later segments must not be archived after a gap.
func TestPurgeDuringACheckLeavesNoGap(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.Schedule = s.scheduleOn(s.disk)
	s.checkAfter(0)
	for range 6 {
		s.finishSegment()
	}
	purge := func() bool {
		_, err := s.env.Store.Purge(3, "")
		disktest.Must(t, err)
		return true
	}
	s.Schedule = backup.NewSchedule(s.env.Backups, backup.ScheduleOptions{
		FS: s.disk, Dir: backupDir, Store: s.env.Store, Every: config.Schedule{Interval: 24 * time.Hour}, Keep: config.Retention{Count: 3},
		Leads: purge, Applied: s.env.View().LastZxid, Now: func() time.Time { return time.UnixMilli(s.clock.WallMs()) },
	})
	s.checkAfter(time.Second) // calls Leads between the scan and the copying
	s.wantShortenedWithoutGap()
}

// The server purges the log that follows a new backup while it is still saving that backup.
func TestPurgeDuringABackupLeavesNoGap(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	slow := &share{FS: s.disk, free: 1 << 40}
	s.Schedule = s.scheduleOn(slow)
	s.checkAfter(0)
	s.write()
	slow.create = sync.OnceFunc(s.purgeUncopiedLog)
	s.checkAfter(25 * time.Hour)
	s.wantShortenedWithoutGap()
}

func TestPurgeDuringALeadersFirstBackupLeavesNoGap(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.write()
	s.Schedule = s.scheduleOn(&share{FS: s.disk, free: 1 << 40, create: sync.OnceFunc(s.purgeUncopiedLog)})
	s.checkAfter(0)
	s.wantShortenedWithoutGap()
}

// A new leader may have a long log to copy. That must postpone a purge only as long as the disk has enough space. The loss must be
// reported even though a new backup follows the purged segments.
func TestCopyingDoesNotFillTheDisk(t *testing.T) {
	t.Parallel()
	s, memory := newOnSmallDisk(t, 256<<20)
	slow := &share{FS: s.disk, free: 1 << 40}
	s.Schedule = s.scheduleOn(slow)
	s.checkAfter(0)
	for range 6 {
		s.finishSegment()
	}
	var removed []int
	slow.copyLog = sync.OnceFunc(func() {
		snapshots, logs := s.env.Store.Sizes()
		for _, free := range []int64{2 * (snapshots + logs), (snapshots + logs) / 2} {
			disktest.LeaveFree(t, memory, free)
			n, err := s.env.Store.Purge(3, "")
			disktest.Must(t, err)
			removed = append(removed, n)
		}
		disktest.LeaveFree(t, memory, 256<<20)
	})
	s.checkAfter(25 * time.Hour)
	if len(removed) != 2 || removed[0] != 0 || removed[1] == 0 {
		t.Fatalf("the purges during the copying removed %v files, want none with enough space and some without", removed)
	}
	s.checkAfter(time.Second)
	s.wantShortenedWithoutGap()
}

// wantShortenedWithoutGap requires that lost history is reported, and that the directory can be restored up to its end.
func (s *scheduled) wantShortenedWithoutGap() {
	s.Helper()
	if _, ok := s.Shortened(); !ok {
		s.Error("the lost history is not reported")
	}
	_, err := archive.TreeAt(s.Context(), archive.Place{FS: s.disk, Backups: backupDir}, archive.Latest(), nil)
	disktest.Must(s.T, err)
}

// A restart between the loss of the log and the extra backup must not leave a gap either. The backup after a repair or a restore is ahead
// of the schedule too, and must stay.
func TestExtraBackupAfterARestart(t *testing.T) {
	t.Parallel()
	daily, keep := config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 5}
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, keep)
	s.checkAfter(0)
	s.write()
	s.checkAfter(time.Hour)
	s.purgeUncopiedLog()
	s.checkAfter(time.Second)
	s.Schedule = s.env.newSchedule(backupDir, daily, keep)
	s.checkAfter(time.Second)
	_, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: backupDir}, archive.Latest(), nil)
	disktest.Must(t, err)
	s.checkAfter(time.Minute)
	if len(s.files()) != 3 {
		t.Errorf("the backups are %v, want the first two and an extra one", s.files())
	}
}

func (s *scheduled) purgeUncopiedLog() {
	s.Helper()
	for range 6 {
		s.finishSegment()
	}
	_, err := s.env.Store.Purge(3, "")
	disktest.Must(s.T, err)
}

// share puts the backup directory on another disk.
type share struct {
	disk.FS
	free    int64
	create  func() // is called for each new backup; may be nil
	copyLog func() // is called for each new copy of a log segment; may be nil
}

func (d *share) Free(string) (int64, error) { return d.free, nil }

func (d *share) Create(name string) (disk.File, error) {
	if d.create != nil && strings.Contains(name, "scheduled-") {
		d.create()
	}
	if d.copyLog != nil && strings.HasPrefix(path.Base(name), "log.") {
		d.copyLog()
	}
	return d.FS.Create(name)
}

// scheduleOn returns a daily schedule that reaches its directory through fsys.
func (s *scheduled) scheduleOn(fsys disk.FS) *backup.Schedule {
	return backup.NewSchedule(s.env.Backups, backup.ScheduleOptions{
		FS: fsys, Dir: backupDir, Store: s.env.Store, Every: config.Schedule{Interval: 24 * time.Hour}, Keep: config.Retention{Count: 3},
		Leads: func() bool { return true }, Applied: s.env.View().LastZxid, Now: func() time.Time { return time.UnixMilli(s.clock.WallMs()) },
	})
}

// watchedDisk counts the queries of the free space.
type watchedDisk struct {
	disk.FS
	queries atomic.Int64
}

func (d *watchedDisk) Free(dir string) (int64, error) {
	d.queries.Add(1)
	return d.FS.Free(dir)
}

// trim runs the check of the free space, which only a started schedule performs. Stopping the schedule waits for that check.
func (s *scheduled) trim(d *watchedDisk) {
	s.Helper()
	before := d.queries.Load()
	defer s.Start(s.env.Runtime)()
	servertest.Eventually(s.T, "the free space is checked", func() bool { return d.queries.Load() > before })
}

func TestSlowShareGetsAPauseAndAFinding(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{}, config.Retention{})
	s.Schedule = s.scheduleOn(&share{FS: s.disk, free: 1 << 20, create: func() { s.clock.pass(2 * time.Minute) }})
	s.checkAfter(0)
	s.purgeUncopiedLog()
	s.checkAfter(5 * time.Minute)
	if _, ok := s.Shortened(); !ok || len(s.files()) != 1 {
		t.Errorf("shortened: %v; during the pause, the backups are %v", ok, s.files())
	}
	s.checkAfter(5 * time.Minute)
	if len(s.files()) != 2 {
		t.Errorf("after the pause, the backups are %v", s.files())
	}
}

func TestLastBackupGivesWayOnlyToTheLog(t *testing.T) {
	t.Parallel()
	s, memory := newOnSmallDisk(t, 64<<20)
	data := make([]byte, 500<<10)
	_, _ = rand.Read(data)
	_, err := s.client.Create(t.Context(), "/large", data, client.Persistent)
	disktest.Must(t, err)
	watched := &watchedDisk{FS: s.disk}
	s.Schedule = s.scheduleOn(watched)
	s.checkAfter(0)
	s.write() // starts the next log segment
	spare := func() (bytes, logOnly int64) {
		bytes, logOnly, _ = s.env.Store.SpareBytes(func() (int64, error) { return memory.Free("/") })
		return bytes, logOnly
	}
	fill := func(name string, bytes int64) {
		f, err := memory.Create(name)
		disktest.Must(t, err)
		disktest.Must(t, f.Truncate(bytes))
	}
	before, _ := spare()
	unfinished := s.env.Store.Dir().SnapshotDir + "/next" + disk.TempSuffix
	fill(unfinished, 256<<10)
	if after, _ := spare(); after < before-64<<10 {
		t.Errorf("an unfinished snapshot lowers the spare bytes from %d to %d", before, after)
	}
	disktest.Must(t, memory.Remove(unfinished))

	// The next snapshot lacks space, but the log does not.
	for left := before; left > -32<<10; left, _ = spare() { // the reservation shrinks with the free space
		fill(fmt.Sprint("/filler", left), left+64<<10)
	}
	snapshot, _ := s.env.Store.NewestSnapshot()
	s.clock.pass(25 * time.Hour)
	s.Check(t.Context())
	if now, _ := s.env.Store.NewestSnapshot(); s.Problem() == nil || now != snapshot {
		t.Errorf("the problem is %v, and the newest snapshot has moved from %v to %v", s.Problem(), snapshot, now)
	}
	s.trim(watched)
	if len(s.files()) != 1 {
		t.Fatal("the last backup was removed although writes had space")
	}
	disktest.LeaveFree(t, memory, 4<<10)
	s.trim(watched)
	if len(s.files()) != 0 {
		t.Error("the last backup stays although the log lacks space")
	}
}

func TestBackupFitsAfterNodesAreDeleted(t *testing.T) {
	t.Parallel()
	s, memory := newOnSmallDisk(t, 64<<20)
	data := make([]byte, 500<<10)
	_, _ = rand.Read(data)
	_, err := s.client.Create(t.Context(), "/large", data, client.Persistent)
	disktest.Must(t, err)
	s.Schedule = s.scheduleOn(s.disk)
	s.checkAfter(0)
	disktest.Must(t, s.client.Delete(t.Context(), "/large", -1))
	for { // the log's reservation shrinks with the free space
		left, _, _ := s.env.Store.SpareBytes(func() (int64, error) { return memory.Free("/") })
		if left < 700<<10 {
			break
		}
		f, err := memory.Create(fmt.Sprint("/filler", left))
		disktest.Must(t, err)
		disktest.Must(t, f.Truncate(left-650<<10))
	}
	s.clock.pass(25 * time.Hour)
	s.Check(t.Context())
	if err := s.Problem(); err != nil {
		t.Errorf("a backup of the small tree has failed: %v", err)
	}
}

func TestTwoFullDisksAreNotOne(t *testing.T) {
	t.Parallel()
	s, memory := newOnSmallDisk(t, 64<<20)
	_, err := s.client.Create(t.Context(), "/large", make([]byte, 500<<10), client.Persistent)
	disktest.Must(t, err)
	watched := &watchedDisk{FS: &share{FS: s.disk}}
	s.Schedule = s.scheduleOn(watched)
	s.checkAfter(0)
	s.write()
	s.checkAfter(25 * time.Hour)
	disktest.LeaveFree(t, memory, 0)
	s.trim(watched)
	if len(s.files()) != 2 {
		t.Errorf("the backups on the other disk are %v", s.files())
	}
}

// The clock is decades behind for one backup, and later two hours ahead for one write. Neither date is in the future during the search.
func TestPointInTimeAfterBriefClockFaults(t *testing.T) {
	t.Parallel()
	const decades = 25 * 365 * 24 * time.Hour
	s := newScheduled(t, config.Schedule{Interval: 24 * time.Hour}, config.Retention{Count: 5})
	s.clock.pass(-10 * time.Hour)
	s.checkAfter(0)
	s.clock.pass(2 * time.Hour)
	s.write()
	s.clock.pass(-100 * time.Minute)
	s.write()
	want, at := s.env.View().LastZxid(), time.UnixMilli(s.clock.WallMs())
	s.clock.pass(time.Minute)
	s.write()
	s.checkAfter(-decades)
	s.clock.pass(decades)
	s.write()
	s.checkAfter(time.Minute)
	state, err := archive.TreeAt(t.Context(), archive.Place{FS: s.disk, Backups: backupDir}, archive.When{Time: at}, nil)
	disktest.Must(t, err)
	if got := state.Tree.LastZxid(); got != want {
		t.Errorf("the state at %v is %v, want %v", at, got, want)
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
	s.disk.Inject(disktest.Fault{Op: disktest.OpWrite, Pattern: "scheduled-*", Err: disk.ErrFull}) // the retry must not be a year away either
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

// Retention has left only backups that are newer than those of a retired neighbor, but the nodes show that the two ran side by side.
func TestOldEnsembleIsNotToldToRestore(t *testing.T) {
	t.Parallel()
	dir, clock := t.TempDir(), &wallClock{Clock: engine.RealClock()}
	old := servertest.Start(t, servertest.Options{OnDisk: true, Change: func(_ *servertest.Member, o *server.Options) { o.Clock = clock }})
	clock.pass(-time.Hour)
	_, err := old.Connect().Create(t.Context(), "/app", nil, client.Persistent)
	disktest.Must(t, err)
	clock.pass(2 * time.Hour)
	err = saveManually(t, servertest.Standalone(t).Server().Backups(), disk.OSFS{}, dir+"/neighbor"+archive.Suffix)
	disktest.Must(t, err)
	env := *old.Members[0].Server().Env()
	settings := *env.Config
	settings.Backup.Dir, env.Config = dir, &settings
	env.Members = members.New(members.Options{})
	service := backup.New(&env, nil)
	parts, err := service.StartSchedule()
	disktest.Must(t, err)
	defer parts.Stop()
	servertest.Eventually(t, "the first backup", func() bool { _, ok := service.Schedule.Last(); return ok })
	if found := parts.Findings(); len(found) != 0 {
		t.Errorf("the findings are %+v", found)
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
