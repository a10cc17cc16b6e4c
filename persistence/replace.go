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

// A restore is one transaction of the server that carries it out, the last one of its epoch, and its effect is a whole new tree. It is in
// no log: the snapshot of its zxid has it. What was before it stays in snapshots and log until it is purged, so that a restore that never
// became part of history can be cut off as any other transaction.

// restoreCounters is where the zxids of restores begin within an epoch. A leader ends its epoch long before it gives out any of these.
const restoreCounters = 0xffff_0000

// RestoreZxid is the zxid of a restore by the leader of an epoch. newest is the last transaction that is in the backup: no transaction
// that comes later may have a lower zxid than one that a restored node names. With a backup from elsewhere the epoch is that one's, and
// the counter keeps the restores of two leaders apart.
func RestoreZxid(epoch uint32, newest messages.Zxid) messages.Zxid {
	return messages.MakeZxid(max(epoch, newest.Epoch()), restoreCounters|epoch&0xffff)
}

// RestoreZxidAlone is the same for a server that runs alone and is at last: its next transaction begins an epoch.
func RestoreZxidAlone(last, newest messages.Zxid) messages.Zxid {
	zxid := messages.MakeZxid(max(last.Epoch(), newest.Epoch()), math.MaxUint32)
	if zxid <= last {
		zxid = messages.MakeZxid(last.Epoch()+1, math.MaxUint32)
	}
	return zxid
}

// IsRestore tells whether a zxid is that of a restore.
func IsRestore(zxid messages.Zxid) bool { return zxid.Counter() >= restoreCounters }

// Replacement is a tree that is about to replace all state of a server. Install raises its counters above those of the state that it
// replaces, so that no client sees a counter go back.
type Replacement struct {
	store  *Store
	zxid   messages.Zxid
	tree   *tree.Tree // the server's own after Install, so it moves on
	config tree.ConfigNode
	writer *snapshot.Writer
	ended  atomic.Bool

	supersession *tree.Supersession
	anticipated  bool  // the file may be good as it is
	minDelay     int32 // see DelaySessions
}

// ErrReplacing says that a restore is under way.
var ErrReplacing = errors.New("another restore is under way on this server; wait for its end")

// ErrMembersChanged says that the members aren't those with which a restore was prepared.
var ErrMembersChanged = errors.New("the ensemble's members have changed since the restore was prepared; begin it again")

// newestEpoch is that of the newest backup that can be restored. Behind it there must be room for later epochs, and clients take zxids for
// signed numbers.
const newestEpoch = math.MaxInt32 - 1<<20

// checkEpoch tells why a backup's tree can't be restored anywhere.
func checkEpoch(t *tree.Tree) error {
	if epoch := t.LastZxid().Epoch(); epoch > newestEpoch {
		return fmt.Errorf("the backup ends in epoch %d, and at most %d leaves room for new transactions", epoch, newestEpoch)
	}
	return nil
}

// PrepareReplacement makes a backup's tree the state of this server's ensemble at a zxid, and writes it beside the present state. config
// is the present /zookeeper/config. The tree is the result's from now on. Any goroutine may call it while the server serves. Abort must
// follow, after Install too.
func (s *Store) PrepareReplacement(t *tree.Tree, zxid messages.Zxid, config tree.ConfigNode) (*Replacement, error) {
	return s.prepareReplacement(t, zxid, config, nil)
}

// PrepareReplacementOf is PrepareReplacement for a caller that has the live tree. A large replacement gets its counters now,
// with room for the writes that are still to come, so that Install need not write it again while clients and followers wait.
func (s *Store) PrepareReplacementOf(live *tree.Shared, t *tree.Tree, zxid messages.Zxid) (*Replacement, error) {
	var config tree.ConfigNode
	live.Read(func(t *tree.Tree) { config = t.ConfigNode() })
	if replacementCost(t) < largeReplacement {
		live = nil
	}
	return s.prepareReplacement(t, zxid, config, live)
}

// replacementCost estimates the time that it takes to write a tree, in the time that one small node takes.
func replacementCost(t *tree.Tree) int64 { return int64(t.NodeCount()) + t.DataSize()/1024 }

