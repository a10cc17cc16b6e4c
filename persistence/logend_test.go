package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// moveLog moves the segments as an operator would.
func moveLog(t *testing.T, m *disk.MemFS, from, to string) {
	t.Helper()
	segments, err := txnlog.ListSegments(m, from)
	disktest.Must(t, err)
	disktest.Must(t, disk.MkdirDurable(m, to))
	for _, s := range segments {
		b, err := disk.ReadSmallFile(m, s.Path, 1<<30)
		disktest.Must(t, err)
		disktest.Must(t, disk.WriteFileAtomic(m, path.Join(to, path.Base(s.Path)), b))
		disktest.Must(t, m.Remove(s.Path))
	}
}

// killed returns a test server (a life) whose process was killed after it had logged some writes beyond its newest snapshot.
func killed(t *testing.T, logDir string) *life {
	t.Helper()
	l := newLife(21, disk.NewMemFS())
	l.o.LogDir, l.every = logDir, 30
	s, r, err := l.open()
	disktest.Must(t, err)
	disktest.Must(t, l.run(s, r, 50))
	disktest.Must(t, s.Close())
	return l
}

func wantMissing(t *testing.T, l *life, what string, words ...string) {
	t.Helper()
	for range 2 { // the first start must not create anything that the second start mistakes for the log
		_, r, err := l.open()
		if err == nil {
			t.Fatalf("%s: the server starts at %v, and had 0x32", what, r.Tree.LastZxid())
		}
		for _, word := range words {
			if !errors.Is(err, ErrLogMissing) || !strings.Contains(err.Error(), word) {
				t.Errorf("%s: %q is not in: %v", what, word, err)
			}
		}
	}
}

// A member that has just been allowed to vote must notice the loss of the segment into which it has synchronized.
func TestLogLostAfterSynchronization(t *testing.T) {
	l := newLife(21, disk.NewMemFS())
	l.every = 30
	s, r, err := l.open()
	disktest.Must(t, err)
	disktest.Must(t, s.dir.distrust())
	disktest.Must(t, l.run(s, r, 50))
	disktest.Must(t, s.dir.Synced())
	disktest.Must(t, s.Close())
	moveLog(t, l.o.FS.(*disk.MemFS), s.dir.LogDir, "/elsewhere")
	wantMissing(t, l, "the log is lost", "mount")
}

// TestLogLeftBehind sets, changes and unsets dataLogDir, first without moving the log files and then after moving them.
func TestLogLeftBehind(t *testing.T) {
	for _, c := range [][2]string{{"", "/fast"}, {"/fast", ""}, {"/fast", "/faster"}} {
		for _, noted := range []bool{true, false} {
			l := killed(t, c[0])
			from := path.Join("/data", ownFolder, logFolder)
			if c[0] != "" {
				from = path.Join(c[0], ownFolder, logFolder)
			}
			if !noted { // as left by a release that does not write this file
				disktest.Must(t, l.o.FS.Remove("/data/troupe/"+smallfile.LogEnd))
			}
			l.o.LogDir = c[1]
			to := path.Join(l.o.LogDir, ownFolder, logFolder)
			if l.o.LogDir == "" {
				to = path.Join("/data", ownFolder, logFolder)
			}
			if noted || c[0] == "" {
				wantMissing(t, l, c[0]+" to "+c[1], from, to, "move")
			} else {
				wantMissing(t, l, c[0]+" to "+c[1], to, "mount")
			}
			moveLog(t, l.o.FS.(*disk.MemFS), from, to)
			l.check(t)
			l.live(t, 3)
			l.check(t)
		}
	}
}

// TestLogNotMounted starts a server on an empty mount point, and then with an older copy of the log.
func TestLogNotMounted(t *testing.T) {
	l := killed(t, "/fast")
	m := l.o.FS.(*disk.MemFS)
	l.live(t, 0) // records the end of the log
	moveLog(t, m, "/fast/troupe/log", "/unmounted")
	wantMissing(t, l, "no log", "/fast/troupe/log", "0x32", "mount")
	moveLog(t, m, "/unmounted", "/fast/troupe/log")
	l.check(t)

	older := m.CrashClone(nil)
	l.live(t, 5)
	l.o.FS = older
	disktest.Must(t, older.Remove("/data/troupe/"+smallfile.LogEnd))
	disktest.Must(t, disk.WriteFileAtomic(older, "/data/troupe/"+smallfile.LogEnd, contentsOf(t, m, "/data/troupe/"+smallfile.LogEnd)))
	wantMissing(t, l, "an older copy", "0x37", "0x32", "restore the missing log files")
}

