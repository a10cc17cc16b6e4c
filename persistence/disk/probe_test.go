package disk

import (
	"path"
	"runtime"
	"testing"
)

func TestProbe(t *testing.T) {
	changes := map[string]func(fsys FS, name string) error{
		"deleted":  func(fsys FS, name string) error { return fsys.Remove(name) },
		"moved":    func(fsys FS, name string) error { return fsys.Rename(name, name+".old") },
		"replaced": func(fsys FS, name string) error { return WriteFileAtomic(fsys, name, []byte("new")) },
	}
	for kind, fsys := range map[string]FS{"os": OSFS{}, "memory": NewFaultFS(NewMemFS())} {
		for how, change := range changes {
			t.Run(kind+"/"+how, func(t *testing.T) {
				name := path.Join(t.TempDir(), "file")
				if err := MkdirDurable(fsys, path.Dir(name)); err != nil {
					t.Fatal(err)
				}
				if err := WriteFileAtomic(fsys, name, []byte("old")); err != nil {
					t.Fatal(err)
				}
				probe := NewProbe(fsys, name)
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
