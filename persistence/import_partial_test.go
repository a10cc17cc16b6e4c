package persistence

import (
	"cmp"
	"errors"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// startOnZooKeeper starts and stops a standalone server, which logs one transaction if write is set.
func startOnZooKeeper(t *testing.T, fsys disk.FS, logDir string, refusePartial, write bool) error {
	t.Helper()
	s, err := OpenStore(StoreOptions{
		FS: fsys, DataDir: "data", LogDir: logDir, NewDatabaseID: 7, SegmentBytes: 64 << 10, Import: ImportOptions{RefusePartial: refusePartial},
	})
	if err != nil {
		return err
	}
	defer func() { disktest.Must(t, s.Close()) }()
	r, err := s.Recover(noTime, nil)
	if err != nil {
		return err
	}
	if write {
		disktest.Must(t, r.ApplyHistory(history(9, 1, 1)))
	}
	return r.Log.Close()
}

func TestPartialImport(t *testing.T) {
	for name, left := range map[string]*tree.Tree{"first snapshot": tree.New(), "later snapshot": backupTree(t, 0, 7)} {
		t.Run(name, func(t *testing.T) {
			fsys := disk.NewMemFS()
			writeZooKeeperData(t, fsys, left, 0)
			for range 2 {
				if err := startOnZooKeeper(t, fsys, "", true, false); !errors.Is(err, ErrPartialImport) {
					t.Fatalf("a snapshot without a log: %v", err)
				}
			}
			disktest.Must(t, startOnZooKeeper(t, fsys, "", false, false))
			if err := startOnZooKeeper(t, fsys, "", true, true); err != nil {
				t.Fatalf("after the partial import was allowed: %v", err)
			}
			disktest.Must(t, disk.MkdirDurable(fsys, "datalog/version-2"))
			disktest.Must(t, disk.WriteFileAtomic(fsys, "datalog/version-2/log.1", nil))
			if err := startOnZooKeeper(t, fsys, "datalog", false, false); !errors.Is(err, ErrForeignData) {
				t.Errorf("dataLogDir was set after a write: %v", err)
			}
		})
	}
}

func TestEpochWithoutDataIsRefused(t *testing.T) {
	fsys := disk.NewMemFS()
	disktest.Must(t, disk.MkdirDurable(fsys, "data/version-2"))
	disktest.Must(t, disk.WriteFileAtomic(fsys, "data/version-2/currentEpoch", []byte("3")))
	if err := startOnZooKeeper(t, fsys, "", true, false); !errors.Is(err, ErrPartialImport) {
		t.Error(err)
	}
}

func putFiles(t *testing.T, fsys disk.FS, files map[string]string) {
	t.Helper()
	for name, content := range files {
		disktest.Must(t, errors.Join(disk.MkdirDurable(fsys, path.Dir(name)), disk.WriteFileAtomic(fsys, name, []byte(content))))
	}
}

// emptyZooKeeperLog is the header of a ZooKeeper log.
const emptyZooKeeperLog = "ZKLG\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00"

func TestDataInANearbyDirectory(t *testing.T) {
	for file, refused := range map[string]bool{
		"datalog/version-2/log.1": true, "data/data/version-2/log.1": true, "bitnami/zookeeper/data/version-2/log.1": true, "data/log.1": true,
		"log/version-2/log.1": true, "other/version-2/log.1": false, "data/log.1.txt": false,
	} {
		fsys := disk.NewMemFS()
		putFiles(t, fsys, map[string]string{file: emptyZooKeeperLog, "data/log.2": "a rotated text log"})
		o := StoreOptions{FS: fsys, DataDir: "data", Import: ImportOptions{RefusePartial: true}}
		_, err := PrepareImport(o, noTime, func(Progress) {})
		if refused != errors.Is(err, ErrPartialImport) || refused && !strings.Contains(err.Error(), path.Dir(file)+" contains") {
			t.Errorf("%s: %v", file, err)
		}
		o.Import.Follows = true
		if _, err := PrepareImport(o, noTime, func(Progress) {}); err != nil {
			t.Errorf("%s, following ZooKeeper: %v", file, err)
		}
	}
}

func TestNewerLogInANearbyDirectory(t *testing.T) {
	fsys := disk.NewMemFS()
	writeZooKeeperData(t, fsys, tree.New(), 0)
	putFiles(t, fsys, map[string]string{"data/version-2/log.1": emptyZooKeeperLog, "datalog/version-2/log.9": emptyZooKeeperLog})
	if err := startOnZooKeeper(t, fsys, "", true, false); !errors.Is(err, ErrPartialImport) || !strings.Contains(err.Error(), "log.9") {
		t.Errorf("the import: %v", err)
	}
	disktest.Must(t, startOnZooKeeper(t, fsys, "", false, true))
	s, err := OpenStore(StoreOptions{FS: fsys, DataDir: "data", NewDatabaseID: 7})
	disktest.Must(t, err)
	if got := strings.Join(s.dir.Notices, "\n"); !strings.Contains(got, "may be incomplete: datalog/version-2") {
		t.Errorf("a later start reports %q", got)
	}
}

// Whatever becomes of dataLogDir after a write, the server either has the write or does not start.
func TestNoSecondImportAfterAWrite(t *testing.T) {
	for _, first := range []string{"", "a"} {
		for _, second := range []string{"", "a", "b"} {
			fsys := disk.NewMemFS()
			writeZooKeeperData(t, fsys, backupTree(t, 0, 7), 0)
			disktest.Must(t, startOnZooKeeper(t, fsys, first, false, true))
			putFiles(t, fsys, map[string]string{path.Join(cmp.Or(second, "data"), "version-2/log.8"): emptyZooKeeperLog})
			_, err := PrepareImport(StoreOptions{FS: fsys, DataDir: "data", LogDir: second}, noTime, func(Progress) {})
			if !errors.Is(err, ErrForeignData) {
				t.Errorf("dataLogDir changed from %q to %q: %v", first, second, err)
			}
		}
	}
}

func TestNoImportAfterAWriteInTheParentDirectory(t *testing.T) {
	fsys := disk.NewMemFS()
	disktest.Must(t, startOnZooKeeper(t, fsys, "", false, false))
	runStandalone(t, fsys, nil)
	putFiles(t, fsys, map[string]string{"data/data/version-2/log.1": emptyZooKeeperLog})
	_, err := PrepareImport(StoreOptions{FS: fsys, DataDir: "data/data"}, noTime, func(Progress) {})
	if !errors.Is(err, ErrForeignData) || !strings.Contains(err.Error(), "dataDir=data ") {
		t.Error(err)
	}
}

// A member that has had a leader imports nothing, even with an empty log, because other members may have acknowledged writes.
func TestNoImportAfterALeader(t *testing.T) {
	for _, importedBefore := range []bool{false, true} {
		fsys := disk.NewMemFS()
		if importedBefore {
			writeZooKeeperData(t, fsys, zookeeperTree(t, 5), 2)
		}
		s, r := mustOpenMember(t, fsys)
		disktest.Must(t, errors.Join(s.SetEpoch(AcceptedEpochFile, 3), s.SetEpoch(CurrentEpochFile, 3), r.Log.Close(), s.Close()))
		writeZooKeeperData(t, fsys, zookeeperTree(t, 9), 8)
		putFiles(t, fsys, map[string]string{"data/version-2/log.200000006": emptyZooKeeperLog})
		if _, _, err := openMember(fsys); !errors.Is(err, ErrForeignData) {
			t.Errorf("imported before: %v: %v", importedBefore, err)
		}
	}
}

// A power failure during a second import never leaves the server with the data of the first.
func TestSecondImportSurvivesPowerCuts(t *testing.T) {
	earlier, later := zookeeperTree(t, 5), zookeeperTree(t, 9)
	for cut, done := 0, false; !done; cut++ {
		fsys := disk.NewMemFS()
		writeZooKeeperData(t, fsys, earlier, 2)
		s, r := mustOpenMember(t, fsys)
		disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
		writeZooKeeperData(t, fsys, later, 3)
		putFiles(t, fsys, map[string]string{"data/version-2/log.200000006": emptyZooKeeperLog})
		fault := disktest.NewFaultFS(fsys)
		fault.CutPower(cut)
		_, _, err := openMember(fault)
		done = err == nil
		if _, r := mustOpenMember(t, fsys.CrashClone(nil)); r.Tree.Digest() != later.Digest() {
			t.Fatalf("cut %d: the tree is at %v", cut, r.Tree.LastZxid())
		}
	}
}
