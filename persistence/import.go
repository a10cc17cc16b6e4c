package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// The first recovery imports a directory that contains a ZooKeeper database and no Troupe transaction. The imported tree becomes a
// snapshot, and the log starts after it. The epochs and the import mark are made durable before the snapshot gets its final name, so
// after a power failure at any point the next start either repeats the import or finds it complete. ZooKeeper's files are never
// modified.

// ImportOptions configures the import of a ZooKeeper database.
type ImportOptions struct {
	Member        bool          // this server is a member of an ensemble
	Follows       bool          // this server will follow the running ZooKeeper that the data came from
	Emulate353TTL bool          // TTL nodes use the encoding of ZooKeeper 3.5.3
	IgnoreDigests bool          // do not check the tree against ZooKeeper's digests
	Done          func(*Import) // called with the result of the import; may be nil
	// RefusePartial makes an import fail with ErrPartialImport if the files show that transactions may be missing.
	RefusePartial bool
	// AllowPartialAt exempts data that ends at this zxid from RefusePartial; nil exempts nothing.
	AllowPartialAt *messages.Zxid
	// RefuseAboveQuota makes an import fail with ErrAboveQuota if a subtree exceeds its hard quota.
	RefuseAboveQuota bool
	// Prepared is the result of PrepareImport, which saves reading the files again; may be nil.
	Prepared *Import
}

// Import is the result of importing a ZooKeeper database.
type Import struct {
	*zookeeper.State
	Zxid   messages.Zxid // the zxid from which this server continues; see importStart
	Digest uint64        // digest of the tree; members with the same tree have the same digest
	Took   time.Duration // time spent reading the database
	// Changed is the path of a file that a running ZooKeeper modified during the import, which means that newer data exists. It is "" if
	// no file changed.
	Changed string

	files *zookeeperFiles // the files when reading started
}

// importStart returns the zxid from which a server continues after importing a ZooKeeper history, and its accepted and current epochs.
//
// Clients may have seen the first zxid of an epoch, which belongs to no transaction, and a server accepts such clients only if it has
// reached that zxid. A member whose currentEpoch is that epoch has all earlier transactions, so it can start at that zxid. A standalone
// server needs no agreement with others, so it starts an epoch that no member of the old ensemble has seen.
//
// The data of a standalone ZooKeeper is in epoch 0. A member that imports such data therefore wins an election against members without
// data, but loses against any ensemble that has had a leader. This way, a server added with an old data directory never overwrites the
// ensemble's data.
//
// A server that follows a running ZooKeeper must report the zxid of its last real transaction.
func importStart(st *zookeeper.State, o ImportOptions) (last messages.Zxid, accepted, current uint32) {
	current = max(st.Current, st.Last.Epoch())
	accepted = max(st.Accepted, current)
	switch {
	case o.Follows:
		return st.Last, accepted, current
	case o.Member:
		return max(st.Last, messages.MakeZxid(current, 0)), accepted, current
	case !st.Member:
		return st.Last, 0, 0
	}
	return messages.MakeZxid(accepted+1, 0), 0, 0
}

// importer imports ZooKeeper's data, and guards or discards it until an ensemble has adopted it.
type importer struct {
	store    *Store
	prepared atomic.Pointer[Import] // ImportOptions.Prepared, until the first recovery
	imported atomic.Uint64          // the zxid with which an import by this process has ended; 0 if there was none
}

// run imports a ZooKeeper database and returns its tree, or nil if there is nothing to import.
func (m *importer) run(clock func() int64, progress func(Progress)) (*tree.Tree, error) {
	s := m.store
	snapshots, segments, err := s.dir.list()
	if err != nil {
		return nil, err
	}
	due, err := s.dir.findImport(snapshots, segments)
	if err != nil {
		return nil, err
	}
	p := m.prepared.Swap(nil)
	switch {
	case !due && s.dir.Fresh && s.dir.state == stateNew:
		return nil, s.dir.refuseEmptyStart(s.o.Import)
	case !due:
		return nil, nil
	case p == nil:
		if p, err = s.dir.readImport(s.o, clock, progress); err != nil {
			return nil, err
		}
	default:
		now, err := s.dir.zookeeper.files(s.o.FS)
		if err != nil {
			return nil, err
		}
		p.Changed = p.files.changed(now)
	}
	if err := p.check(s.o.Import); err != nil {
		return nil, err
	}
	return p.Tree, m.save(p)
}

// check returns an error if the data must not become this server's state.
func (p *Import) check(o ImportOptions) error {
	if p.Changed != "" {
		return fmt.Errorf("%s: %w that is in use: this file changed while it was being read; stop ZooKeeper first", p.Changed, ErrForeignData)
	}
	return p.Refusal(o)
}

// JustImported reports whether the history that ends at the zxid last was imported by this process, and no transaction has been logged
// since.
func (s *Store) JustImported(last messages.Zxid) bool {
	return last != 0 && s.importer.imported.Load() == uint64(last)
}

