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

// Stopped is what the data folder of a stopped member says. It stays locked until Close, and only OrderRecovery and
// WithdrawRecovery change it.
type Stopped struct {
	Accepted, Current uint32 // epochs, as Store.Epochs gives them
	Last              messages.Zxid
	LastMs            int64 // when that transaction was made, since 1970; 0: it isn't in the log any more
	Members           messages.Membership
	Proposed          messages.Membership // may be in effect; Version 0: there are none
	DataLost          bool                // it has lost data, and doesn't vote

	Identity Identity
	Kept     Memberships            // as the server last stored them; they have the addresses of former members
	Mark     *messages.RecoveryMark // of the last recovery in its history; nil: there was none

	store *Store
	lock  io.Closer
}

// Inspect reads the folders of a member that doesn't run. logDir is "" if it is dataDir. notice hears of damage that costs nothing.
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
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// LoadStopped is Inspect for who needs the tree, too: the one with which the server would start. A log that lacks its end is an error. The
// folder stays locked until Close.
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

// openStopped locks the folders.
func openStopped(fsys disk.FS, dataDir, logDir string, notice func(string)) (*Stopped, error) {
	if logDir == "" {
		logDir = dataDir
	}
	own := path.Join(dataDir, ownFolder)
	id, err := ReadDatabaseID(fsys, dataDir)
	if err != nil {
		return nil, fmt.Errorf("%s is no data folder of a server: %w", dataDir, err)
	}
	lock, err := LockFolder(fsys, own)
	if errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("the server with the data folder %s runs: ask it by --server", dataDir)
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

// read fills in what the files say, and returns the tree.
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

// readMembers takes the newer of what the server has kept and what its data say.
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
	said, err := messages.ParseMembership(string(n.Data()))
	if err != nil {
		return fmt.Errorf("the members in %s: %w", messages.ConfigPath, err)
	}
	if len(s.Members.Members) == 0 || said.Version > s.Members.Version && said.Version != s.Proposed.Version {
		s.Members = said
	}
	return nil
}

// OrderRecovery stores an order for the next start of this server, which checks it again.
func (s *Stopped) OrderRecovery(o *RecoveryOrder) error { return s.store.OrderRecovery(o) }

// WithdrawRecovery removes the stored order, and reports whether there was one. An order that has begun to run cannot be withdrawn.
func (s *Stopped) WithdrawRecovery() (found bool, err error) {
	o, err := s.store.StoredRecovery()
	if o == nil || err != nil {
		return false, err
	}
	if s.Last.Epoch() == o.Mark.Epoch {
		return true, fmt.Errorf("the recovery in %s has already begun and cannot be withdrawn: the next start completes it", s.store.o.DataDir)
	}
	return true, s.store.WithdrawRecovery(o)
}

// Close unlocks the folder.
func (s *Stopped) Close() error { return s.lock.Close() }
