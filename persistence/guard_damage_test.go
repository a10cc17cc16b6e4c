package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/internal/quarantine"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// runningStore is a store with two snapshots, an old segment, a finished segment after the newest snapshot, and an open segment.
type runningStore struct {
	*Store
	t     *testing.T
	mem   *disk.MemFS
	fault *disktest.FaultFS
	r     *Recovered
	guard *Guard
	now   int64
}

const (
	oldSegment      = "data/troupe/log/log.0000000100000001"
	finishedSegment = "data/troupe/log/log.0000000100000015"
	openSegment     = "data/troupe/log/log.0000000100000029"
	newestSnapshot  = "data/troupe/snapshots/snapshot.0000000100000014"
	acceptedEpoch   = "data/troupe/acceptedEpoch"
)

func newRunningStore(t *testing.T) *runningStore {
	t.Helper()
	s := &runningStore{t: t, mem: disktest.New(t, "data")}
	disktest.Must(t, disk.WriteFileAtomic(s.mem, "data/myid", []byte("  1\n")))
	s.fault = disktest.NewFaultFS(s.mem)
	s.Store, s.r = historyStore(t, s.fault, 20)
	disktest.Must(t, errors.Join(s.SetEpoch(AcceptedEpochFile, 7), s.r.Log.Roll(), s.WriteSnapshot(s.r.Tree)))
	disktest.Must(t, errors.Join(s.r.ApplyHistory(history(1, 21, 40)), s.r.Log.Roll(), s.r.ApplyHistory(history(1, 41, 60)), s.r.Log.Sync()))
	disktest.Must(t, s.r.Log.Mark())
	s.guard = s.Guard(s.r.Log)
	return s
}

// maintain does what the verifier and the sync stage do in some passes.
func (s *runningStore) maintain() error {
	for range 4 {
		s.now += verifyIntervalUs
		for n := int64(1); n > 0; {
			n, _ = s.Verify(s.now, 256)
		}
		if s.guard.Lost() != "" {
			if err := s.guard.repair(s.r.Tree, nil); err != nil {
				return err
			}
		}
		if err := s.repairDamage(); err != nil {
			return err
		}
	}
	_, failure := s.Damage()
	return failure
}

func (s *runningStore) repairDamage() error {
	finish, err := s.guard.RepairDamage(s.now, s.r.Tree.LastZxid())
	if finish != nil {
		finish(s.r.Tree.LastZxid(), s.WriteSnapshot(s.r.Tree))
	}
	return err
}

// restart reports whether a server starts after a power failure, and requires that it then has everything.
func (s *runningStore) restart(rng *rand.Rand) bool {
	s.t.Helper()
	again, err := OpenStore(StoreOptions{FS: s.mem.CrashClone(rng), DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10})
	if err != nil {
		return false
	}
	r, err := again.Recover(noTime, nil)
	epoch, epochErr := again.Epoch(AcceptedEpochFile)
	if err != nil || epochErr != nil {
		return false
	}
	if r.Tree.Digest() != s.r.Tree.Digest() || epoch != 7 {
		s.t.Fatalf("the server restarts at %v with epoch %d, want %v and 7", r.Tree.LastZxid(), epoch, s.r.Tree.LastZxid())
	}
	return true
}

func (s *runningStore) edit(name string, change func(f disk.File, middle int64) error) {
	f, err := s.mem.OpenRW(name)
	disktest.Must(s.t, err)
	size, err := f.Size()
	disktest.Must(s.t, errors.Join(err, change(f, min(size, 1000)/2), f.Sync(), f.Close()))
}

var damageKinds = map[string]func(s *runningStore, name string){
	"flipped": func(s *runningStore, name string) { disktest.Flip(s.t, s.mem, name, 0, 0x40) },
	"zeroed": func(s *runningStore, name string) {
		s.edit(name, func(f disk.File, middle int64) error {
			size, _ := f.Size()
			_, err := f.WriteAt(make([]byte, size-middle), middle)
			return err
		})
	},
	"shortened": func(s *runningStore, name string) {
		s.edit(name, func(f disk.File, middle int64) error { return f.Truncate(middle - 1) })
	},
	"missing": func(s *runningStore, name string) { disktest.RemoveAll(s.t, s.mem, name) },
	"unreadable": func(s *runningStore, name string) {
		s.fault.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: path.Base(name), Err: syscall.EIO})
	},
}

