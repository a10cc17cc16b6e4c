package persistence

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Guard detects when files that recovery needs are deleted, moved or replaced while the server is running, and rebuilds the on-disk
// state from memory. A repair has three steps: call Prepare, write a snapshot of the tree, and call Finish. After any error the repair
// can be restarted from the first step. After a crash between two steps, the server either recovers all acknowledged writes or refuses
// to start.
//
// Only the owner of the log may use a Guard.
type Guard struct {
	store   *Store
	log     *txnlog.Log
	logLost bool   // the log must be rewritten
	synced  uint64 // the last synced zxid when the loss was detected
	problem string // the first loss since the last repair; "" if there is none

	repairing *damageRepair
}

// Guard creates a guard for the log that Recover or Resume returned.
func (s *Store) Guard(log *txnlog.Log) *Guard {
	return &Guard{store: s, log: log, repairing: &damageRepair{}}
}

// Lost returns the path of a missing file that recovery needs, or "" if there is none. It makes a system call for each file and does
// not allocate.
func (g *Guard) Lost() string { return g.LostFrom(0) }

// LostFrom is like Lost, but skips the log segments that end before the given zxid, unless the log directory has changed since the last
// check. For a recent zxid, the number of system calls therefore does not depend on the length of the log.
func (g *Guard) LostFrom(zxid messages.Zxid) string {
	name, segment := g.store.files.lost(uint64(zxid))
	if current := g.log.Lost(); current != "" {
		name, segment = current, true
	}
	if segment {
		g.abandonLog()
	}
	if name != "" && g.problem == "" {
		g.problem = name + " was deleted, replaced or shortened"
	}
	return name
}

// LogFailed reports whether an error from the log was caused by a lost file. If so, the next repair replaces the log.
func (g *Guard) LogFailed() bool {
	if g.Lost() == "" {
		return false
	}
	g.abandonLog()
	return true
}

func (g *Guard) abandonLog() {
	if !g.logLost {
		g.logLost, g.synced = true, g.log.SyncedZxid()
	}
}

// Prepare recreates the directories, their locks and the small files, so that a snapshot can be written.
func (g *Guard) Prepare() error {
	s, lost := g.store, g.Lost()
	if lost == "" && !g.logLost && !g.damaged() {
		return nil
	}
	if path.Dir(lost) == s.dir.SnapshotDir && exists(s.o.FS, lost) {
		s.files.damage.add(lost, g.problem) // what remains of the snapshot is kept
	}
	if id, err := ReadDatabaseID(s.o.FS, s.o.DataDir); err == nil && id != s.dir.DatabaseID {
		return fmt.Errorf("%s now contains the data of another server (database %016x): move it away", s.dir.EpochDir, id)
	}
	if err := s.access.checkMounts(s.cached); err != nil {
		return err
	}
	// The locks may be on deleted files, and another server may have started in the new directories.
	if err := s.dir.createAndLock(true); err != nil {
		return err
	}
	if err := g.restoreSmallFiles(); err != nil {
		return err
	}
	s.files.locked(s.files.anchor)
	if g.logLost {
		return g.recordEnd(txnlog.End{Last: g.synced, Closed: true})
	}
	if !g.damaged() {
		return nil
	}
	// A crash while a damaged snapshot is replaced must not silently expose an older state.
	end, _ := logend.Read(s.dir.small)
	end.Last = g.log.SyncedZxid()
	return g.recordEnd(end.End)
}

