package persistence

import (
	"path"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
)

func TestAgesOfOperations(t *testing.T) {
	var ops Operations
	expect := func(foreground, background time.Duration) {
		t.Helper()
		if f, b := ops.Ages(time.Second); f != foreground || b != background {
			t.Fatalf("ages are %v and %v, want %v and %v", f, b, foreground, background)
		}
	}
	first := ops.Begin(false)
	expect(0, 0)
	second, snapshot := ops.Begin(false), ops.Begin(true)
	expect(time.Second, 0)
	expect(2*time.Second, time.Second)
	ops.End(first)
	expect(2*time.Second, 2*time.Second)
	ops.End(second)
	ops.End(snapshot)
	expect(0, 0)
}

// syncHookFS calls a function during each fsync of a file that it has created.
type syncHookFS struct {
	disk.FS
	during func()
}

type syncHookFile struct {
	disk.File
	fs *syncHookFS
}

func (h *syncHookFS) Create(name string) (disk.File, error) {
	file, err := h.FS.Create(name)
	return syncHookFile{file, h}, err
}

func (f syncHookFile) Sync() error {
	f.fs.during()
	return f.File.Sync()
}

func TestOnlySnapshotsAreWrittenInTheBackground(t *testing.T) {
	fsys := &syncHookFS{FS: disk.NewMemFS(), during: func() {}}
	s, err := OpenStore(StoreOptions{FS: fsys, DataDir: "data", LogDir: "log", NewDatabaseID: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var foreground, background time.Duration
	fsys.during = func() {
		s.Operations().Ages(time.Second)
		foreground, background = s.Operations().Ages(time.Second)
	}
	for _, dir := range []string{s.dir.LogDir, s.dir.EpochDir, s.dir.SnapshotDir} {
		if err := disk.WriteFileAtomic(s.o.FS, path.Join(dir, "file"), nil); err != nil {
			t.Fatal(err)
		}
		if snapshot := dir == s.dir.SnapshotDir; (background > 0) != snapshot || (foreground > 0) == snapshot {
			t.Errorf("during an fsync in %s the ages are %v and %v", dir, foreground, background)
		}
		if f, b := s.Operations().Ages(time.Second); f+b != 0 {
			t.Errorf("after a write to %s the ages are %v and %v", dir, f, b)
		}
	}
}
