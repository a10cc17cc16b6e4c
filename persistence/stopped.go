package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/startup"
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
	// Doubt is nil unless Inspect has found that the member would not vote with these files. Its history always loads.
	Doubt *Doubt

	store *Store
	lock  io.Closer
}

// Inspect reads the directories of a stopped member. logDir is "" if the log is in dataDir. The notice function is called for damage
// that causes no data loss. If the history does not load, the error is usually a *Doubt.
func Inspect(fsys disk.FS, dataDir, logDir string, notice func(string)) (*Stopped, error) {
	s, err := openStopped(fsys, dataDir, logDir, notice)
	if err != nil {
		return nil, err
	}
	t, in, err := s.read(func(Progress) {})
	if doubt, ok := errors.AsType[*Doubt](err); ok && doubt.Reason.HistoryLoads() {
		s.Doubt, err = doubt, nil
	}
	if err == nil {
		s.Mark, err = RecoveryMarkOf(t)
	}
	if err == nil && max(in.Epochs, in.Records, in.Identity) <= startup.Missing {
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
	t, in, err := s.read(progress)
	if t != nil && !in.LogShort && max(in.Epochs, in.Membership, in.LogEnd) <= startup.Missing {
		err = nil // the other files matter only to a server
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Close())
	}
	return t, s, nil
}

// openStopped locks the data directory and returns a Stopped for it.
func openStopped(fsys disk.FS, dataDir, logDir string, notice func(string)) (*Stopped, error) {
	d := dirAt(fsys, dataDir, logDir)
	id, _, err := d.readFormatFile()
	if err != nil {
		return nil, fmt.Errorf("%s is not a Troupe data directory: %w", dataDir, err)
	}
	lock, err := LockFolder(fsys, d.EpochDir)
	if errors.Is(err, disk.ErrLocked) {
		return nil, fmt.Errorf("the server with data directory %s is running: use --server to connect to it", dataDir)
	}
	if err != nil {
		return nil, err
	}
	d.DatabaseID, d.o.repairable = id, true
	return &Stopped{lock: lock, store: &Store{
		o: StoreOptions{FS: fsys, DataDir: dataDir, LogDir: logDir, Notice: notice}, dir: d, files: &trackedFS{FS: fsys},
	}}, nil
}

// read fills in s from the files, and returns the error with which a member would start. The tree is nil if the history does not load.
func (s *Stopped) read(progress func(Progress)) (*tree.Tree, *inspection, error) {
	d := s.store.dir
	in := d.inspect()
	r, _, err := d.load(nil, s.store.o.Notice, untimed, progress)
	in.compare(r, err)
	if in.historyErr != nil {
		return nil, in, in.doubt()
	}
	s.Last, s.DataLost, s.Identity = in.last, in.Unsynced, in.identity
	s.LastMs = s.store.TxnTime(s.Last)
	s.Accepted, s.Current = in.epochs()
	kept, _, membersErr := d.readMembership()
	if err := s.readMembers(r, kept); err != nil {
		return nil, in, err
	}
	return r.Tree, in, cmp.Or(in.doubt(), membersErr)
}

// readMembers selects the newer of the stored membership and the membership in the tree.
func (s *Stopped) readMembers(r *Recovered, kept Memberships) error {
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
