package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Progress is how far a recovery has come. Total is 0 while it isn't known.
type Progress struct {
	Phase       string // "snapshot" or "log"
	Done, Total int64  // bytes
	Records     int64
}

// Recovered is a server's state as it was when it last stopped, however that happened.
type Recovered struct {
	Tree         *tree.Tree
	Log          *txnlog.Log
	SnapshotZxid messages.Zxid // the snapshot that it was built from
	Replayed     int64         // transactions of the log that followed it
	Operations   int64         // like Replayed, but counts each node that a transaction changed, and includes ApplyHistory
	Load, Replay time.Duration // how long the two took, by the clock that Recover was given
	// Full is set while a member's disk has no space to synchronise with a leader. The member then neither votes nor writes to its disk:
	// it follows in memory, and Tree may be ahead of Log. nil: the disk is in use.
	Full *Shortage
}

// Recover builds the tree: the newest snapshot that is whole, then every later transaction of the log. There is no
// other path to a tree. Damage that would lose something is a *disk.DamageError, and then nothing on disk was changed: the
// log is opened, which cuts a torn end, only after all of it was read and found sufficient. progress may be nil; clock
// gives monotonic microseconds.
func (s *Store) Recover(clock func() int64, progress func(Progress)) (*Recovered, error) {
	if progress == nil {
		progress = func(Progress) {}
	}
	s.handover.finish()
	in := s.inspect()
	start := clock()
	var imported *tree.Tree
	var err error
	if in.doubt() == nil {
		if imported, err = s.importer.run(clock, progress); err != nil {
			return nil, err
		}
	}
	r, end, err := s.dir.load(imported, s.o.Notice, clock, progress)
	in.compare(r, err)
	_, running := s.files.baseZxid()
	in.LiveCopy = in.LogShort && !running && in.mayBeLiveCopy(end)
	if err := in.doubt(); err != nil {
		return nil, err
	}
	if in.LiveCopy {
		if err := s.acceptLiveCopy(in, &end); err != nil {
			return nil, err
		}
	}
	if r.Log, err = s.openLog(r.SnapshotZxid, end); err != nil {
		return nil, err
	}
	r.Load = time.Duration(clock()-start)*time.Microsecond - r.Replay
	if err = s.files.track(s.dir, s.o.DataDir, r.SnapshotZxid); err == nil {
		err = s.settle(r)
	}
	if err != nil {
		return nil, errors.Join(err, r.Log.Close())
	}
	return r, nil
}

// inspect returns the facts for a recovery, after rewriting the small files of which a running server has intact copies.
func (s *Store) inspect() *inspection {
	if s.dir.doubted != nil { // only Reopen ends this doubt, because the identity may change with it
		in := *s.dir.doubted
		return &in
	}
	in := s.dir.inspect()
	for _, p := range in.problems {
		if s.restoreFromMemory(p.name, p.err) {
			in = s.dir.inspect()
		}
	}
	// The server has these in memory since it opened the directory.
	in.Identity, in.Membership = startup.Intact, startup.Intact
	// Once it keeps copies of its files, a lost epoch is restored, so a missing one has not been written yet.
	_, tracking := s.files.baseZxid()
	if tracking && in.Epochs == startup.Missing {
		in.Epochs = startup.Intact
	}
	// The server removes a record that it cannot update, and a permit ends the marker that explains a missing one.
	if (tracking || s.dir.permitted) && in.LogEnd == startup.Missing {
		in.LogEnd = startup.Intact
	}
	return in
}

// load reads the history, starting from t or, if that is nil, from the newest intact snapshot. It changes nothing on disk. After an error
// the result is nil, or has a tree that only describes the readable history.
func (d *DataDir) load(t *tree.Tree, notice func(string), clock func() int64, progress func(Progress)) (*Recovered, logTail, error) {
	var skipped *skippedSnapshot
	if t == nil {
		var err error
		if t, skipped, err = d.loadNewest(notice, progress); err != nil {
			return nil, logTail{}, err
		}
	}
	start := clock()
	r := &Recovered{Tree: t, SnapshotZxid: t.LastZxid()}
	end, err := d.replay(r, progress)
	r.Replay = time.Duration(clock()-start) * time.Microsecond
	if last := t.LastZxid(); (err == nil || errors.Is(err, fs.ErrNotExist)) && skipped != nil && uint64(last) < skipped.zxid {
		err = fmt.Errorf("the log after the older snapshot ends at %v, before the damaged snapshot at %v; only the damaged file contains "+
			"the transactions in between: %w", last, messages.Zxid(skipped.zxid), skipped.err)
	} else if err != nil && skipped != nil && disk.Denied(skipped.err) {
		err = skipped.err // that snapshot may cover the damage
	}
	return r, end, err
}