func TestRunningStoreRepairsEveryFile(t *testing.T) {
	for _, name := range []string{
		oldSegment, finishedSegment, openSegment, newestSnapshot, acceptedEpoch, "data/troupe/format", "data/troupe/identity", "data/myid",
		"data/troupe/endOfLog",
	} {
		for kind, damage := range damageKinds {
			if name == oldSegment && kind == "missing" {
				continue // this is the same as a purge
			}
			t.Run(path.Base(name)+"/"+kind, func(t *testing.T) {
				s := newRunningStore(t)
				damage(s, name)
				disktest.Must(t, s.maintain())
				recent, _ := s.Repairs()
				problems, _ := s.Damage()
				if len(recent) == 0 || !strings.Contains(recent[0].Problem, name) || len(problems) > 0 {
					t.Fatalf("repairs %v, remaining damage %v", recent, problems)
				}
				if kind != "missing" && kind != "unreadable" && len(s.dir.quarantine.List()) == 0 {
					t.Error("the damaged file was not kept")
				}
				if !s.restart(nil) {
					t.Fatal("the server does not start after the repair")
				}
				disktest.Must(t, errors.Join(s.r.ApplyHistory(history(1, 61, 62)), s.r.Log.Sync()))
				if !s.restart(nil) {
					t.Fatal("the server does not start after the next write")
				}
			})
		}
	}
}

func TestFormatLostBetweenRolesIsRepaired(t *testing.T) {
	s := newRunningStore(t)
	disktest.Must(t, errors.Join(s.r.Log.Close(), s.mem.Remove(s.dir.format)))
	r, err := s.Recover(noTime, nil)
	disktest.Must(t, err)
	s.r, s.guard = r, s.Guard(r.Log)
	disktest.Must(t, s.maintain())
	if id, err := ReadDatabaseID(s.mem, "data"); err != nil || id != s.dir.DatabaseID || s.guard.Lost() != "" {
		t.Errorf("after the repair, %q is lost, and the format has the id %x: %v", s.guard.Lost(), id, err)
	}
}

func TestRepairOfDamageSurvivesPowerFailures(t *testing.T) {
	for _, name := range []string{oldSegment, finishedSegment, openSegment, newestSnapshot, acceptedEpoch, "only snapshot"} {
		for cut := 0; ; cut++ {
			s, file := newRunningStore(t), name
			if name == "only snapshot" { // the new snapshot has the same name, and the log cannot replace either
				file = s.dir.snapshotPath(s.r.Tree.LastZxid())
				disktest.Must(t, errors.Join(s.WriteSnapshot(s.r.Tree), s.r.Log.Reset(uint64(s.r.Tree.LastZxid()))))
			}
			s.edit(file, func(f disk.File, middle int64) error {
				_, err := f.WriteAt([]byte("damage"), middle)
				return err
			})
			started := s.restart(nil)
			s.fault.CutPower(cut)
			err := s.maintain()
			_, repairs := s.Repairs()
			done := err == nil && repairs > 0
			for seed := range uint64(3) {
				if !s.restart(rand.New(rand.NewPCG(seed, 1))) && (started || done) {
					t.Fatalf("%s: the server does not start after a power failure at change %d", name, cut)
				}
			}
			if done {
				break
			}
			if cut > 200 {
				t.Fatalf("%s: no repair: %v", name, err)
			}
		}
	}
}

