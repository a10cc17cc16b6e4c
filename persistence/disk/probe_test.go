package disk_test

import (
	"os"
	"path"
	"runtime"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

func TestProbe(t *testing.T) {
	changes := map[string]func(fsys disk.FS, name string) error{
		"deleted":  func(fsys disk.FS, name string) error { return fsys.Remove(name) },
		"moved":    func(fsys disk.FS, name string) error { return fsys.Rename(name, name+".old") },
		"replaced": func(fsys disk.FS, name string) error { return disk.WriteFileAtomic(fsys, name, []byte("new")) },
	}
	for kind, fsys := range map[string]disk.FS{"os": disk.OSFS{}, "memory": disktest.NewFaultFS(disk.NewMemFS())} {
		for how, change := range changes {
			t.Run(kind+"/"+how, func(t *testing.T) {
				name := path.Join(t.TempDir(), "file")
				if err := disk.MkdirDurable(fsys, path.Dir(name)); err != nil {
					t.Fatal(err)
				}
				if err := disk.WriteFileAtomic(fsys, name, []byte("old")); err != nil {
					t.Fatal(err)
				}
				probe := disk.NewProbe(fsys, name)
				if size, present := probe(); size != 3 || !present {
					t.Errorf("before the change: %d bytes, present %v", size, present)
				}
				if n := testing.AllocsPerRun(10, func() { probe() }); n > 0 && runtime.GOOS == "linux" {
					t.Errorf("a probe allocates %v times", n)
				}
				if err := change(fsys, name); err != nil {
					t.Fatal(err)
				}
				if _, present := probe(); present {
					t.Error("the change was not noticed")
				}
			})
		}
	}
}

func TestProbeOfADirectoryNoticesADeletedEntry(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("directories have no stamp on Windows")
	}
	for kind, fsys := range map[string]disk.FS{"os": disk.OSFS{}, "memory": disk.NewMemFS()} {
		dir := t.TempDir()
		name := path.Join(dir, "file")
		if err := disk.MkdirDurable(fsys, dir); err != nil {
			t.Fatal(err)
		}
		if err := disk.WriteFileAtomic(fsys, name, nil); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(dir, time.Time{}, time.Unix(1, 0)); err != nil { // the kernel's clock may not advance during the test
			t.Fatal(err)
		}
		probe := disk.NewProbe(fsys, dir)
		before, _ := probe()
		unchanged, _ := probe()
		if err := fsys.Remove(name); err != nil {
			t.Fatal(err)
		}
		if after, present := probe(); !present || unchanged != before || after == before {
			t.Errorf("%s: the stamps are %d, %d and, after the deletion, %d; present %v", kind, before, unchanged, after, present)
		}
	}
}
