package persistence

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// A restore is a single transaction that replaces the entire tree and is the last transaction of its epoch. It is not written to the
// log. It exists only as the snapshot with its zxid. The earlier state stays in the snapshots and the log until it is purged, so a
// restore that was never committed can be truncated like any other transaction.

// restoreCounters is the first zxid counter within an epoch that is reserved for restores. A leader ends its epoch long before it
// reaches this range.
const restoreCounters = 0xffff_0000

// RestoreZxid returns the zxid for a restore by the leader of the given epoch. The argument newest is the last transaction in the
// backup. Later transactions must not have a lower zxid than any restored node, so the result uses the backup's epoch if that is higher
// than the leader's, which can happen with a backup of another ensemble. In that case the zxid's counter distinguishes restores by
// different leaders.
func RestoreZxid(epoch uint32, newest messages.Zxid) messages.Zxid {
	return messages.MakeZxid(max(epoch, newest.Epoch()), restoreCounters|epoch&0xffff)
}

// RestoreZxidAlone is like RestoreZxid for a standalone server. The argument last is that server's last zxid. The next transaction
// after the restore starts a new epoch.
func RestoreZxidAlone(last, newest messages.Zxid) messages.Zxid {
	zxid := messages.MakeZxid(max(last.Epoch(), newest.Epoch()), math.MaxUint32)
	if zxid <= last {
		zxid = messages.MakeZxid(last.Epoch()+1, math.MaxUint32)
	}
	return zxid
}

// unknownEpochs is the assumed maximum number of elections that an ensemble has held since it made a backup.
const unknownEpochs = 10_000

// BeyondFork returns a zxid above all that the ensemble which made a backup may have issued since. The argument is the last transaction in
// the backup. A restore uses the result in its place, unless this ensemble has the whole history after the backup.
func BeyondFork(newest messages.Zxid) messages.Zxid {
	return messages.MakeZxid(newest.Epoch()+unknownEpochs, 0)
}

// IsRestore reports whether zxid belongs to a restore.
func IsRestore(zxid messages.Zxid) bool { return zxid.Counter() >= restoreCounters }

// Replacement is a tree that is about to replace the entire state of a server. Install raises its node counters above those of the
// replaced state, so that no client sees a counter decrease.
type Replacement struct {
	store  *Store
	zxid   messages.Zxid
	tree   *tree.Tree // becomes the server's live tree after Install, so its zxid advances
	config tree.ConfigNode
	writer *snapshot.Writer
	ended  atomic.Bool

	supersession *tree.Supersession
	anticipated  bool  // the counters were raised in advance, so the file may not need rewriting
	minDelay     int32 // see DelaySessions
}

// ErrReplacing indicates that a restore is in progress.
var ErrReplacing = errors.New("another restore is in progress on this server; wait for it to finish")

// ErrMembersChanged indicates that the membership changed after the restore was prepared.
var ErrMembersChanged = errors.New("the ensemble's membership changed after the restore was prepared; start the restore again")

// maxRestoreEpoch is the highest epoch that a restorable backup may have. It is below math.MaxInt32 so that later epochs still give
// positive zxids, because clients treat zxids as signed numbers.
const maxRestoreEpoch = math.MaxInt32 - 1<<20

// checkEpoch returns an error if a backup's epoch is too high to be restored.
func checkEpoch(t *tree.Tree) error {
	if epoch := t.LastZxid().Epoch(); epoch > maxRestoreEpoch {
		return fmt.Errorf("the backup ends in epoch %d, but the maximum that leaves room for new transactions is %d", epoch, maxRestoreEpoch)
	}
	return nil
}

// PrepareReplacement adapts a backup's tree to this server's ensemble at the given zxid, and writes it to disk next to the current
// state. config is the current /zookeeper/config. The Replacement takes ownership of the tree. Any goroutine may call
// PrepareReplacement while the server is serving. The caller must always call Abort, even after Install.
func (s *Store) PrepareReplacement(t *tree.Tree, zxid messages.Zxid, config tree.ConfigNode) (*Replacement, error) {
	return s.prepareReplacement(t, zxid, config, nil)
}

// PrepareReplacementOf is like PrepareReplacement for a caller that has the live tree. It raises the counters of a large replacement in
// advance, with a margin for writes that arrive before Install. Install then does not have to rewrite the file while clients and
// followers wait.
func (s *Store) PrepareReplacementOf(live *tree.Shared, t *tree.Tree, zxid messages.Zxid) (*Replacement, error) {
	var config tree.ConfigNode
	live.Read(func(t *tree.Tree) { config = t.ConfigNode() })
	if replacementCost(t) < largeReplacement {
		live = nil
	}
	return s.prepareReplacement(t, zxid, config, live)
}

// replacementCost estimates the time to write a tree, in units of the time to write one small node.
func replacementCost(t *tree.Tree) int64 { return int64(t.NodeCount()) + t.DataSize()/1024 }

// largeReplacement is the replacementCost from which a tree counts as large. Rewriting a smaller tree takes a fraction of a second.
const largeReplacement = 50_000

func (s *Store) prepareReplacement(t *tree.Tree, zxid messages.Zxid, config tree.ConfigNode, live *tree.Shared) (*Replacement, error) {
	if err := checkEpoch(t); err != nil {
		return nil, err
	}
	if !s.replacing.CompareAndSwap(false, true) {
		return nil, ErrReplacing
	}
	p := &Replacement{store: s, zxid: zxid, tree: t, config: config, supersession: t.Supersede(t.LastZxid()), anticipated: live != nil}
	t.Restore(zxid, config)
	if live != nil {
		// The margin is replacementCost/4 writes per node. A client write takes much longer than saving one node, so hardly any node is
		// modified that often while the tree is saved.
		p.supersession.Anticipate(live, int32(min(replacementCost(t)/4, tree.UnknownWrites)))
	}
	if err := p.write(); err != nil {
		s.replacing.Store(false)
		return nil, err
	}
	return p, nil
}

