package persistence

import (
	"bytes"
	"errors"
	"path"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// zookeeperTree returns the tree of a ZooKeeper after n transactions in epoch 2. It has a session, its ephemeral node and other nodes.
func zookeeperTree(t *testing.T, n int) *tree.Tree {
	t.Helper()
	fsys := disk.NewMemFS()
	writeZooKeeperData(t, fsys, backupTree(t, 2, n-2), 2)
	st, err := zookeeper.Read(fsys, zookeeper.ReadOptions{DataDir: "data"})
	disktest.Must(t, err)
	return st.Tree
}

// writeZooKeeperData writes a tree to a data directory as a ZooKeeper ensemble member would, or as a standalone ZooKeeper if epoch is
// 0.
func writeZooKeeperData(t *testing.T, fsys disk.FS, left *tree.Tree, epoch int) {
	t.Helper()
	var b bytes.Buffer
	disktest.Must(t, zookeeper.WriteSnapshot(&b, left, zookeeper.WriteOptions{}))
	write := func(name string, content []byte) {
		disktest.Must(t, disk.WriteFileAtomic(fsys, path.Join("data", zookeeperSubdir, name), content))
	}
	disktest.Must(t, disk.MkdirDurable(fsys, path.Join("data", zookeeperSubdir)))
	write(zookeeper.SnapshotName(left.LastZxid()), b.Bytes())
	if epoch > 0 {
		write(AcceptedEpochFile, []byte(strconv.Itoa(epoch)))
		write(CurrentEpochFile, []byte(strconv.Itoa(epoch)))
	}
}

func openMember(fsys disk.FS) (*Store, *Recovered, error) {
	s, err := OpenStore(StoreOptions{
		FS: fsys, DataDir: "data", NewDatabaseID: 7, SegmentBytes: 64 << 10, Import: ImportOptions{Member: true},
	})
	if err != nil {
		return nil, nil, err
	}
	r, err := s.Recover(noTime, nil)
	return s, r, err
}

func mustOpenMember(t *testing.T, fsys disk.FS) (*Store, *Recovered) {
	t.Helper()
	s, r, err := openMember(fsys)
	if err != nil {
		t.Fatal(err)
	}
	return s, r
}

// After a power failure at any point of an import, the next start has all of ZooKeeper's data and its epochs.
func TestImportSurvivesPowerCuts(t *testing.T) {
	left := zookeeperTree(t, 9)
	for cut := 0; ; cut++ {
		fsys := disk.NewMemFS()
		writeZooKeeperData(t, fsys, left, 3)
		fault := disktest.NewFaultFS(fsys)
		fault.CutPower(cut)
		_, _, err := openMember(fault)
		if err != nil && !errors.Is(err, disktest.ErrPowerCut) {
			t.Fatalf("cut %d: %v", cut, err)
		}
		crashed := fsys.CrashClone(nil)
		s, r := mustOpenMember(t, crashed)
		if d := r.Tree.Digest(); d != left.Digest() || r.Tree.LastZxid() != messages.MakeZxid(3, 0) {
			t.Fatalf("cut %d: the tree is at %v with the digest %x, ZooKeeper's has %x", cut, r.Tree.LastZxid(), d, left.Digest())
		}
		accepted, current, epochErr := s.Epochs(r.Tree.LastZxid())
		if accepted != 3 || current != 3 || epochErr != nil || !s.MayVote() {
			t.Fatalf("cut %d: epochs %d and %d, %v; may vote: %v", cut, accepted, current, epochErr, s.MayVote())
		}
		disktest.Must(t, errors.Join(r.ApplyHistory(history(4, 1, 1)), r.Log.Close(), s.Close()))
		if _, again := mustOpenMember(t, crashed); again.Tree.Digest() != r.Tree.Digest() {
			t.Fatalf("cut %d: what was logged behind the import is lost", cut)
		}
		if err == nil {
			return
		}
	}
}

func TestImportStart(t *testing.T) {
	z := messages.MakeZxid
	busy := zookeeper.State{Last: z(4, 70), Member: true, Accepted: 4, Current: 4}
	idle := zookeeper.State{Last: z(4, 70), Member: true, Accepted: 6, Current: 5}
	for name, c := range map[string]struct {
		o                 ImportOptions
		st                zookeeper.State
		last              messages.Zxid
		accepted, current uint32
	}{
		"alone":                   {ImportOptions{}, zookeeper.State{Last: 70}, 70, 0, 0},
		"alone, once a member":    {ImportOptions{}, idle, z(7, 0), 0, 0},
		"member, once alone":      {ImportOptions{Member: true}, zookeeper.State{Last: 70}, 70, 0, 0},
		"member":                  {ImportOptions{Member: true}, busy, z(4, 70), 4, 4},
		"member in an idle epoch": {ImportOptions{Member: true}, idle, z(5, 0), 6, 5},
		"observer of a ZooKeeper": {ImportOptions{Member: true, Follows: true}, idle, z(4, 70), 6, 5},
	} {
		last, accepted, current := importStart(&c.st, c.o)
		if last != c.last || accepted != c.accepted || current != c.current {
			t.Errorf("%s: %v, epochs %d and %d", name, last, accepted, current)
		}
	}
}

// A member's imported data ends in transactions that were never committed, so it gets a snapshot from the leader instead. After a power
// failure at any point, the next start finds either the old state or the new one.
func TestImportedEndIsGivenUp(t *testing.T) {
	leader, tail := zookeeperTree(t, 6), zookeeperTree(t, 9)
	giveUp := func(s *Store, r *Recovered) (*Recovered, error) {
		r, err := s.Truncate(r, leader.LastZxid(), noTime)
		if err != nil {
			return nil, err
		}
		if r.Tree.LastZxid() != 0 || s.MayVote() {
			t.Errorf("without the import the tree is at %v, may vote: %v", r.Tree.LastZxid(), s.MayVote())
		}
		if r, err = installFrom(s, r, leader.LastZxid(), snapshotChunk(t, leader)); err != nil {
			return nil, err
		}
		return r, s.Synced()
	}
	for cut := 0; ; cut++ {
		fsys := disk.NewMemFS()
		writeZooKeeperData(t, fsys, tail, 2)
		fault := disktest.NewFaultFS(fsys)
		s, r := mustOpenMember(t, fault)
		fault.CutPower(cut)
		_, err := giveUp(s, r)
		if err != nil && !errors.Is(err, disktest.ErrPowerCut) {
			t.Fatalf("cut %d: %v", cut, err)
		}
		s, r = mustOpenMember(t, fsys.CrashClone(nil))
		if d := r.Tree.Digest(); d != leader.Digest() && (d != tail.Digest() || err == nil) {
			t.Fatalf("cut %d: the tree is at %v, %d nodes", cut, r.Tree.LastZxid(), r.Tree.NodeCount())
		}
		if err == nil {
			if !s.MayVote() {
				t.Error("a member that has its leader's data has no vote")
			}
			return
		}
	}
}

// A leader whose history ends in an earlier epoch, or is empty, has different data. The imported data must be kept.
func TestImportIsKeptFromOtherHistories(t *testing.T) {
	for _, after := range []messages.Zxid{0, messages.MakeZxid(1, 5)} {
		fsys := disk.NewMemFS()
		writeZooKeeperData(t, fsys, zookeeperTree(t, 9), 2)
		s, r := mustOpenMember(t, fsys)
		if _, err := s.Truncate(r, after, noTime); err == nil {
			t.Errorf("the import was given up for a history that ends at %v", after)
		}
		disktest.Must(t, s.Close())
		if _, r = mustOpenMember(t, fsys); r.Tree.LastZxid() != messages.MakeZxid(2, 9) {
			t.Errorf("the tree is at %v", r.Tree.LastZxid())
		}
	}
}

// A member has the only copy of a standalone ZooKeeper's data, and the other members have elected a leader without it.
func TestLoneImportIsNotReplaced(t *testing.T) {
	fsys := disk.NewMemFS()
	writeZooKeeperData(t, fsys, backupTree(t, 0, 7), 0)
	s, r := mustOpenMember(t, fsys)
	last := r.Tree.LastZxid()
	if accepted, current, err := s.Epochs(last); accepted != 0 || current != 0 || last.Epoch() != 0 || err != nil {
		t.Fatalf("the data end at %v, epochs %d and %d, %v", last, accepted, current, err)
	}
	if _, err := s.Truncate(r, 0, noTime); err == nil {
		t.Error("the data were cut off")
	}
	disktest.Must(t, s.Close())
	s, r = mustOpenMember(t, fsys)
	if _, err := s.Install(r, messages.MakeZxid(1, 3)); !errors.Is(err, ErrLoneImport) || r.Tree.LastZxid() != last || !s.MayVote() {
		t.Errorf("others' data would replace them: %v", err)
	}
	disktest.Must(t, s.SetEpoch(CurrentEpochFile, 1)) // an ensemble has started with the imported data
	p, err := s.Install(r, messages.MakeZxid(1, 3))
	if err != nil {
		t.Fatalf("a copy of its own ensemble's data: %v", err)
	}
	p.Abort()
}

// A server was added to a running ensemble with a directory that contains ZooKeeper data from a later epoch.
func TestImportDoesNotVoteInExistingEnsemble(t *testing.T) {
	fsys := disk.NewMemFS()
	writeZooKeeperData(t, fsys, zookeeperTree(t, 5), 57)
	s, r := mustOpenMember(t, fsys)
	if err := s.FoundEnsemble(r.Tree.LastZxid()); err == nil || s.MayVote() {
		t.Errorf("it votes with its data: %v, %v", s.MayVote(), err)
	}
	disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
	if s, _ = mustOpenMember(t, fsys); s.MayVote() {
		t.Error("it votes after a restart")
	}
}

// The operator switched back to ZooKeeper after an import, and now starts this server again.
func TestZooKeeperRanAfterImport(t *testing.T) {
	for _, used := range []bool{false, true} {
		fsys := disk.NewMemFS()
		writeZooKeeperData(t, fsys, zookeeperTree(t, 5), 2)
		s, r := mustOpenMember(t, fsys)
		if used {
			disktest.Must(t, r.ApplyHistory(history(3, 1, 1)))
		}
		disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
		later := zookeeperTree(t, 9)
		writeZooKeeperData(t, fsys, later, 2)
		log := path.Join("data", zookeeperSubdir, "log.200000006")
		f, err := fsys.Create(log)
		disktest.Must(t, err)
		_, err = f.Write([]byte("ZKLG\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00"))
		disktest.Must(t, err)
		_, r, err = openMember(fsys)
		if used {
			if !errors.Is(err, ErrForeignData) || !strings.Contains(err.Error(), log) || !strings.Contains(err.Error(), "data/troupe") {
				t.Errorf("both have gone on: %v", err)
			}
			continue
		}
		if err != nil || r.Tree.Digest() != later.Digest() {
			t.Errorf("what ZooKeeper has done since was not imported: %v", err)
		}
	}
}

// Nothing is imported from files that are being written.
func TestImportFromDirectoryInUse(t *testing.T) {
	fsys := disk.NewMemFS()
	writeZooKeeperData(t, fsys, zookeeperTree(t, 5), 2)
	writes := func(name string) func(Progress) {
		return func(Progress) { _, _ = fsys.Create(path.Join("data", zookeeperSubdir, name)) }
	}
	o := StoreOptions{FS: fsys, DataDir: "data", NewDatabaseID: 7}
	p, err := PreviewImport(o, noTime, writes("epoch.tmp"))
	if err != nil || path.Base(p.Changed) != "epoch.tmp" {
		t.Errorf("a look while ZooKeeper runs: %+v, %v", p, err)
	}
	s, err := OpenStore(o)
	disktest.Must(t, err)
	_, err = s.Recover(noTime, writes("log.200000006"))
	if !errors.Is(err, ErrForeignData) || !strings.Contains(err.Error(), "log.200000006") {
		t.Errorf("%v", err)
	}
	if files, err := snapshot.List(fsys, s.Dir().SnapshotDir); err != nil || len(files) > 0 {
		t.Errorf("%d snapshots, %v", len(files), err)
	}
}
