package persistence

import (
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Stopped describes the data directory of a stopped member. The directory stays locked until Close. Only OrderRecovery and
// WithdrawRecovery modify it.
type Stopped struct {
	Accepted, Current uint32 // the epochs, as returned by Store.Epochs
	Last              messages.Zxid
	LastMs            int64 // time of the last transaction in milliseconds since 1970; 0 if it is no longer in the log
	Members           messages.Membership
	Proposed          messages.Membership // a membership that may have been committed; Version is 0 if there is none
	DataLost          bool                // the member has lost data and does not vote

	Identity Identity
	Kept     Memberships            // the memberships as the server last stored them, including the addresses of former members
	Mark     *messages.RecoveryMark // mark of the last recovery from quorum loss; nil if there was none
	// Standalone is nil unless the history ends with transactions that the server committed standalone.
	Standalone *StandaloneRun

	store *Store
	lock  io.Closer
}

// Inspect reads the directories of a stopped member. logDir is "" if the log is in dataDir. The notice function is called for damage
// that causes no data loss.
func Inspect(fsys disk.FS, dataDir, logDir string, notice func(string)) (*Stopped, error) {
	s, err := openStopped(fsys, dataDir, logDir, notice)
	if err != nil {
		return nil, err
	}
	t, err := s.read(func(Progress) {})
	if err == nil {
		s.Mark, err = RecoveryMarkOf(t)
	}
	if err == nil {
		s.Identity, _, err = readIdentity(fsys, s.store.dir.EpochDir)
	}
	if err == nil {
		err = s.readStandalone(t)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Stopped) readStandalone(t *tree.Tree) error {
	s.store.identity.Store(&s.Identity)
	run, _, err := s.store.findRun(&Recovered{Tree: t})
	if run != nil && s.Last > run.After {
		s.Standalone = run
	}
	return err
}

// LoadStopped is like Inspect, but also returns the tree that the server would start with. It returns an error if the end of the log is
// missing. The directory stays locked until Close.
func LoadStopped(fsys disk.FS, dataDir, logDir string, notice func(string), progress func(Progress)) (*tree.Tree, *Stopped, error) {
	s, err := openStopped(fsys, dataDir, logDir, notice)
	if err != nil {
		return nil, nil, err
	}
	t, err := s.read(progress)
	if err == nil {
		err = s.store.compareLog(uint64(s.Last))
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Close())
	}
	return t, s, nil
}

// openStopped locks the data directory and returns a Stopped for it.
func openStopped(fsys disk.FS, dataDir, logDir string, notice func(string)) (*Stopped, error) {
	if logDir == "" {
		logDir = dataDir
	}
	own := path.Join(dataDir, ownFolder)
	id, err := ReadDatabaseID(fsys, dataDir)
	if err != nil {
		return nil, fmt.Errorf("%s is not a Troupe data directory: %w", dataDir, err)
	}
	lock, err := LockFolder(fsys, own)
	if errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("the server with data directory %s is running: use --server to connect to it", dataDir)
	}
	if err != nil {
		return nil, err
	}
	return &Stopped{lock: lock, store: &Store{
		o: StoreOptions{FS: fsys, DataDir: dataDir, LogDir: logDir, Notice: notice},
		dir: &DataDir{
			SnapshotDir: path.Join(own, "snapshots"), LogDir: path.Join(logDir, ownFolder, logFolder), EpochDir: own, DatabaseID: id, fs: fsys,
		},
	}}, nil
}

// read fills in s from the files and returns the tree.
func (s *Stopped) read(progress func(Progress)) (*tree.Tree, error) {
	t, skipped, err := s.store.loadNewest(progress)
	if err != nil {
		return nil, err
	}
	r := &Recovered{Tree: t, SnapshotZxid: t.LastZxid()}
	if _, err := s.store.replay(r, progress); err != nil {
		return nil, err
	}
	if s.Last = t.LastZxid(); skipped != nil && uint64(s.Last) < skipped.zxid {
		return nil, skipped.err
	}
	s.LastMs = s.store.TxnTime(s.Last)
	s.DataLost = exists(s.store.o.FS, path.Join(s.store.dir.EpochDir, unsyncedName))
	if s.Accepted, err = s.store.Epoch(AcceptedEpochFile); err != nil {
		return nil, err
	}
	if s.Current, err = s.store.Epoch(CurrentEpochFile); err != nil {
		return nil, err
	}
	if s.Current == 0 {
		s.Current = s.Last.Epoch()
	}
	s.Accepted = max(s.Accepted, s.Current, s.Last.Epoch())
	return t, s.readMembers(r)
}

// readMembers selects the newer of the stored membership and the membership in the tree.
func (s *Stopped) readMembers(r *Recovered) error {
	kept, _, err := s.store.Membership()
	if err != nil {
		return err
	}
	s.Kept, s.Members, s.Proposed = kept, kept.Current, kept.Proposed
	n, _ := r.Tree.LookupString(messages.ConfigPath)
	if len(n.Data()) == 0 {
		return nil
	}
	inTree, err := messages.ParseMembership(string(n.Data()))
	if err != nil {
		return fmt.Errorf("parse the membership in %s: %w", messages.ConfigPath, err)
	}
	if len(s.Members.Members) == 0 || inTree.Version > s.Members.Version && inTree.Version != s.Proposed.Version {
		s.Members = inTree
	}
	return nil
}

// OrderRecovery stores a recovery order for the next start of this server. The server checks the order again before executing it.
func (s *Stopped) OrderRecovery(o *RecoveryOrder) error { return s.store.OrderRecovery(o) }

// WithdrawRecovery removes the stored order and reports whether there was one. An order that has started to run cannot be withdrawn.
func (s *Stopped) WithdrawRecovery() (found bool, err error) {
	o, err := s.store.StoredRecovery()
	if o == nil || err != nil {
		return false, err
	}
	if s.Last.Epoch() == o.Mark.Epoch {
		return true, fmt.Errorf("the recovery in %s has already started and cannot be withdrawn: the next start completes it", s.store.o.DataDir)
	}
	return true, s.store.WithdrawRecovery(o)
}

// Close unlocks the data directory.
func (s *Stopped) Close() error { return s.lock.Close() }
