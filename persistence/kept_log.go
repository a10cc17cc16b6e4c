package persistence

import (
	"fmt"

	"github.com/troupekeeper/troupe/persistence/tree"
)

// Closing the log and opening it again takes eight fsyncs. They protect against a restart, after which the process knows nothing about
// its earlier writes. A change of role needs none of them, so the store keeps the log open between two roles.

// KeepLog announces that the log's owner is about to stop, and that Resume will follow. Guard.Release then leaves the log open.
func (s *Store) KeepLog() { s.keepsLog.Store(true) }

// Release ends the use of the log, after making all of its records durable. It closes the log, unless KeepLog was called since the last
// Recover or Resume.
func (g *Guard) Release() error {
	if !g.store.keepsLog.Load() || g.log.Sync() != nil || g.log.Mark() != nil {
		return g.log.Close() // a failed log returns its error again
	}
	g.store.keptLog.Store(g.log)
	return nil
}

// closeKeptLog closes the log that Release has left open, if there is one.
func (s *Store) closeKeptLog() {
	s.keepsLog.Store(false)
	if log := s.keptLog.Swap(nil); log != nil {
		if err := log.Close(); err != nil {
			s.o.Notice(fmt.Sprintf("failed to close the transaction log; recovery will use what is on disk: %v", err))
		}
	}
}

// resumeKeptLog applies the rest of the open log to the tree. It returns nil, with the tree unchanged, if the log must be opened again.
func (s *Store) resumeKeptLog(kept *tree.Tree) (*Recovered, error) {
	log := s.keptLog.Load()
	if log == nil || log.Lost() != "" || log.LastZxid() < uint64(kept.LastZxid()) || s.shortOfSpace() {
		return nil, nil
	}
	r := &Recovered{Tree: kept, Log: log, SnapshotZxid: kept.LastZxid()}
	if last := log.LastZxid(); last > uint64(kept.LastZxid()) {
		if _, err := s.replayUntil(r, last, func(Progress) {}); err != nil {
			return nil, err
		}
		if uint64(kept.LastZxid()) != last {
			return nil, fmt.Errorf("the files in %s end at %v, before the last logged transaction %#x", s.dir.LogDir, kept.LastZxid(), last)
		}
	}
	s.keepsLog.Store(false)
	s.keptLog.Store(nil)
	return r, nil
}

// shortOfSpace reports whether the next role may need the disk space that the log has reserved, which closing the log releases.
func (s *Store) shortOfSpace() bool {
	o, err := s.logOptions()
	if err != nil {
		return true
	}
	free, err := s.o.FS.Free(s.dir.LogDir)
	return err != nil || free < min(o.GrowBytes, o.SegmentBytes)+o.MinFreeBytes
}