func TestIntactFilesAndValidEditsAreLeftAlone(t *testing.T) {
	s := newRunningStore(t)
	disktest.Must(t, disk.WriteFileAtomic(s.mem, "data/myid", []byte("2\n")))
	s.fault.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: path.Base(finishedSegment), Nth: 2, Err: syscall.EIO})
	disktest.Must(t, s.maintain())
	if recent, _ := s.Repairs(); len(recent) > 0 || s.fault.Failed() != 1 {
		t.Errorf("repairs %v after %d failed reads", recent, s.fault.Failed())
	}
	if id, ok := s.StoredID(); id != 2 || !ok {
		t.Errorf("the stored id is %d, %v", id, ok)
	}
}

func TestReadErrorsOfAllFilesMoveNothing(t *testing.T) {
	s := newRunningStore(t)
	logged := 0
	s.o.Notice = func(text string) { logged += strings.Count(text, "failed to repair") }
	s.fault.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: "[ls]*", Err: syscall.EIO})
	if err := s.maintain(); err == nil || logged != 1 {
		t.Errorf("the repair reports %v, and has logged %d failures", err, logged)
	}
	s.fault.Clear()
	disktest.Must(t, s.maintain())
	if segments, err := txnlog.ListSegments(s.mem, s.dir.LogDir); len(segments) != 3 || s.guard.damaged() {
		t.Errorf("segments %v, %v; damaged: %v", segments, err, s.guard.damaged())
	}
}

func TestDeniedAccessIsReportedAndNotRepaired(t *testing.T) {
	for _, op := range []disktest.Op{disktest.OpOpen, disktest.OpCreate} {
		s := newRunningStore(t)
		before := disktest.Files(s.mem)
		s.fault.Inject(disktest.Fault{Op: op, Err: fs.ErrPermission})
		disktest.Must(t, s.maintain())
		s.Maintain(0)
		if s.Obstacle() == nil || disktest.Files(s.mem) != before {
			t.Errorf("%v: obstacle %v, files:\n%s", op, s.Obstacle(), disktest.Files(s.mem))
		}
		disktest.Must(t, errors.Join(s.r.ApplyHistory(history(1, 61, 62)), s.r.Log.Sync()))
		s.fault.Clear()
		s.Maintain(accessIntervalUs)
		disktest.Must(t, s.Obstacle())
	}
}

// Callers finish the open segment only after Reserve has succeeded.
func TestInaccessibleNextSegmentIsNotReserved(t *testing.T) {
	s := newRunningStore(t)
	disktest.Must(t, s.r.Log.Reserve())
	s.fault.Inject(disktest.Fault{Op: disktest.OpStat, Err: fs.ErrPermission})
	if err := s.r.Log.Reserve(); !disk.Denied(err) || errors.Is(err, txnlog.ErrFailed) {
		t.Errorf("Reserve returned %v", err)
	}
}

func TestVerificationRestsLongerWhileIdle(t *testing.T) {
	s := newRunningStore(t)
	for _, seconds := range []int64{30, 60, 120, 240, 480, 480} {
		if rest := s.verifier.rest(3); rest != seconds*1e6 {
			t.Errorf("the rest is %d µs, want %d s", rest, seconds)
		}
	}
}

func TestDamagedNewSnapshotReplacesNoSegment(t *testing.T) {
	s := newRunningStore(t)
	damageKinds["flipped"](s, finishedSegment)
	if s.CheckFile(finishedSegment) == nil {
		t.Fatal("the damage was not found")
	}
	zxid := s.r.Tree.LastZxid()
	finish, err := s.guard.RepairDamage(s.now, zxid)
	disktest.Must(t, errors.Join(err, s.WriteSnapshot(s.r.Tree)))
	disktest.Flip(t, s.mem, s.dir.snapshotPath(zxid), 500, 1)
	finish(zxid, nil)
	if _, failure := s.Damage(); failure == nil || len(s.dir.quarantine.List()) > 0 {
		t.Fatalf("failure %v, moved %v", failure, s.dir.quarantine.List())
	}
	disktest.Must(t, s.maintain())
	if s.guard.damaged() || !s.restart(nil) {
		t.Error("the next attempt has not repaired the files")
	}
}