func contentsOf(t *testing.T, fsys disk.FS, name string) []byte {
	t.Helper()
	b, err := disk.ReadSmallFile(fsys, name, 1<<20)
	disktest.Must(t, err)
	return b
}

// TestLogGivenUp follows the remedies for a permanently lost log.
func TestLogGivenUp(t *testing.T) {
	l := killed(t, "/fast")
	m := l.o.FS.(*disk.MemFS)
	moveLog(t, m, "/fast/troupe/log", "/lost")
	wantMissing(t, l, "no log", "/data/troupe/"+smallfile.LogEnd)
	disktest.Must(t, GiveUpLogEnd(m, "/data"))
	s, r, err := l.open()
	if err != nil || r.Tree.LastZxid() != 30 || s.MayVote() {
		t.Fatalf("%v", err)
	}
}

// A record that has become wrong is removed if it cannot be replaced, so that a start accepts the truncated log.
func TestLogTruncatedOnFullDisk(t *testing.T) {
	for op, pattern := range map[disktest.Op]string{disktest.OpWrite: smallfile.LogEnd + "*", disktest.OpSyncDir: ownFolder} {
		m := disk.NewMemFS()
		faulty := disktest.NewFaultFS(m)
		l := newLife(22, faulty)
		l.every = 0
		s, r, err := l.open()
		disktest.Must(t, err)
		disktest.Must(t, l.run(s, r, 5))
		disktest.Must(t, r.Log.Roll())
		disktest.Must(t, l.run(s, r, 5))
		for nth := range 2 { // the replacement fails, and so does the write in place
			faulty.Inject(disktest.Fault{Op: op, Pattern: pattern, Nth: nth + 1, Err: disk.ErrFull})
		}
		_, err = r.Log.TruncateAfter(3)
		disktest.Must(t, err)

		l.o.FS = m.CrashClone(nil)
		if _, r, err = l.open(); err != nil || r.Tree.LastZxid() != 3 {
			t.Errorf("after a failed %v, the server does not start at the end of the truncated log: %v", op, err)
		}
	}
}

func TestKeptFilesGiveWayToTheRepairOfALostLog(t *testing.T) {
	l := newLife(22, disk.NewMemFS())
	m := l.o.FS.(*disk.MemFS)
	s, r, err := l.open()
	disktest.Must(t, err)
	disktest.Must(t, l.run(s, r, 5))
	moveLog(t, m, s.dir.LogDir, "/elsewhere")
	for n := range 128 {
		disktest.Must(t, disk.WriteFileAtomic(m, fmt.Sprintf("%s/kept.000001.snapshot.%d", s.dir.SnapshotDir, n), make([]byte, 256<<10)))
	}
	disktest.LeaveFree(t, m, 0)
	disktest.Must(t, s.Guard(r.Log).repair(r.Tree, nil))
	disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
	l.check(t)
}

// TestCopyOfLiveDirectory starts a copy of a data directory on the same machine after the original has advanced. The copy must not
// contain the later transactions.
func TestCopyOfLiveDirectory(t *testing.T) {
	for _, dirs := range [][2]string{{"", ""}, {"/fast", "/copy/fast"}} {
		l := killed(t, dirs[0])
		m := l.o.FS.(*disk.MemFS)
		copied := map[string][]byte{}
		for line := range strings.Lines(disktest.Files(m)) {
			name := strings.Fields(line)[0]
			copied["/copy"+name] = contentsOf(t, m, name)
		}
		last := l.last()
		l.live(t, 20)
		for name, b := range copied {
			disktest.Must(t, errors.Join(disk.MkdirDurable(m, path.Dir(name)), disk.WriteFileAtomic(m, name, b)))
		}
		l.o.DataDir, l.o.LogDir = "/copy/data", dirs[1]
		s, r, err := l.open()
		disktest.Must(t, err)
		l.same(t, r, last)
		disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
	}
}