// restoreSmallFiles rewrites the small metadata files, such as the epoch files, that are missing. If the directory was replaced by a
// copy, it also rewrites the files whose contents differ. The format file is written first, because a directory without a format file
// and without a snapshot would look new at startup.
func (g *Guard) restoreSmallFiles() (err error) {
	s := g.store
	replaced := s.files.replaced()
	names := slices.Sorted(maps.Keys(s.files.smallFiles()))
	for _, name := range append([]string{s.dir.format}, names...) {
		want, known := s.files.smallFiles()[name] // the quorum peer may have changed the file in the meantime
		have, err := disk.ReadSmallFile(s.o.FS, name, smallfile.MaxBytes)
		if !known || (err == nil && (!replaced || bytes.Equal(have, want.contents) || path.Dir(name) != s.dir.EpochDir)) {
			continue
		}
		s.files.preserve(name)
		if err := s.files.restore(name, want); err != nil {
			return err
		}
	}
	s.logEnd.Restore(s.o.FS, func(_ error, rewrite func() error) { err = rewrite() })
	return err
}

// recordEnd records the end of the log, and removes quarantined files if it needs their space.
func (g *Guard) recordEnd(end txnlog.End) error {
	s := g.store
	err := s.logEnd.Set(end)
	for errors.Is(err, disk.ErrFull) && s.space.trim(s.dir.SnapshotDir) {
		err = s.logEnd.Set(end)
	}
	return err
}

// Finish makes the log continue after the durable snapshot at the given zxid. The argument logged must contain, in order, all
// transactions after that zxid that were appended to the log. It may also contain earlier transactions. If Finish returns nil, the
// transactions are durable.
func (g *Guard) Finish(snapshot messages.Zxid, logged [][]messages.Proposal) (err error) {
	g.Lost()
	kept := ""
	if g.logLost {
		kept, _ = g.store.dir.quarantineLog("", 0) // a rename may fail on a full disk; the restart removes what remains
		err = g.restartLog(snapshot, logged)
	} else {
		err = errors.Join(g.log.Sync(), g.log.StartAfter(max(uint64(snapshot), g.log.LastZxid())))
	}
	if err == nil && g.problem != "" {
		g.store.repairs.note(Repair{Problem: g.problem, Action: actionSnapshot, Kept: kept})
		g.problem = ""
	}
	return err
}

func (g *Guard) restartLog(snapshot messages.Zxid, logged [][]messages.Proposal) error {
	g.repairing.state.CompareAndSwap(repairSealed, repairIdle)
	g.store.TrimKept(false)
	if err := g.log.Restart(uint64(snapshot)); err != nil {
		return err
	}
	g.store.files.locked(func() { g.store.files.segments = nil })
	for _, p := range slices.Concat(logged...) {
		if p.Header.Zxid <= snapshot {
			continue
		}
		if err := g.log.Append(uint64(p.Header.Zxid), p.Encoded); err != nil {
			return err
		}
	}
	if err := g.log.Sync(); err != nil {
		return err
	}
	g.logLost = false
	return nil
}

// Defer postpones a repair when the pipeline stops before it can perform one. At the next Recover, Resume or Close, when no stage uses
// the tree any more, the store repairs the files from the tree and closes the log. If no file is lost, Defer does nothing and returns
// false. Damaged files are repaired in the same way, unless the next role can do that without delaying the election.
func (g *Guard) Defer(shared *tree.Shared, logged [][]messages.Proposal) bool {
	s := g.store
	damaged := g.damaged() && !s.handover.expected.Load()
	if g.Lost() == "" && !g.logLost && !damaged {
		return false
	}
	problem := ""
	s.files.locked(func() {
		for _, needed := range s.files.segments {
			problem = cmp.Or(problem, s.files.damage.problem(needed.path))
		}
	})
	if problem != "" {
		g.problem = cmp.Or(g.problem, problem)
		g.abandonLog()
	}
	s.handover.left.Store(&leftover{due: repairDue, log: g.log, tree: shared, guard: g, logged: logged})
	return true
}

func (g *Guard) repair(t *tree.Tree, logged [][]messages.Proposal) error {
	if err := g.Prepare(); err != nil {
		return err
	}
	t.CloseSnapshot()
	if err := g.store.WriteSnapshot(t); err != nil {
		return err
	}
	return g.Finish(t.LastZxid(), logged)
}