// A snapshot of a tree that lacks logged transactions cannot replace their segment.
func TestRepairWaitsForLoggedTransactions(t *testing.T) {
	s := newRunningStore(t)
	s.files.damage.add(openSegment, "damaged")
	last := s.r.Tree.LastZxid()
	for _, applied := range []messages.Zxid{last - 1, last} {
		if finish, err := s.guard.RepairDamage(0, applied); err != nil || (finish != nil) != (applied == last) {
			t.Errorf("applied %v of %v: snapshot requested %v, %v", applied, last, finish != nil, err)
		}
	}
}

func TestEndOfLogIsRecordedBeforeASnapshotIsReplaced(t *testing.T) {
	s := newRunningStore(t)
	disktest.Must(t, errors.Join(s.r.ApplyHistory(history(1, 61, 62)), s.r.Log.Sync()))
	damageKinds["shortened"](s, newestSnapshot)
	disktest.Must(t, s.guard.Prepare())
	if end, err := ReadLogEnd(s.mem, "data"); end != s.r.Tree.LastZxid() {
		t.Errorf("the recorded end is %v, %v", end, err)
	}
}

func TestDirectoryOfAnotherServerIsLeftAlone(t *testing.T) {
	s := newRunningStore(t)
	disktest.RemoveAll(t, s.mem, "data/troupe")
	disktest.Must(t, errors.Join(s.mem.MkdirAll(s.dir.LogDir), s.mem.MkdirAll(s.dir.SnapshotDir)))
	s.Verify(0, 1)
	if files := disktest.Files(s.mem); strings.Contains(files, "troupe/") {
		t.Errorf("files were written:\n%s", files)
	}
}

func TestCheckOfAnIntactFileUsesTheCache(t *testing.T) {
	s := newRunningStore(t)
	device := disktest.NewFaultFS(s.mem)
	device.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: path.Base(finishedSegment), Err: syscall.EIO})
	s.device = device
	disktest.Must(t, s.CheckFile(finishedSegment))
}

func TestRepairsAreRateLimited(t *testing.T) {
	s := newRunningStore(t)
	s.files.damage.add(oldSegment, "damaged")
	attempts := 0
	for s.now = 0; s.now <= 2*repairIntervalUs; s.now += 1_000_000 {
		if finish, _ := s.guard.RepairDamage(s.now, s.r.Tree.LastZxid()); finish != nil {
			finish(0, syscall.EIO)
			attempts++
		}
	}
	if attempts != repairBurst+2 {
		t.Errorf("%d attempts in two intervals", attempts)
	}
}

// A gap in the leader's log must not look like transactions that the learner has to truncate.
func TestGapInTheLogIsReportedAndRepaired(t *testing.T) {
	s := newRunningStore(t)
	disktest.Must(t, errors.Join(s.WriteSnapshot(s.r.Tree), s.mem.Remove(finishedSegment)))
	if _, _, err := s.LogFloor(messages.MakeZxid(1, 30)); !s.Suspect(err) {
		t.Fatalf("the gap is not reported: %v", err)
	}
	disktest.Must(t, s.repairDamage())
	if _, ok, err := s.LogFloor(messages.MakeZxid(1, 30)); ok || err != nil {
		t.Errorf("the log still seems to reach back: %v, %v", ok, err)
	}
	if _, ok, err := s.LogFloor(messages.MakeZxid(1, 50)); !ok || err != nil {
		t.Errorf("the later segment is gone: %v, %v", ok, err)
	}
}

func TestRestoreNeverOverwritesANewerEpoch(t *testing.T) {
	s := newRunningStore(t)
	stale := s.files.smallFiles()[acceptedEpoch]
	disktest.Must(t, errors.Join(s.SetEpoch(AcceptedEpochFile, 8), s.files.restore(acceptedEpoch, stale)))
	if epoch, err := s.Epoch(AcceptedEpochFile); epoch != 8 {
		t.Errorf("epoch %d, %v", epoch, err)
	}
}