// The record follows a new segment immediately and an open one in the background, even on a full disk, and never undoes a truncation.
func TestEndOfLogIsFresh(t *testing.T) {
	for _, free := range []int64{1 << 30, 0} {
		m := disk.NewMemFS()
		l := newLife(22, m)
		s, r, err := l.open()
		disktest.Must(t, errors.Join(err, r.Log.Reserve()))
		disktest.LeaveFree(t, m, free)
		expect := func(want messages.Zxid) {
			t.Helper()
			if end, err := ReadLogEnd(m.CrashClone(nil), "/data"); end != want {
				t.Errorf("%d bytes free: the recorded end is %v, want %v: %v", free, end, want, err)
			}
		}
		disktest.Must(t, l.run(s, r, 5))
		expect(1)
		s.Maintain(0)
		expect(5)
		disktest.Must(t, errors.Join(l.run(s, r, 1), s.TruncateLog(r.Log, 3)))
		s.Maintain(refreshIntervalUs)
		expect(3)
	}
}

// If the record cannot be written at all, the log continues, the previous record stays, and a later attempt replaces it.
func TestLogContinuesWithoutEndOfLog(t *testing.T) {
	for _, cause := range []error{disk.ErrFull, fs.ErrPermission} {
		s := newRunningStore(t)
		s.fault.Inject(disktest.Fault{Op: disktest.OpWrite, Pattern: "endOfLog*", Err: cause})
		disktest.Must(t, errors.Join(s.r.Log.Roll(), s.r.ApplyHistory(history(1, 61, 62)), s.r.Log.Sync()))
		before, _ := ReadLogEnd(s.mem, "data")
		s.fault.Clear()
		s.Maintain(0)
		if after, _ := ReadLogEnd(s.mem, "data"); before.Counter() != 60 || after.Counter() != 62 {
			t.Errorf("%v: the record went from %v to %v", cause, before, after)
		}
	}
}

// A full disk must not remove a record that is still valid, either when a segment starts or during the repair of a lost log.
func TestLogLostOnFullDisk(t *testing.T) {
	for _, repair := range []bool{false, true} {
		l := newLife(22, disk.NewMemFS())
		l.every = 0
		m := l.o.FS.(*disk.MemFS)
		s, r, err := l.open()
		disktest.Must(t, err)
		disktest.Must(t, l.run(s, r, 5))
		if !repair {
			disktest.Must(t, errors.Join(r.Log.Roll(), r.Log.Reserve()))
			disktest.LeaveFree(t, m, 0)
			disktest.Must(t, l.run(s, r, 1))
			m.Capacity = 0
		}
		moveLog(t, m, s.dir.LogDir, "/elsewhere")
		if repair {
			disktest.LeaveFree(t, m, 0)
			if err := s.Guard(r.Log).Prepare(); !errors.Is(err, disk.ErrFull) {
				t.Errorf("the repair on a full disk returned %v", err)
			}
			m.Capacity = 0
		}
		disktest.Must(t, s.Close())
		wantMissing(t, l, fmt.Sprintf("repair=%v", repair), "mount")
	}
}

func wantDoubt(t *testing.T, s *Store) *Doubt {
	t.Helper()
	disktest.Must(t, s.Reopen())
	_, err := s.Recover(noTime, nil)
	doubt, ok := errors.AsType[*Doubt](err)
	if !ok {
		t.Fatalf("got %v, want a doubt", err)
	}
	return doubt
}

// killedMember is like killed, for an admitted member that has joined its ensemble.
func killedMember(t *testing.T, logDir string) *life {
	t.Helper()
	l := killed(t, logDir)
	s, _, err := l.open()
	disktest.Must(t, err)
	disktest.Must(t, s.SetIdentity(Identity{Roster: messages.Roster{Ensemble: 9, Confirmed: true}, AdmittedAs: 1, Member: true}))
	disktest.Must(t, errors.Join(s.SetEpoch(AcceptedEpochFile, 7), s.SetEpoch(CurrentEpochFile, 7), s.Replicated(), s.Close()))
	l.o.Repairable, l.o.DistrustEmpty = true, true
	return l
}

