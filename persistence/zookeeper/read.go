package zookeeper

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ErrNone indicates that there is no ZooKeeper database.
var ErrNone = errors.New("no ZooKeeper snapshot or log")

// ReadOptions specifies where ZooKeeper's data is and how ZooKeeper was configured.
type ReadOptions struct {
	DataDir  string
	LogDir   string         // dataLogDir; "" means DataDir
	Progress func(Progress) // may be nil
	// Extended353 reads TTLs in the encoding of ZooKeeper 3.5.3, as emulate353TTLNodes=true does.
	Extended353 bool
	// TrustEmpty accepts logs without a snapshot even if the first transactions are missing (snapshot.trust.empty=true).
	TrustEmpty bool
	// IgnoreDigests skips the comparison of the tree with ZooKeeper's digests (digest.enabled=false).
	IgnoreDigests bool
}

// Progress reports how much has been read.
type Progress struct {
	Phase       string // "snapshot" or "log"
	Done, Total int64  // bytes
	Records     int64  // nodes or transactions
}

// State is the state of a ZooKeeper server when it stopped.
type State struct {
	Tree *tree.Tree
	Last messages.Zxid // the last transaction, including rejected requests
	// Accepted and Current are the epochs of an ensemble member. A standalone server has no epoch files, so both are the epoch of its last
	// transaction.
	Accepted, Current uint32
	Member            bool          // the directory belongs to an ensemble member
	Release           string        // the releases that may have written the files, such as "3.5" or "3.6 to 3.8"
	Snapshot          string        // the file from which the tree was built; "" if there was none
	SnapshotZxid      messages.Zxid // the last transaction before the snapshot started
	Logs              int           // number of log files read
	Replayed          int64         // number of transactions applied after the snapshot
	Checked           int64         // number of those transactions whose digest was checked and matched the tree
	// Notices describes damaged or partially written files, and how they were handled, for the operator.
	Notices []string
	// Missing lists the evidence that ZooKeeper had transactions that are not in Tree. It is empty if the files look complete.
	Missing []string
}

// reader reads one data directory.
type reader struct {
	fs    disk.FS
	o     ReadOptions
	logs  []file
	state State
	// skipped is the newest unusable snapshot, and skipErr is the reason why it is unusable.
	skipped file
	skipErr error
	logged  messages.Zxid // the last transaction in the logs that were read, even if the snapshot includes it
}

// Read builds the tree that ZooKeeper would start with, from the newest intact snapshot and the transactions after it. It modifies
// nothing on disk. ZooKeeper must not be running on the directory. Read returns a *disk.DamageError for damage that ZooKeeper rejects,
// and for damage that would make ZooKeeper silently lose transactions.
func Read(fsys disk.FS, o ReadOptions) (*State, error) {
	if o.Progress == nil {
		o.Progress = func(Progress) {}
	}
	snapshots, logs, err := listBoth(fsys, o.DataDir, o.LogDir)
	if err != nil {
		return nil, err
	}
	if len(snapshots)+len(logs) == 0 {
		return nil, fmt.Errorf("%w in %v", ErrNone, dataDirs(o.DataDir, o.LogDir))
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

// build tries the snapshots, newest first. If a snapshot is damaged or the logs lack some of its transactions, build falls back to an
// older snapshot, which yields the same data together with the logs after it.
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
		r.notice("%s was skipped in favor of an older snapshot, if there is one: %s", f.path, reason)
		if r.skipErr == nil {
			r.skipped, r.skipErr = f, err
		}
	}
	r.state.Snapshot, r.state.SnapshotZxid = "", 0
	return r.withSkipped(r.withoutSnapshot())
}

// withSkipped adds to an error the reason why a newer snapshot was unusable, because the error might not have occurred with that
// snapshot.
func (r *reader) withSkipped(err error) error {
	if err == nil || r.skipErr == nil {
		return err
	}
	return fmt.Errorf("%w; the newer snapshot %s is unusable: %w", err, r.skipped.path, r.skipErr)
}

// withoutSnapshot builds the tree from the logs alone, which must then contain all transactions. Releases up to 3.5.2 write their first
// snapshot only after many transactions.
func (r *reader) withoutSnapshot() error {
	if len(r.logs) == 0 || r.logs[0].zxid.Counter() == 1 {
		if len(r.logs) > 0 && r.logs[0].zxid.Epoch() > 1 {
			r.missing("there is no usable snapshot, and the first log, %s, starts in epoch %d", r.logs[0].path, r.logs[0].zxid.Epoch())
		}
		return r.replay(NewBuilder(), 0, 0)
	}
	first := r.logs[0]
	if !r.o.TrustEmpty {
		return &disk.DamageError{File: first.path, What: fmt.Sprintf("the log starts with transaction %v, "+
			"and there is no snapshot of the earlier state",
			first.zxid), Lost: "all earlier transactions", Remedy: "restore the snapshots, or " + otherMemberRemedy}
	}
	r.notice("there is no snapshot, so the transactions before %v are missing (allowed by snapshot.trust.empty=true)", first.zxid)
	r.missing("there is no usable snapshot of the transactions before %v", first.zxid)
	b := NewBuilder()
	b.incomparable = true
	return r.replay(b, first.zxid-1, 0)
}

// checkSkipped returns an error if skipping a damaged snapshot loses transactions. For an ensemble member this is only reported,
// because it can get the transactions from the other members. The same applies without any log, because transactions are then
// missing anyway.
func (r *reader) checkSkipped() error {
	if r.skipErr == nil || reached(r.state.Last, r.skipped.zxid) {
		return nil
	}
	if r.state.Snapshot != "" && (r.state.Member || len(r.logs) == 0) {
		if r.state.Member {
			r.notice("the logs end at %v, before the damaged snapshot %s: this member will lag behind until it synchronizes with the other "+
				"members", r.state.Last, r.skipped.path)
		}
		r.missing("the transactions after %v are only in the damaged snapshot %s", r.state.Last, r.skipped.path)
		return nil
	}
	return fmt.Errorf("the logs end at %v, before the damaged snapshot; only the damaged file contains the transactions in between: %w",
		r.state.Last, r.skipErr)
}

// reached reports whether a history that ends at the zxid last includes everything up to z. A zxid with counter 0 belongs to no
// transaction, so it always counts as reached.
func reached(last, z messages.Zxid) bool { return z <= last || z.Counter() == 0 }

// exists reports whether a file exists.
func (r *reader) exists(name string) (bool, error) {
	_, err := r.fs.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
