package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// A folder with a ZooKeeper's database and without a transaction of ours is imported by the first recovery. Its tree becomes a snapshot,
// and the log begins behind that. Epochs and the mark of the import are durable before the snapshot has its name, so wherever the power
// goes, the next start begins the import again or finds it done. ZooKeeper's files are only read.

// ImportOptions say how a ZooKeeper's database is imported.
type ImportOptions struct {
	Member        bool          // this server is a member of an ensemble
	Follows       bool          // it is to follow the running ZooKeeper whose data these are
	Emulate353TTL bool          // TTL nodes are written as ZooKeeper 3.5.3 did
	IgnoreDigests bool          // the tree isn't compared with ZooKeeper's digests
	Done          func(*Import) // hears what was imported; may be nil
	// RefusePartial makes an import fail with ErrPartialImport if the files show that transactions may be missing.
	RefusePartial bool
}

// Import is what was imported from a ZooKeeper.
type Import struct {
	*zookeeper.State
	Zxid   messages.Zxid // with which this server goes on; see beginning
	Digest uint64        // of the tree: members with the same tree have the same one
	Took   time.Duration // to read it
	// Changed names a file that a running ZooKeeper has written to meanwhile, so that there is more by now; "": none.
	Changed string
}

// beginning is where a server goes on behind a ZooKeeper's history, and which epochs it has promised and taken over.
//
// Clients may have seen the first zxid of an epoch, which is no transaction, and only a server that is as far lets them in. Whoever has
// taken over an epoch has all that was before it, so its history reaches that zxid. A server that runs alone has nobody to agree with: it
// begins an epoch that no member of the old ensemble has seen.
//
// What a ZooKeeper that ran alone has left is of epoch 0. So a member that brings it wins against members without data, and loses against
// every ensemble that has had a leader: nobody's data give way to those of a server that was added with a used folder.
//
// Whoever follows a running ZooKeeper tells it the last transaction that there really is.
func beginning(st *zookeeper.State, o ImportOptions) (last messages.Zxid, accepted, current uint32) {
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

// importZooKeeper imports a ZooKeeper's database if there is one to be imported; nil: there is none.
func (s *Store) importZooKeeper(clock func() int64, progress func(Progress)) (*tree.Tree, error) {
	snapshots, segments, err := s.dir.list()
	if err != nil {
		return nil, err
	}
	due, err := s.dir.findImport(snapshots, segments)
	if err != nil {
		return nil, err
	}
	if !due {
		return nil, s.refuseEpochsAlone()
	}
	p, err := s.readImport(clock, progress)
	if err != nil {
		return nil, err
	}
	if p.Changed != "" {
		return nil, fmt.Errorf("%s: %w that is in use: the file changed while it was read; stop that ZooKeeper first", p.Changed, ErrForeignData)
	}
	if err := p.Partial(); err != nil && s.o.Import.RefusePartial {
		return nil, err
	}
	return p.Tree, s.keepImport(p)
}

// JustImported tells whether this process has imported the history that ends at last, and nothing has followed.
func (s *Store) JustImported(last messages.Zxid) bool {
	return last != 0 && s.imported.Load() == uint64(last)
}

// readImport reads ZooKeeper's database, and changes nothing.
func (s *Store) readImport(clock func() int64, progress func(Progress)) (*Import, error) {
	start := clock()
	before, err := s.dir.zookeeper.files(s.o.FS)
	if err != nil {
		return nil, err
	}
	st, err := zookeeper.Read(s.o.FS, zookeeper.ReadOptions{
		DataDir: s.dir.zookeeper.dataDir, LogDir: s.dir.zookeeper.logDir,
		Extended353: s.o.Import.Emulate353TTL, TrustEmpty: s.o.TrustEmpty, IgnoreDigests: s.o.Import.IgnoreDigests,
		Progress: func(p zookeeper.Progress) {
			p.Phase = "ZooKeeper's " + p.Phase
			progress(Progress(p))
		},
	})
	if err != nil {
		return nil, fmt.Errorf("import ZooKeeper's data: %w", err)
	}
	after, err := s.dir.zookeeper.files(s.o.FS)
	if err != nil {
		return nil, err
	}
	p := &Import{State: st, Changed: before.changed(after)}
	if p.Changed != "" { // the end of a file that is being written shows nothing
		st.Missing = slices.DeleteFunc(st.Missing, func(text string) bool { return strings.HasPrefix(text, p.Changed) })
	}
	p.Zxid, p.Accepted, p.Current = beginning(st, s.o.Import)
	config := st.Tree.ConfigNode()
	if !s.o.Import.Member {
		config = tree.New().ConfigNode() // it has left the ensemble that is named there, and clients would go to its members
	}
	st.Tree.Continue(p.Zxid, config)
	p.Digest = st.Tree.Digest()
	p.Took = time.Duration(clock()-start) * time.Microsecond
	return p, nil
}

// keepImport makes what was read this server's state, durably. Its log is empty.
func (s *Store) keepImport(p *Import) error {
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
	s.imported.Store(uint64(p.Zxid))
	if s.o.Import.Done != nil {
		s.o.Import.Done(p)
	}
	return nil
}

// PreviewImport reads what the first start with these options would import. It takes no lock and changes nothing, so
// ZooKeeper may run. Errors are those of CheckImport, and what is wrong with ZooKeeper's files.
func PreviewImport(o StoreOptions, clock func() int64, progress func(Progress)) (*Import, error) {
	s, err := importable(o)
	if err != nil {
		return nil, err
	}
	return s.readImport(clock, progress)
}

// CheckImport tells why the first start with these options would import nothing: there is no ZooKeeper's database, or a server of ours has
// used the folder (ErrHasData).
func CheckImport(o StoreOptions) error {
	_, err := importable(o)
	return err
}

// importable gives a store that is only good to read what is to be imported.
func importable(o StoreOptions) (*Store, error) {
	if o.LogDir == "" {
		o.LogDir = o.DataDir
	}
	o.Notice = func(string) {} // the result has them
	own := path.Join(o.DataDir, ownFolder)
	d := &DataDir{
		SnapshotDir: path.Join(own, "snapshots"), LogDir: path.Join(o.LogDir, ownFolder, logFolder), EpochDir: own, fs: o.FS,
		zookeeper: zookeeperPlace{o.DataDir, o.LogDir},
	}
	missing := func(err error) bool { return errors.Is(err, fs.ErrNotExist) }
	var err error
	if _, d.state, err = readFormatFile(o.FS, path.Join(own, formatName)); err != nil && !missing(err) {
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
		return nil, fmt.Errorf("%w of Troupe in %s: a start goes on with them", ErrHasData, own)
	case !due:
		return nil, fmt.Errorf("%w in %s", zookeeper.ErrNone, path.Join(o.DataDir, zookeeperFolder))
	}
	return &Store{o: o, dir: d}, nil
}
