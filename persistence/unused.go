package persistence

import (
	"fmt"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/logend"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Unused is the locked data directory of a stopped server that was never an ensemble member, imported and restored nothing, and in
// which no client ever changed a node. Its log may contain sessions and rejected requests.
//
// Discard makes such a directory empty, so the server gets a new directory id and the same rights as any server without data. In
// particular, a former voter that lost its disk and then ran standalone must still be admitted before it votes.
type Unused struct {
	// Served is true if the directory shows that a standalone server has run on it. Otherwise it may also belong to a founding member that
	// has not had a leader yet.
	Served bool

	stopped *Stopped
}

// unusedNames lists all that an unused directory may contain. Any other file, such as an epoch or an import mark, is evidence of use.
var unusedNames = []string{lockName, smallfile.Format, IdentityFile, smallfile.LogEnd, logFolder, "snapshots"}

// maxUnusedSnapshots is the total snapshot size in bytes above which a directory counts as used without being read.
const maxUnusedSnapshots = 16 << 20

// OpenUnused locks and returns the data directory if it is unused. It returns nil for every other directory, including one that is
// missing, locked or damaged; OpenStore reports such problems.
func OpenUnused(fsys disk.FS, dataDir, logDir string) *Unused {
	if !onlyUnusedNames(fsys, dataDir) {
		return nil
	}
	s, err := openStopped(fsys, dataDir, logDir, func(string) {})
	if err != nil {
		return nil
	}
	u := &Unused{stopped: s}
	if !onlyUnusedNames(fsys, dataDir) || !u.verify() { // a server may have run before the lock was taken
		_ = s.Close()
		return nil
	}
	return u
}

func onlyUnusedNames(fsys disk.FS, dataDir string) bool {
	names, err := fsys.ReadDir(path.Join(dataDir, ownFolder))
	return err == nil && !slices.ContainsFunc(names, func(name string) bool {
		return !slices.Contains(unusedNames, name) && path.Ext(name) != disk.TempSuffix
	})
}

// verify reports whether the files prove that the directory is unused.
func (u *Unused) verify() bool {
	d := u.stopped.store.dir
	id, _, err := d.readIdentity()
	if err != nil || id.Member || id.Trusted || id.Roster.Confirmed || dirSize(d.fs, d.SnapshotDir) > maxUnusedSnapshots {
		return false
	}
	end, err := logend.Read(d.small)
	if err != nil {
		return false
	}
	if other := d.otherLog(end); other != "" && dirSize(d.fs, d.LogDir) == 0 && exists(d.fs, other) {
		d.LogDir = other // dataLogDir has changed since the server ran
	}
	snapshots, segments, err := d.list()
	if err != nil {
		return false
	}
	u.Served = id.Roster.Ensemble != 0
	if len(snapshots) == 0 { // the first start or Discard was interrupted
		_, state, err := d.readFormatFile()
		return err == nil && state == stateNew && len(segments) == 0
	}
	t, _, err := u.stopped.read(func(Progress) {})
	if err != nil {
		return false
	}
	u.Served = u.Served || t.LastZxid() != 0
	return t.LastZxid().Epoch() == 0 && hasInitialNodes(t)
}

// hasInitialNodes reports whether no node of the tree was ever changed. A deleted node has left a trace in its parent's stat.
func hasInitialNodes(t *tree.Tree) bool {
	initial := tree.New()
	for name, want := range initial.Walk {
		if n, ok := t.Lookup(name); !ok || n.Stat() != want.Stat() {
			return false
		}
	}
	return t.NodeCount() == initial.NodeCount()
}

// Disposable reports whether the tree holds nothing that a client has stored: it has only the initial nodes, and no client has set their
// data or ACLs.
func (r *Recovered) Disposable() bool {
	initial := tree.New()
	for name := range initial.Walk {
		n, ok := r.Tree.Lookup(name)
		if ok && string(name) != messages.ConfigPath && (len(n.Data()) > 0 || n.Stat().Aversion > 0) {
			return false
		}
	}
	return r.Tree.NodeCount() <= initial.NodeCount()
}

// Discard durably removes the directory's contents. After a power failure at any point, the directory is either empty or still unused.
func (u *Unused) Discard() error {
	d := u.stopped.store.dir
	for _, step := range []func() error{
		func() error { return d.small.Remove(smallfile.LogEnd) }, d.removeLog, d.removeSnapshots,
		func() error { return d.small.Remove(smallfile.Format) }, func() error { return d.small.Remove(IdentityFile) },
	} {
		if err := step(); err != nil {
			return fmt.Errorf("empty the unused data directory %s: %w", d.EpochDir, err)
		}
	}
	return nil
}

// Close unlocks the directory.
func (u *Unused) Close() error { return u.stopped.Close() }

// removeLog removes all log segments, newest first.
func (d *DataDir) removeLog() error {
	segments, err := txnlog.ListSegments(d.fs, d.LogDir)
	if err != nil {
		return err
	}
	for _, segment := range slices.Backward(segments) {
		if err := txnlog.RemoveSegment(d.fs, segment); err != nil {
			return err
		}
	}
	return nil
}
