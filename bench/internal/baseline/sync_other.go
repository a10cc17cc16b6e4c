//go:build unix && !linux

package baseline

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData makes the file durable with fsync, because fdatasync is not available on every platform.
func syncData(f *os.File) error { return f.Sync() }

// syncQuietly makes the data of a file durable.
func syncQuietly(fd int) error { return unix.Fsync(fd) }