// readImport reads the ZooKeeper database without modifying anything.
func (d *DataDir) readImport(o StoreOptions, clock func() int64, progress func(Progress)) (*Import, error) {
	start := clock()
	before, err := d.zookeeper.files(d.fs)
	if err != nil {
		return nil, err
	}
	st, err := zookeeper.Read(d.fs, zookeeper.ReadOptions{
		DataDir: d.zookeeper.dataDir, LogDir: d.zookeeper.logDir,
		Extended353: o.Import.Emulate353TTL, TrustEmpty: o.TrustEmpty, IgnoreDigests: o.Import.IgnoreDigests,
		Progress: func(p zookeeper.Progress) {
			p.Phase = "ZooKeeper's " + p.Phase
			progress(Progress(p))
		},
	})
	if err != nil {
		return nil, fmt.Errorf("import ZooKeeper's data: %w", err)
	}
	after, err := d.zookeeper.files(d.fs)
	if err != nil {
		return nil, err
	}
	p := &Import{State: st, Changed: before.changed(after), files: &before}
	if p.Changed != "" { // a file that ZooKeeper is still writing may appear truncated, which is not a sign of data loss
		st.Missing = slices.DeleteFunc(st.Missing, func(text string) bool { return strings.HasPrefix(text, p.Changed) })
	}
	if f, found := d.zookeeper.newestStray(d.fs); found && (f.zxid > st.Last || len(st.Missing) > 0) {
		st.Missing = append(st.Missing, f.String())
	}
	p.Zxid, p.Accepted, p.Current = importStart(st, o.Import)
	config := st.Tree.ConfigNode()
	if !o.Import.Member {
		config = tree.New().ConfigNode() // the server has left the old ensemble, and clients must not be directed to its members
	}
	st.Tree.Continue(p.Zxid, config)
	p.Digest = st.Tree.Digest()
	p.Took = time.Duration(clock()-start) * time.Microsecond
	return p, nil
}

// save durably makes the imported data this server's state. The log must be empty.
func (m *importer) save(p *Import) error {
	s := m.store
	// If a power failure left the snapshot of an earlier import next to the new mark, that snapshot would pass for this server's own data.
	if err := s.dir.removeSnapshots(); err != nil {
		return err
	}
	for name, epoch := range map[string]uint32{AcceptedEpochFile: p.Accepted, CurrentEpochFile: p.Current} {
		kept, err := s.Epoch(name)
		if err == nil && epoch > kept {
			err = s.SetEpoch(name, epoch)
		}
		if err != nil {
			return err
		}
	}
	newest, err := s.dir.zookeeper.newestLog(s.o.FS)
	if err != nil {
		return err
	}
	if err := s.dir.writeImportMark(importMark{last: p.Last, begin: p.Zxid, newestLog: newest}); err != nil {
		return err
	}
	if s.o.Import.Follows {
		if err := s.SetFollowing(Following{State: FollowingCopy}); err != nil {
			return err
		}
	}
	if err := s.WriteSnapshot(p.Tree); err != nil {
		return fmt.Errorf("write the imported tree: %w", err)
	}
	if err := errors.Join(s.dir.MarkReady(), s.Synced()); err != nil {
		return err
	}
	m.imported.Store(uint64(p.Zxid))
	if s.o.Import.Done != nil {
		s.o.Import.Done(p)
	}
	return nil
}

// PreviewImport reads the data that the first start with these options would import. It takes no lock and modifies nothing, so
// ZooKeeper may be running. It returns the same errors as CheckImport, and any error in ZooKeeper's files.
func PreviewImport(o StoreOptions, clock func() int64, progress func(Progress)) (*Import, error) {
	d, err := importable(o)
	if err != nil {
		return nil, err
	}
	return d.readImport(o, clock, progress)
}

// PrepareImport lets a server refuse ZooKeeper's data before it writes anything. It returns the data for ImportOptions.Prepared, or nil
// if there is nothing to import. If the data is readable but refused, it returns both the data and the error. It takes no lock.
func PrepareImport(o StoreOptions, clock func() int64, progress func(Progress)) (*Import, error) {
	d, err := importable(o)
	switch {
	case errors.Is(err, ErrPartialImport), errors.Is(err, ErrForeignData), errors.Is(err, keeperfiles.ErrFound):
		return nil, err
	case err != nil:
		return nil, nil //nolint:nilerr // OpenStore repairs or reports a problem with Troupe's own files
	}
	p, err := d.readImport(o, clock, progress)
	if err != nil {
		return nil, err
	}
	return p, p.check(o.Import)
}

// CheckImport returns an error if the first start with these options would import nothing, either because there is no ZooKeeper
// database or because Troupe has already used the directory (ErrHasData).
func CheckImport(o StoreOptions) error {
	_, err := importable(o)
	return err
}

// importable returns the directory if it has data to import.
func importable(o StoreOptions) (*DataDir, error) {
	d := dirAt(o.FS, o.DataDir, o.LogDir)
	missing := func(err error) bool { return errors.Is(err, fs.ErrNotExist) }
	var err error
	if _, d.state, err = d.readFormatFile(); err != nil && !missing(err) {
		return nil, err
	}
	snapshots, err := snapshot.List(o.FS, d.SnapshotDir)
	if err != nil && !missing(err) {
		return nil, err
	}
	segments, err := txnlog.ListSegments(o.FS, d.LogDir)
	if err != nil && !missing(err) {
		return nil, err
	}
	due, err := d.findImport(snapshots, segments)
	switch {
	case err != nil:
		return nil, err
	case !due && len(snapshots)+len(segments) > 0:
		return nil, fmt.Errorf("%w in %s: Troupe has used this directory, and the server will start with that data", ErrHasData, d.EpochDir)
	case !due:
		none := fmt.Errorf("%w in %s", zookeeper.ErrNone, path.Join(o.DataDir, zookeeperSubdir))
		if err := d.refuseEmptyStart(o.Import); err != nil && d.state != stateReady {
			if errors.Is(err, keeperfiles.ErrFound) {
				return nil, err
			}
			return nil, fmt.Errorf("%w: %w", none, err)
		}
		return nil, fmt.Errorf("%w; if you have only a snapshot file, %s", none, zookeeper.LoneSnapshotRemedy)
	}
	return d, nil
}