// largeReplacement is the cost up to which writing a tree again takes a fraction of a second.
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
		// A write takes much longer than saving a node does, so hardly any node is written that often meanwhile.
		p.supersession.Anticipate(live, int32(min(replacementCost(t)/4, tree.UnknownWrites)))
	}
	if err := p.write(); err != nil {
		s.replacing.Store(false)
		return nil, err
	}
	return p, nil
}

// write writes the tree to a snapshot without a name, in place of an earlier one.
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

// DelaySessions is for the leader of an ensemble, before Install. memberTimeout is how long a member that is cut off may still serve the
// replaced state. See tree.Tree.SessionDelay.
func (p *Replacement) DelaySessions(memberTimeout time.Duration) {
	p.minDelay = int32(min(memberTimeout.Milliseconds(), math.MaxInt32))
}

// Zxid is the restore's.
func (p *Replacement) Zxid() messages.Zxid { return p.zxid }

// Abort ends the replacement. If it hasn't been installed it is dropped, and the state stays what it was.
func (p *Replacement) Abort() {
	if p.ended.CompareAndSwap(false, true) {
		p.writer.Abort()
		p.store.replacing.Store(false)
	}
}

// check tells why the replacement can't follow a state.
func (p *Replacement) check(was *tree.Tree) error {
	switch {
	case p.Zxid() <= was.LastZxid():
		return fmt.Errorf("the restore has zxid %v, and this server is at %v already: begin it again", p.Zxid(), was.LastZxid())
	case !was.ConfigNode().Same(p.config):
		return ErrMembersChanged
	}
	return nil
}

// ErrNotReplaced says that a replacement was given up and the state is what it was.
var ErrNotReplaced = errors.New("nothing was restored")

// Install makes the replacement this server's state, durably. It takes the log of r over; the tree of r is the caller's. After
// ErrNotReplaced r is still good. After any other error only a start can tell which of the two states is on disk.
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

// commit gives the snapshot its name.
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

// Replaced tells whether the state that a restore has brought is still part of this server's history.
func (s *Store) Replaced(zxid messages.Zxid) (bool, error) {
	files, err := snapshot.List(s.o.FS, s.dir.SnapshotDir)
	for _, f := range files {
		if f.Zxid == uint64(zxid) {
			return true, err
		}
	}
	return false, err
}

// tentativeRestore is the snapshot of a restore that may never have become part of history, because nothing was logged behind it.
func (s *Store) tentativeRestore(r *Recovered) (found snapshot.File, ok bool, err error) {
	files, err := snapshot.List(s.o.FS, s.dir.SnapshotDir)
	if err != nil || len(files) == 0 {
		return found, false, err
	}
	newest := messages.Zxid(files[0].Zxid)
	return files[0], IsRestore(newest) && r.Tree.LastZxid() == newest, nil
}

// giveUpRestore goes back to the state before a restore that never became part of history. r is given up.
func (s *Store) giveUpRestore(r *Recovered, restored snapshot.File, clock func() int64) (*Recovered, error) {
	s.o.Notice(fmt.Sprintf("the restore of %v never became part of history: the state before it counts", messages.Zxid(restored.Zxid)))
	_, err := r.Log.TruncateAfter(restored.Zxid - 1)
	if errors.Is(err, txnlog.ErrTruncatePurged) {
		// A release that didn't know restores has removed the log, and with it what this server had acknowledged.
		if err = s.dir.distrust(); err == nil {
			err = r.Log.Reset(0)
		}
	}
	if err := errors.Join(err, r.Log.Close()); err != nil {
		return nil, err
	}
	if err := s.removeSnapshot(restored); err != nil {
		return nil, err
	}
	return s.Recover(clock, nil)
}

func (s *Store) removeSnapshot(f snapshot.File) error {
	if err := s.o.FS.Remove(f.Path); err != nil {
		return fmt.Errorf("remove a snapshot that never became part of history: %w", err)
	}
	return disk.SyncNames(s.o.FS, s.dir.SnapshotDir)
}
