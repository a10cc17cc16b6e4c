package persistence

import (
	"errors"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
)

func TestFirstStartOnKeeperDataIsRefused(t *testing.T) {
	fsys := disk.NewMemFS()
	if err := errors.Join(disk.MkdirDurable(fsys, "data/log"), disk.WriteFileAtomic(fsys, "data/log/changelog_1_9.bin", nil)); err != nil {
		t.Fatal(err)
	}
	o := StoreOptions{FS: fsys, DataDir: "data", Import: ImportOptions{RefusePartial: true}}
	if _, err := PrepareImport(o, func() int64 { return 0 }, func(Progress) {}); !errors.Is(err, keeperfiles.ErrFound) {
		t.Errorf("got %v, want an error about Keeper's data", err)
	}
}
