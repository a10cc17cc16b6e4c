//go:build unix

package feature

import (
	"os"

	"golang.org/x/sys/unix"
)

// OpenFiles returns the number of open file descriptors and their limit. A value is -1 if the system does not report it.
func OpenFiles() (open, limit int64) {
	limit = -1
	var l unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &l); err == nil {
		limit = int64(l.Cur)
	}
	return countDescriptors(), limit
}

func countDescriptors() int64 {
	// Since Linux 6.2, the size of this directory is the count. Listing it takes microseconds for each client connection.
	if info, err := os.Stat("/proc/self/fd"); err == nil && info.Size() > 0 {
		return info.Size()
	}
	d, err := os.Open("/dev/fd")
	if err != nil {
		return -1
	}
	defer d.Close()
	names, err := d.Readdirnames(-1)
	if err != nil {
		return -1
	}
	return int64(len(names)) - 1 // the directory itself is open
}