// write writes the tree to a temporary snapshot file, replacing any earlier one.
func (p *Replacement) write() error {
	if p.writer != nil {
		p.writer.Abort()
	}
	w, err := p.store.CreateSnapshot(p.Zxid())
	if err != nil {
		return err
	}
	p.writer = w
	image := p.tree.BeginSnapshot()
	defer image.Close()
	for done := false; !done; {
		if done, err = image.Next(w.Append, progressEvery); err != nil {
			w.Abort()
			return err
		}
	}
	return nil
}

// DelaySessions sets how long new sessions are refused after the restore; see tree.Tree.SessionDelay. The leader of an ensemble must
// call it before Install. memberTimeout is how long a disconnected member may still serve the replaced state.
func (p *Replacement) DelaySessions(memberTimeout time.Duration) {
	p.minDelay = int32(min(memberTimeout.Milliseconds(), math.MaxInt32))
}

// Zxid returns the zxid of the restore.
func (p *Replacement) Zxid() messages.Zxid { return p.zxid }

// Abort releases the replacement. If it was not installed, it is discarded and the server's state is unchanged.
func (p *Replacement) Abort() {
	if p.ended.CompareAndSwap(false, true) {
		p.writer.Abort()
		p.store.replacing.Store(false)
	}
}

// check returns an error if the replacement cannot follow the given state.
func (p *Replacement) check(was *tree.Tree) error {
	switch {
	case p.Zxid() <= was.LastZxid():
		return fmt.Errorf("the restore has zxid %v, but this server is already at %v: start the restore again", p.Zxid(), was.LastZxid())
	case !was.ConfigNode().Same(p.config):
		return ErrMembersChanged
	}
	return nil
}

// ErrNotReplaced indicates that a replacement was abandoned and the state is unchanged.
var ErrNotReplaced = errors.New("nothing was restored")

// Install durably makes the replacement this server's state. It takes ownership of r.Log, and the caller keeps r.Tree. After
// ErrNotReplaced, r is still valid. After any other error, only a recovery from disk can determine whether the old or the restored
// state is in effect.
func (p *Replacement) Install(r *Recovered) (*Recovered, error) {
	if err := p.check(r.Tree); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotReplaced, err)
	}
	if outdated := p.supersession.Finish(r.Tree, p.minDelay); outdated || !p.anticipated {
		if err := p.write(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNotReplaced, err)
		}
	}
	return p.commit(r)
}

// commit gives the snapshot its final name and makes the log continue after it.
func (p *Replacement) commit(r *Recovered) (*Recovered, error) {
	if _, err := p.writer.Commit(); err != nil {
		if named, listErr := p.store.Replaced(p.Zxid()); errors.Is(err, disk.ErrFull) && !named && listErr == nil {
			err = fmt.Errorf("%w: %w", ErrNotReplaced, err)
		}
		return nil, err
	}
	if err := r.Log.StartAfter(uint64(p.Zxid())); err != nil {
		return nil, err
	}
	return &Recovered{Tree: p.tree, Log: r.Log, SnapshotZxid: p.Zxid()}, nil
}

// Replaced reports whether the restore with this zxid is still part of this server's history.
func (s *Store) Replaced(zxid messages.Zxid) (bool, error) {
	files, err := snapshot.List(s.o.FS, s.dir.SnapshotDir)
	for _, f := range files {
		if f.Zxid == uint64(zxid) {
			return true, err
		}
	}
	return false, err
}

// tentativeRestore returns the snapshot of a restore after which nothing was logged. Such a restore may never have been committed.
func (d *DataDir) tentativeRestore(r *Recovered) (found snapshot.File, ok bool, err error) {
	files, err := snapshot.List(d.fs, d.SnapshotDir)
	if err != nil || len(files) == 0 {
		return found, false, err
	}
	newest := messages.Zxid(files[0].Zxid)
	return files[0], IsRestore(newest) && r.Tree.LastZxid() == newest, nil
}

// undoRestore returns to the state before a restore that was never committed. r must not be used afterward.
func (s *Store) undoRestore(r *Recovered, restored snapshot.File, clock func() int64) (*Recovered, error) {
	s.o.Notice(fmt.Sprintf("the restore at %v was never committed; reverting to the previous state", messages.Zxid(restored.Zxid)))
	_, err := r.Log.TruncateAfter(restored.Zxid - 1)
	if errors.Is(err, txnlog.ErrTruncatePurged) {
		// A release without restore support removed the log, including transactions that this server had acknowledged.
		if err = s.dir.distrust(); err == nil {
			err = r.Log.Reset(0)
		}
	}
	if err := errors.Join(err, r.Log.Close()); err != nil {
		return nil, err
	}
	if err := s.dir.removeSnapshot(restored); err != nil {
		return nil, err
	}
	return s.Recover(clock, nil)
}

func (d *DataDir) removeSnapshot(f snapshot.File) error {
	if err := d.fs.Remove(f.Path); err != nil {
		return fmt.Errorf("remove an uncommitted snapshot: %w", err)
	}
	return disk.SyncNames(d.fs, d.SnapshotDir)
}
