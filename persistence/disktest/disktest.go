package disktest

import (
	"errors"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// DatabaseID is the id of the database that files of tests belong to.
const DatabaseID = 0x1122334455667788

// ErrIO is what a broken disk says.
var ErrIO = errors.New("input/output error")

// T is what the kit needs of a test, a benchmark, a fuzz target or a property.
type T interface {
	Helper()
	Fatal(args ...any)
}

// Must ends the test if there is an error.
func Must(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// New returns a disk with one durable folder.
func New(t T, dir string) *disk.MemFS {
	t.Helper()
	m := disk.NewMemFS()
	Must(t, disk.MkdirDurable(m, dir))
	return m
}

// LeaveFree gives a disk the capacity with which so many bytes are free.
func LeaveFree(t T, m *disk.MemFS, bytes int64) {
	t.Helper()
	const plenty = 1 << 50
	m.Capacity = plenty
	free, err := m.Free("/")
	Must(t, err)
	m.Capacity = plenty - free + bytes
}

// Flip inverts bits of one byte of a file, durably.
func Flip(t T, fsys disk.FS, name string, off int64, bits byte) {
	t.Helper()
	f, err := fsys.OpenRW(name)
	Must(t, err)
	defer f.Close()
	var b [1]byte
	_, err = f.ReadAt(b[:], off)
	Must(t, err)
	b[0] ^= bits
	_, err = f.WriteAt(b[:], off)
	Must(t, err)
	Must(t, f.Sync())
}

// RemoveAll removes a file, or a directory with its contents.
func RemoveAll(t T, fsys disk.FS, name string) {
	t.Helper()
	if children, err := fsys.ReadDir(name); err == nil {
		for _, child := range children {
			RemoveAll(t, fsys, name+"/"+child)
		}
	}
	Must(t, fsys.Remove(name))
}
