//go:build unix

package disk

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// A child process has a copy of each descriptor until it calls exec. The copy must not keep a closed lock.
func TestLockIsReleasedDespiteACopyOfItsDescriptor(t *testing.T) {
	name := filepath.Join(t.TempDir(), "lock")
	lock, err := OSFS{}.Lock(name)
	if err != nil {
		t.Fatal(err)
	}
	copied, err := unix.Dup(int(lock.(interface{ Fd() uintptr }).Fd()))
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(copied)
	if err := lock.Close(); err != nil {
		t.Fatal(err)
	}
	if lock, err = (OSFS{}).Lock(name); err != nil {
		t.Fatal(err)
	}
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}
