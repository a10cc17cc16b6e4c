package persistence

import (
	"errors"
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