// untimed is the clock for a load whose duration does not matter.
func untimed() int64 { return 0 }

// skippedSnapshot is the newest snapshot that was too damaged to use.
type skippedSnapshot struct {
	zxid uint64
	err  error
}

// loadNewest tries the snapshots from the newest on. A new folder has none: the tree is the initial one.
func (d *DataDir) loadNewest(notice func(string), progress func(Progress)) (*tree.Tree, *skippedSnapshot, error) {
	if d.Fresh {
		return tree.New(), nil, nil
	}
	files, err := snapshot.List(d.fs, d.SnapshotDir)
	if err != nil {
		return nil, nil, err
	}
	var skipped *skippedSnapshot
	for _, f := range files {
		t, err := LoadSnapshot(d.fs, f.Path, d.DatabaseID, progress)
		if err == nil {
			if skipped != nil {
				notice(fmt.Sprintf("using the older snapshot %s and the log after it", f.Path))
			}
			return t, skipped, nil
		}
		notice(err.Error())
		if skipped == nil {
			skipped = &skippedSnapshot{zxid: f.Zxid, err: err}
		}
	}
	if skipped == nil {
		return nil, nil, fmt.Errorf("%w in %s", ErrSnapshotMissing, d.SnapshotDir)
	}
	return nil, nil, fmt.Errorf("no snapshot in %s is usable: %w", d.SnapshotDir, skipped.err)
}

// progressEvery is the number of records between two reports of progress.
const progressEvery = 16384

// openLog opens the log for appending and makes sure that it ends where replaying it did.
func (s *Store) openLog(covered messages.Zxid, end logTail) (*txnlog.Log, error) {
	o, err := s.logOptions()
	if err != nil {
		return nil, err
	}
	o.Covered = uint64(covered)
	log, _, err := txnlog.Open(o) // its notices are among the reader's
	if err != nil {
		return nil, err
	}
	for _, n := range end.notices {
		s.o.Notice(n.String())
	}
	if last := log.LastZxid(); last != 0 && last != end.last {
		err := fmt.Errorf("the log in %s was read up to %v, but now ends at %v: another process is writing to it; stop that process first",
			o.Dir, messages.Zxid(end.last), messages.Zxid(last))
		return nil, errors.Join(err, log.Close())
	}
	return log, nil
}

// settle makes sure that the next start finds a base: a first start writes the snapshot of the empty tree, and a
// log that is behind its snapshot (it was purged to the last record, or forceSync=no lost its end) goes on from there.
func (s *Store) settle(r *Recovered) error {
	last := r.Tree.LastZxid()
	if uint64(last) > r.Log.LastZxid() {
		// The snapshot may have been named a moment before the crash, and its name not be durable: the log relies on it now.
		if err := disk.SyncNames(s.o.FS, s.dir.SnapshotDir); err != nil {
			return err
		}
		if err := r.Log.StartAfter(uint64(last)); err != nil {
			return err
		}
	}
	// An empty log has not recorded its end, but the file must exist before the disk is full.
	if end, err := logend.Read(s.dir.small); err == nil {
		if err := s.logEnd.TrySet(end.End); err != nil && !errors.Is(err, txnlog.ErrEndNotRecorded) {
			return err
		}
	}
	if !s.dir.Fresh {
		return nil
	}
	if err := s.WriteSnapshot(r.Tree); err != nil {
		return fmt.Errorf("write the first snapshot: %w", err)
	}
	return s.dir.MarkReady()
}

// Resume is Recover for a server that still has its tree from the role that it has just left in good order: only what
// the log has beyond the tree is read. When the two don't fit together, everything is read from disk. kept may be nil.
func (s *Store) Resume(kept *tree.Tree, clock func() int64, progress func(Progress)) (*Recovered, error) {
	if err := s.rewriteDamagedIdentity(); err != nil {
		return nil, err
	}
	if kept == nil {
		return s.Recover(clock, progress)
	}
	if s.handover.openLog() == nil {
		s.handover.finish()
	}
	in := s.inspect()
	if in.doubt() != nil {
		return s.Recover(clock, progress)
	}
	r, err := s.handover.resume(kept, in.end)
	if err != nil {
		s.o.Notice(fmt.Sprintf("cannot reuse the in-memory tree; recovering from disk: %v", err))
		return s.Recover(clock, progress)
	}
	return r, nil
}