// After a change of dataLogDir, a joined member offers no short history for a recovery, but accepts a leader's data.
func TestJoinedMemberLeavesLogBehind(t *testing.T) {
	for _, dirs := range [][2]string{{"", "/fast"}, {"/fast", ""}, {"/broken", "/fast"}} {
		l := killedMember(t, dirs[0])
		if dirs[0] == "/broken" {
			disktest.RemoveAll(t, l.o.FS.(*disk.MemFS), dirs[0])
		}
		l.o.LogDir = dirs[1]
		s, err := OpenStore(l.o)
		disktest.Must(t, err)
		doubt := wantDoubt(t, s)
		if doubt.Reason.HistoryLoads() || !doubt.Reason.HidesFiles() {
			t.Errorf("%v: a recovery may ignore the former log", dirs)
		}
		disktest.Must(t, errors.Join(s.Repair(doubt, 8), s.Reopen()))
		if _, err := s.Recover(noTime, nil); err != nil || s.MayVote() {
			t.Errorf("%v: after the repair, MayVote is %v and the error is %v", dirs, s.MayVote(), err)
		}
	}
}

func TestOwnParents(t *testing.T) {
	for logDir, want := range map[string]string{"/mnt/fast/zk": "/mnt/fast /mnt", "/var/fast/zk": "/var/fast", "/var/zk": "", "log": ""} {
		if got := strings.Join(ownParents(logDir, "/var/lib/zk"), " "); got != want {
			t.Errorf("%s: got %q, want %q", logDir, got, want)
		}
	}
}

// A member must not vote when its log returns, if it has lost a promise in the meantime.
func TestEpochLostWhileLogIsAway(t *testing.T) {
	l := killedMember(t, "/fast")
	m := l.o.FS.(*disk.MemFS)
	moveLog(t, m, "/fast/troupe/log", "/away")
	s, err := OpenStore(l.o)
	disktest.Must(t, err)
	_ = wantDoubt(t, s)
	disktest.Must(t, m.Remove(s.dir.small.Path(AcceptedEpochFile)))
	moveLog(t, m, "/away", "/fast/troupe/log")
	if doubt := wantDoubt(t, s); doubt.Reason != DoubtPromiseLost {
		t.Errorf("got %v, want a lost epoch", doubt)
	}
}

// The end of a closed log is lost between two roles.
func TestResumeComparesEndOfLog(t *testing.T) {
	s := newRunningStore(t)
	applied, err := s.ReadTree()
	disktest.Must(t, errors.Join(err, s.r.Log.Roll(), s.r.ApplyHistory(history(1, 61, 62)), s.r.Log.Close()))
	_, segments, err := s.dir.list()
	disktest.Must(t, errors.Join(err, s.mem.Remove(segments[len(segments)-1].Path)))
	if _, err := s.Resume(applied, noTime, nil); !errors.Is(err, ErrLogMissing) {
		t.Errorf("got %v, want %v", err, ErrLogMissing)
	}
}

// A volume that is mounted late may be in use by another server.
func TestReopenLeavesLockedLogAlone(t *testing.T) {
	l := killedMember(t, "/fast")
	m := l.o.FS.(*disk.MemFS)
	disktest.RemoveAll(t, m, "/fast/troupe")
	s, err := OpenStore(l.o)
	disktest.Must(t, err)
	reserved := path.Join(s.dir.LogDir, "next"+disk.TempSuffix)
	disktest.Must(t, errors.Join(disk.MkdirDurable(m, s.dir.LogDir), disk.WriteFileAtomic(m, reserved, nil)))
	_, err = LockFolder(m, "/fast/troupe")
	disktest.Must(t, err)
	if err := s.Reopen(); !errors.Is(err, disk.ErrLocked) || !exists(m, reserved) {
		t.Errorf("got %v; the other server's file exists: %v", err, exists(m, reserved))
	}
}

// A member that has had to withdraw its record keeps its id, but only until it has written a new one.
func TestWithdrawnRecordIsNotLost(t *testing.T) {
	l := killedMember(t, "")
	m := l.o.FS.(*disk.MemFS)
	faulty := disktest.NewFaultFS(m)
	faulty.Inject(disktest.Fault{Op: disktest.OpWrite, Pattern: smallfile.LogEnd + "*", Err: disk.ErrFull})
	d := dirAt(faulty, l.o.DataDir, l.o.LogDir)
	record := logend.Record{Files: d.small, LogDir: d.LogDir, Waiting: func() func() { return func() {} }}
	if err := record.TrySet(txnlog.End{}); !errors.Is(err, txnlog.ErrEndNotRecorded) {
		t.Fatal(err)
	}
	for _, want := range []string{"starts", "offers"} {
		if got := outcome(l.o); !strings.HasPrefix(got, want) {
			t.Errorf("the member %s, want: %s", got, want)
		}
		disktest.Must(t, d.small.Remove(smallfile.LogEnd))
	}
}
