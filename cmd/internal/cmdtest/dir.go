package cmdtest

import (
	"os"
	"testing"
)

// MemoryDir is like t.TempDir, but uses /dev/shm if it is available. It is for commands that sync many small files, which is slow on a
// disk. In a container, that file system is small and its files cannot be executed.
func MemoryDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "troupe-test")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return dir
}