// keptZxids reads a kept file as a log with one segment.
func keptZxids(t *testing.T, m *disk.MemFS, name string) (first, last uint64) {
	t.Helper()
	b, err := disk.ReadSmallFile(m, name, 1<<20)
	disktest.Must(t, err)
	alone := disktest.New(t, "log")
	disktest.Must(t, disk.WriteFileAtomic(alone, "log/"+name[strings.LastIndex(name, "log."):], b))
	r, err := txnlog.OpenReader(txnlog.ReaderOptions{FS: alone, Dir: "log", AnyStart: true})
	disktest.Must(t, err)
	for rec, err := r.Next(); err == nil; rec, err = r.Next() {
		last = rec.Zxid
		if first == 0 {
			first = last
		}
	}
	return first, last
}

func TestTruncatedRecordsAreKept(t *testing.T) {
	s := newRunningStore(t)
	disktest.Must(t, errors.Join(s.TruncateLog(s.r.Log, messages.MakeZxid(1, 60)), s.TruncateLog(s.r.Log, messages.MakeZxid(1, 30))))
	recent, _ := s.Repairs()
	if len(recent) != 1 || !recent[0].Routine {
		t.Fatalf("repairs %v", recent)
	}
	if first, last := keptZxids(t, s.mem, recent[0].Kept); first != 1<<32+31 || last != 1<<32+60 {
		t.Errorf("kept %#x to %#x", first, last)
	}
	disktest.LeaveFree(t, s.mem, 32<<10)
	disktest.Must(t, s.TruncateLog(s.r.Log, messages.MakeZxid(1, 25)))
	s.TrimKept(false)
	if len(s.dir.quarantine.List()) > 0 {
		t.Errorf("%v remain on a full disk", s.dir.quarantine.List())
	}
}

func TestInstallKeepsTheLogOfAnEarlierEpoch(t *testing.T) {
	for epoch, want := range map[uint32]int{1: 0, 2: 2} {
		s := newRunningStore(t)
		_, leader := historyStore(t, disk.NewMemFS(), 70)
		if epoch > 1 {
			disktest.Must(t, leader.ApplyHistory(history(epoch, 1, 1)))
		}
		_, err := installFrom(s.Store, s.r, leader.Tree.LastZxid(), snapshotChunk(t, leader.Tree))
		if kept := s.dir.quarantine.List(); err != nil || len(kept) != want {
			t.Errorf("epoch %d: kept %v, %v", epoch, kept, err)
		}
	}
}

func TestKeptFilesAreBounded(t *testing.T) {
	s := newRunningStore(t)
	_, before := s.Sizes()
	for n := 1; n <= 30; n++ {
		infix := quarantine.Truncated
		if n <= 2 {
			infix = ""
		}
		disktest.Must(t, disk.WriteFileAtomic(s.o.FS, fmt.Sprintf("%s/kept.%06d.%slog.1", s.dir.LogDir, n, infix), []byte("x")))
	}
	_, err := s.Purge(MinRetain, "")
	disktest.Must(t, err)
	kept := s.dir.quarantine.List()
	if len(kept) != 16 || path.Base(kept[0].Path) != "kept.000002.log.1" || !strings.Contains(kept[1].Path, "000030") {
		t.Errorf("kept %v", kept)
	}
	if _, after := s.Sizes(); after != before {
		t.Errorf("the log's size went from %d to %d", before, after)
	}
}

// A member that waits for unreadable files may load its data long after it has read its identity.
func TestIdentityIsDamagedBeforeTheDataIsLoaded(t *testing.T) {
	t.Parallel()
	for kind, damage := range damageKinds {
		s := newRunningStore(t)
		want := s.Identity().Directory
		s.mem = s.mem.CrashClone(nil)
		again, err := OpenStore(StoreOptions{FS: s.mem, DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10})
		disktest.Must(t, err)
		damage(s, "data/troupe/identity")
		_, err = again.Resume(nil, noTime, nil)
		disktest.Must(t, err)
		if id, found, err := again.dir.readIdentity(); !found || id.Directory != want {
			t.Errorf("%s: the identity is %+v (found: %v, error: %v), want the directory %v", kind, id, found, err, want)
		}
	}
}
