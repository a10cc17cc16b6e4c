package zookeeper

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ErrNone says that there is no ZooKeeper's database.
var ErrNone = errors.New("no snapshot and no log of a ZooKeeper")

// ReadOptions says where ZooKeeper's data are, and how it was configured.
type ReadOptions struct {
	DataDir  string
	LogDir   string         // dataLogDir; "" means DataDir
	Progress func(Progress) // may be nil
	// Extended353 reads the times to live of ZooKeeper 3.5.3, as emulate353TTLNodes=true does.
	Extended353 bool
	// TrustEmpty takes logs without any snapshot although their first transactions are missing (snapshot.trust.empty=true).
	TrustEmpty bool
	// IgnoreDigests doesn't compare the tree with ZooKeeper's digests (digest.enabled=false).
	IgnoreDigests bool
}

// Progress is how far the reading has come.
type Progress struct {
	Phase       string // "snapshot" or "log"
	Done, Total int64  // bytes
	Records     int64  // nodes or transactions
}

// State is what a ZooKeeper was when it ended.
type State struct {
	Tree *tree.Tree
	Last messages.Zxid // the last transaction, rejected requests included
	// Accepted and Current are the epochs of an ensemble's member. A lone server has none; both are then that of the last transaction.
	Accepted, Current uint32
	Member            bool          // the folder is that of an ensemble's member
	Release           string        // which releases may have written it, as far as the files show: "3.5", "3.6 to 3.8"
	Snapshot          string        // file from which the tree was built; "" if there was none
	SnapshotZxid      messages.Zxid // the last transaction before it was written
	Logs              int           // files that were read for what is behind it
	Replayed          int64         // transactions behind it
	Checked           int64         // how many of their digests were compared with the tree, and fitted
	// Notices are what a person may want to know: files that were damaged, or whose writing was cut off, and what was done instead.
	Notices []string
	// Missing lists the signs that ZooKeeper had transactions which are not in Tree. It is empty if the files look complete.
	Missing []string
}

// reader reads one folder.
type reader struct {
	fs    disk.FS
	o     ReadOptions
	logs  []file
	state State
	// skipped is the newest snapshot that isn't whole, and why.
	skipped file
	why     error
	logged  messages.Zxid // the last transaction in the logs that were read, also if the snapshot has it
}

// Read builds the tree that a ZooKeeper would start with: from the newest whole snapshot and the transactions behind it. It changes nothing
// on disk, and a ZooKeeper must not run on the folder. Damage that ZooKeeper refuses, and such as would lose transactions without a word,
// gives a *disk.DamageError.
func Read(fsys disk.FS, o ReadOptions) (*State, error) {
	if o.Progress == nil {
		o.Progress = func(Progress) {}
	}
	snapshots, logs, err := listBoth(fsys, o.DataDir, o.LogDir)
	if err != nil {
		return nil, err
	}
	if len(snapshots)+len(logs) == 0 {
		return nil, fmt.Errorf("%w in %v", ErrNone, folders(o.DataDir, o.LogDir))
	}
	r := &reader{fs: fsys, o: o, logs: logs}
	if err := r.build(snapshots); err != nil {
		return nil, err
	}
	if err := r.epochs(); err != nil {
		return nil, err
	}
	r.checkEnd()
	return &r.state, r.checkSkipped()
}

func (r *reader) notice(format string, args ...any) {
	r.state.Notices = append(r.state.Notices, fmt.Sprintf(format, args...))
}

// build tries the snapshots from the newest on. One that isn't whole, or whose transactions are not all in the logs, gives way to an older
// one: the logs behind that one have the same.
func (r *reader) build(snapshots []file) error {
	for i := len(snapshots) - 1; i >= 0; i-- {
		f := snapshots[i]
		b, exact, err := r.loadSnapshot(f)
		if err == nil {
			r.state.Snapshot, r.state.SnapshotZxid = f.path, f.zxid
			err = r.replay(b, f.zxid, exact)
		}
		if err == nil {
			return nil
		}
		var damage *disk.DamageError
		if unreadable := !errors.As(err, &damage) && !errors.Is(err, errShort); unreadable || damage != nil && damage.File != f.path {
			return r.withSkipped(err)
		}
		reason := err.Error()
		if damage != nil {
			reason = damage.What
		}
		r.notice("%s is passed over, and an older snapshot used if there is one: %s", f.path, reason)
		if r.why == nil {
			r.skipped, r.why = f, err
		}
	}
	r.state.Snapshot, r.state.SnapshotZxid = "", 0
	return r.withSkipped(r.withoutSnapshot())
}

// withSkipped adds why a newer snapshot is of no use, without which the error might not matter.
func (r *reader) withSkipped(err error) error {
	if err == nil || r.why == nil {
		return err
	}
	return fmt.Errorf("%w; the newer snapshot %s is of no use: %w", err, r.skipped.path, r.why)
}

// withoutSnapshot builds the tree from logs alone, which must have all transactions then. The releases up to 3.5.2 write the first snapshot
// only after many of them.
func (r *reader) withoutSnapshot() error {
	if len(r.logs) == 0 || r.logs[0].zxid.Counter() == 1 {
		if len(r.logs) > 0 && r.logs[0].zxid.Epoch() > 1 {
			r.missing("there is no usable snapshot, and the first log, %s, begins in epoch %d", r.logs[0].path, r.logs[0].zxid.Epoch())
		}
		return r.replay(NewBuilder(), 0, 0)
	}
	first := r.logs[0]
	if !r.o.TrustEmpty {
		return &disk.DamageError{File: first.path, What: fmt.Sprintf("it begins with transaction %v, and there is no snapshot of what was before",
			first.zxid), Lost: "all transactions before it", Remedy: "bring the snapshots back, or " + anotherMember}
	}
	r.notice("there is no snapshot: the transactions before %v are missing, as snapshot.trust.empty=true allows", first.zxid)
	r.missing("there is no usable snapshot of the transactions before %v", first.zxid)
	b := NewBuilder()
	b.incomparable = true
	return r.replay(b, first.zxid-1, 0)
}

// checkSkipped makes sure that nothing is lost with a snapshot that isn't whole. A member may lack transactions, which it gets from the
// others; but then they know.
func (r *reader) checkSkipped() error {
	if r.why == nil || reached(r.state.Last, r.skipped.zxid) {
		return nil
	}
	if r.state.Member && r.state.Snapshot != "" {
		r.notice("the logs end at %v, before the damaged snapshot %s: this member lags behind the others until it has synchronised with them",
			r.state.Last, r.skipped.path)
		r.missing("the transactions after %v are only in the damaged snapshot %s", r.state.Last, r.skipped.path)
		return nil
	}
	return fmt.Errorf("the logs end at %v, before the damaged snapshot; what lies between is in that file alone: %w", r.state.Last, r.why)
}

// reached tells whether a history that ends with last has all up to z. The first zxid of an epoch is no transaction.
func reached(last, z messages.Zxid) bool { return z <= last || z.Counter() == 0 }

// exists tells whether there is a file.
func (r *reader) exists(name string) (bool, error) {
	_, err := r.fs.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
