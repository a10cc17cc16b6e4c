package persistence

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Closing the log and opening it again takes eight fsyncs. They protect against a restart, after which the process knows nothing about
// its earlier writes. A change of role needs none of them, so the store keeps the log open between two roles.

// handover holds what a role has left for the next Recover, Resume or Close, when no stage uses the tree any more.
type handover struct {
	store    *Store
	expected atomic.Bool              // see KeepLog
	left     atomic.Pointer[leftover] // nil if the role has closed its log
}

// leftover is an open log, and the work that is due before it is closed.
type leftover struct {
	due    dueWork
	log    *txnlog.Log
	tree   *tree.Shared          // unless nothing is due
	guard  *Guard                // for repairDue
	logged [][]messages.Proposal // for repairDue
}

type dueWork int

const (
	nothingDue dueWork = iota // the next role may continue the log
	repairDue                 // see Guard.Defer
	saveDue                   // see Shortage.SaveLater
)

// KeepLog announces that the log's owner is about to stop, and that Resume will follow. Guard.Release then leaves the log open.
func (s *Store) KeepLog() { s.handover.expected.Store(true) }

// Release ends the use of the log, after making all of its records durable. It closes the log, unless KeepLog was called since the last
// Recover or Resume.
func (g *Guard) Release() error {
	if !g.store.handover.expected.Load() || g.log.Sync() != nil || g.log.Mark() != nil {
		return g.log.Close() // a failed log returns its error again
	}
	g.store.handover.left.CompareAndSwap(nil, &leftover{log: g.log})
	return nil
}

// finish does the work that is due, and closes the log that a role has left open.
func (h *handover) finish() {
	h.expected.Store(false)
	left := h.left.Swap(nil)
	if left == nil {
		return
	}
	var err error
	failure := "failed to close the transaction log; recovery will use what is on disk"
	switch left.due {
	case nothingDue:
	case repairDue:
		failure = "files in " + h.store.dir.EpochDir + " are lost or damaged and could not be rewritten"
		err = left.guard.repair(left.tree.Reclaim(), left.logged)
	case saveDue:
		failure = "failed to write the tree that was kept in memory while the disk was full"
		err = (&Shortage{store: h.store, log: left.log}).save(left.tree.Reclaim())
	}
	if err := errors.Join(err, left.log.Close()); err != nil {
		h.store.o.Notice(fmt.Sprintf("%s: %v", failure, err))
	}
}

// openLog returns the log that the next role may continue, or nil.
func (h *handover) openLog() *txnlog.Log {
	if left := h.left.Load(); left != nil && left.due == nothingDue {
		return left.log
	}
	return nil
}

// resumeOpenLog applies the rest of the open log to the tree. It returns nil, with the tree unchanged, if the log must be opened again.
func (h *handover) resumeOpenLog(t *tree.Tree) (*Recovered, error) {
	log := h.openLog()
	if log == nil || log.Lost() != "" || log.LastZxid() < uint64(t.LastZxid()) || h.store.space.short() {
		return nil, nil
	}
	r := &Recovered{Tree: t, Log: log, SnapshotZxid: t.LastZxid()}
	if last := log.LastZxid(); last > uint64(t.LastZxid()) {
		if _, err := h.store.dir.replayUntil(r, last, func(Progress) {}); err != nil {
			return nil, err
		}
		if uint64(t.LastZxid()) != last {
			return nil, fmt.Errorf("the files in %s end at %v, before the last logged transaction %#x", h.store.dir.LogDir, t.LastZxid(), last)
		}
	}
	h.expected.Store(false)
	h.left.Store(nil)
	return r, nil
}

func (h *handover) resume(t *tree.Tree, recorded logend.End) (*Recovered, error) {
	t.CloseSnapshot() // the role may have ended while one was being written
	if r, err := h.resumeOpenLog(t); r != nil || err != nil {
		return r, err
	}
	h.finish()
	r := &Recovered{Tree: t, SnapshotZxid: t.LastZxid()}
	end, err := h.store.dir.replay(r, func(Progress) {})
	if err == nil { // opening the log replaces the record
		err = h.store.dir.compareLog(recorded, messages.Zxid(end.last))
	}
	if err != nil {
		return nil, err
	}
	if r.Log, err = h.store.openLog(0, end); err != nil {
		return nil, err
	}
	if r.Log.LastZxid() < uint64(r.Tree.LastZxid()) {
		return nil, errors.Join(fmt.Errorf("%w: %v, %v", errShort, messages.Zxid(r.Log.LastZxid()), r.Tree.LastZxid()), r.Log.Close())
	}
	return r, nil
}

// errShort says that a log ends before the tree that was kept: the tree is of no use then.
var errShort = errors.New("the log ends before the tree's last transaction")
