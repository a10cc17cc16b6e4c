package persistence

import (
	"errors"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

// stoppedMember returns the disk of an admitted member that has stopped, and the id of its directory.
func stoppedMember(t *testing.T) (*disk.MemFS, messages.DirectoryID) {
	t.Helper()
	s := newRunningStore(t)
	id := Identity{Roster: messages.Roster{Ensemble: 9, Confirmed: true}, AdmittedAs: 1, Member: true, Trusted: true}
	disktest.Must(t, errors.Join(s.SetIdentity(id), s.SetEpoch(CurrentEpochFile, 7), s.Replicated(), s.r.Log.Close(), s.Close()))
	return s.mem, s.Identity().Directory
}

// loadMember opens a member's store, which must succeed, and returns the result of its recovery.
func loadMember(t *testing.T, fsys disk.FS) (*Store, *Recovered, error) {
	t.Helper()
	s, err := OpenStore(StoreOptions{FS: fsys, DataDir: "data", NewDatabaseID: 0x1234567, SegmentBytes: 64 << 10, Repairable: true})
	disktest.Must(t, err)
	r, err := s.Recover(noTime, nil)
	return s, r, err
}

func loseAllSnapshots(t *testing.T, m *disk.MemFS) {
	disktest.Must(t, errors.Join(m.Remove(newestSnapshot), m.Remove("data/troupe/snapshots/snapshot.0000000000000000")))
}

var repairableDamage = map[string]func(*testing.T, *disk.MemFS){
	"log":        func(t *testing.T, m *disk.MemFS) { disktest.Flip(t, m, finishedSegment, 200, 1) },
	"end of log": func(t *testing.T, m *disk.MemFS) { disktest.Must(t, m.Remove(openSegment)) },
	"log directory": func(t *testing.T, m *disk.MemFS) {
		moveLog(t, m, "data/troupe/log", "lost")
		disktest.RemoveAll(t, m, "data/troupe/log")
	},
	"all snapshots": loseAllSnapshots,
	"acceptedEpoch": func(t *testing.T, m *disk.MemFS) { disktest.Flip(t, m, acceptedEpoch, 0, 1) },
	"currentEpoch":  func(t *testing.T, m *disk.MemFS) { disktest.Flip(t, m, "data/troupe/currentEpoch", 0, 1) },
	"identity":      func(t *testing.T, m *disk.MemFS) { disktest.Flip(t, m, "data/troupe/identity", 20, 1) },
	"origin":        func(t *testing.T, m *disk.MemFS) { disktest.Flip(t, m, "data/troupe/origin", 0, 1) },
}

func TestRepairLeavesANewDirectoryAndKeepsTheFiles(t *testing.T) {
	for name, damage := range repairableDamage {
		t.Run(name, func(t *testing.T) {
			m, directory := stoppedMember(t)
			damage(t, m)
			s, _, cause := loadMember(t, m)
			if !errors.Is(cause, ErrRepairable) {
				t.Fatalf("recovery: %v", cause)
			}
			disktest.Must(t, errors.Join(s.Repair(cause, 0xabc0), s.Reopen()))
			r, err := s.Recover(noTime, nil)
			disktest.Must(t, err)
			if id := s.Identity(); r.Tree.LastZxid() != 0 || s.MayVote() || id.Directory == directory || id.AdmittedAs != 0 || id.Trusted {
				t.Errorf("zxid %v, may vote %v, identity %+v", r.Tree.LastZxid(), s.MayVote(), id)
			}
			if epoch, err := s.Epoch(AcceptedEpochFile); err != nil || (epoch == 7) == (name == "acceptedEpoch") {
				t.Errorf("acceptedEpoch %d, %v", epoch, err)
			}
			if name != "log directory" && !strings.Contains(disktest.Files(m), "."+path.Base(finishedSegment)) {
				t.Errorf("the log was not kept:\n%s", disktest.Files(m))
			}
			if repairs, _ := s.Repairs(); len(repairs) != 1 || strings.Contains(repairs[0].Problem, "remedy") {
				t.Errorf("repairs: %+v", repairs)
			}
		})
	}
}

// After a power failure, the member still has the same damage, or it neither votes nor has its admitted directory without its history.
func TestInterruptedRepairNeverVotes(t *testing.T) {
	for name, damage := range repairableDamage {
		t.Run(name, func(t *testing.T) {
			intact, directory := stoppedMember(t)
			damage(t, intact)
			for _, dir := range []string{"data/troupe", "data/troupe/log", "data/troupe/snapshots"} {
				_ = intact.SyncDir(dir) // it may have been removed
			}
			for changes, done := 0, false; !done; changes++ {
				m := intact.CrashClone(nil)
				faulty := disktest.NewFaultFS(m)
				s, _, cause := loadMember(t, faulty)
				faulty.CutPower(changes)
				if done = s.Repair(cause, 0xabc0) == nil; done {
					_, err := s.Recover(noTime, nil)
					done = err == nil
				}
				s, r, err := loadMember(t, m.CrashClone(rand.New(rand.NewPCG(uint64(changes), 1))))
				switch {
				case errors.Is(err, ErrRepairable):
				case err != nil:
					t.Fatalf("after %d changes: %v", changes, err)
				case s.MayVote(), s.Identity().Directory == directory && r.Tree.LastZxid() == 0:
					t.Fatalf("after %d changes: may vote %v, identity %+v", changes, s.MayVote(), s.Identity())
				}
			}
		})
	}
}

func TestTransientReadErrorChangesNothing(t *testing.T) {
	for _, pattern := range []string{"log.*", "snapshot.*", IdentityFile, AcceptedEpochFile, smallfile.LogEnd} {
		m, directory := stoppedMember(t)
		faulty := disktest.NewFaultFS(m)
		faulty.Inject(disktest.Fault{Op: disktest.OpRead, Pattern: pattern, Err: syscall.EIO})
		s, _, err := loadMember(t, faulty)
		if !errors.Is(err, ErrRepairable) {
			t.Fatalf("%s: %v", pattern, err)
		}
		faulty.Clear()
		disktest.Must(t, s.Reopen())
		r, err := s.Recover(noTime, nil)
		disktest.Must(t, err)
		if id := s.Identity(); r.Tree.LastZxid() != messages.MakeZxid(1, 60) || !s.MayVote() || id.Directory != directory || id.AdmittedAs != 1 {
			t.Errorf("%s: zxid %v, may vote %v, identity %+v", pattern, r.Tree.LastZxid(), s.MayVote(), id)
		}
	}
}

func TestSalvageKeepsTheReadableHistoryUnderANewID(t *testing.T) {
	for name, last := range map[string]uint32{"acceptedEpoch": 60, "currentEpoch": 60, "identity": 60, "origin": 60, "end of log": 40} {
		m, directory := stoppedMember(t)
		repairableDamage[name](t, m)
		stopped, err := Inspect(m, "data", "", func(string) {})
		disktest.Must(t, err)
		disktest.Must(t, stopped.Close())
		s, _, _ := loadMember(t, m)
		disktest.Must(t, errors.Join(s.Salvage(stopped.Doubt, 0xabc0), s.Reopen()))
		zxid, id := recoverStore(t, s).Tree.LastZxid(), s.Identity()
		if zxid.Counter() != last || zxid != stopped.Last || id.Directory == directory || s.MayVote() != strings.HasSuffix(name, "Epoch") {
			t.Errorf("%s: zxid %v, may vote %v, identity %+v", name, zxid, s.MayVote(), id)
		}
	}
}

func TestRunningMemberRemembersItsSmallFiles(t *testing.T) {
	m, _ := stoppedMember(t)
	s, r, err := loadMember(t, m)
	disktest.Must(t, errors.Join(err, r.Log.Close(), m.Remove(acceptedEpoch)))
	disktest.Flip(t, m, "data/troupe/origin", 0, 1)
	_, err = s.Resume(r.Tree, noTime, nil)
	disktest.Must(t, err)
	if epoch, err := s.Epoch(AcceptedEpochFile); epoch != 7 || err != nil {
		t.Errorf("acceptedEpoch %d, %v", epoch, err)
	}
}

func TestLogOfAnotherServerIsNotRepairable(t *testing.T) {
	m, _ := stoppedMember(t)
	other := checkedLine("troupe-data version=1 database=00000000000000ab state=ready")
	disktest.Must(t, disk.WriteFileAtomic(m, "data/troupe/format", []byte(other)))
	if _, _, err := loadMember(t, m); !errors.Is(err, disk.ErrDamaged) || errors.Is(err, ErrRepairable) {
		t.Errorf("recovery: %v", err)
	}
}

// No leader may have the transactions that a server has committed standalone.
func TestStandaloneDataIsNotRepairable(t *testing.T) {
	for _, wasMember := range []bool{false, true} {
		s := newRunningStore(t)
		if wasMember {
			disktest.Must(t, s.dir.writeOrigin(standaloneOrigin, StandaloneRun{After: 5}))
		} else {
			disktest.Must(t, s.mem.Remove(acceptedEpoch))
		}
		disktest.Must(t, errors.Join(s.r.Log.Close(), s.Close()))
		disktest.Flip(t, s.mem, finishedSegment, 200, 1)
		_, _, err := loadMember(t, s.mem)
		names, _ := s.mem.ReadDir("data/troupe/log")
		if !errors.Is(err, disk.ErrDamaged) || errors.Is(err, ErrRepairable) || !slices.Contains(names, path.Base(finishedSegment)) {
			t.Errorf("was a member: %v; error: %v", wasMember, err)
		}
	}
}

// ZooKeeper's files are older than the history that the repair has moved aside, and importing them would let the member vote.
func TestRepairedMemberDoesNotImportAgain(t *testing.T) {
	m := disk.NewMemFS()
	writeZooKeeperData(t, m, zookeeperTree(t, 5), 2)
	s, r := mustOpenMember(t, m)
	disktest.Must(t, errors.Join(r.Log.Close(), s.Repair(ErrRepairable, 0xabc0)))
	r, err := s.Recover(noTime, nil)
	disktest.Must(t, err)
	disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
	if s, r = mustOpenMember(t, m); s.MayVote() || r.Tree.LastZxid() != 0 {
		t.Errorf("may vote %v, zxid %v", s.MayVote(), r.Tree.LastZxid())
	}
}
