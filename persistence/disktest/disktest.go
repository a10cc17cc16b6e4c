package disktest

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// DatabaseID is the database id that tests use for their files.
const DatabaseID = 0x1122334455667788

// ErrIO simulates an I/O error from a failing disk.
var ErrIO = errors.New("input/output error")

// T is the subset of testing.TB that this package needs. Tests, benchmarks, fuzz targets and property tests all implement it.
type T interface {
	Helper()
	Fatal(args ...any)
}

// Must fails the test immediately if err is not nil.
func Must(t T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// New returns an in-memory file system that contains one durable directory.
func New(t T, dir string) *disk.MemFS {
	t.Helper()
	m := disk.NewMemFS()
	Must(t, disk.MkdirDurable(m, dir))
	return m
}

// LeaveFree sets the capacity of m so that the given number of bytes is free.
func LeaveFree(t T, m *disk.MemFS, bytes int64) {
	t.Helper()
	const plenty = 1 << 50
	m.Capacity = plenty
	free, err := m.Free("/")
	Must(t, err)
	m.Capacity = plenty - free + bytes
}

// Flip inverts the given bits in one byte of a file and syncs the file.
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

// Files returns a line "PATH SIZE" for every file of a MemFS, in ascending order.
func Files(m *disk.MemFS) string {
	lines := append(filesBelow(m, "/"), filesBelow(m, ".")...)
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func filesBelow(m *disk.MemFS, dir string) (lines []string) {
	names, _ := m.ReadDir(dir) // a directory that was removed concurrently has no files
	for _, name := range names {
		file := path.Join(dir, name)
		if info, err := m.Stat(file); err == nil && info.IsDir {
			lines = append(lines, filesBelow(m, file)...)
		} else if err == nil {
			lines = append(lines, fmt.Sprintf("%s %d\n", file, info.Size))
		}
	}
	return lines
}
