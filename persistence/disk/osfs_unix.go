//go:build unix

package disk

import (
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

const canSyncDir = true

// Lock implements FS with flock, which the kernel releases when the process ends
// for any reason. The name may be that of a directory.
func (OSFS) Lock(name string) (io.Closer, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, fileMode)
	if errors.Is(err, unix.EISDIR) {
		f, err = os.Open(name)
	}
	if err != nil {
		return nil, diskFull(err)
	}
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		return fileLock{f}, nil
	}
	_ = f.Close()
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, fmt.Errorf("%s: %w", name, ErrLocked)
	}
	return nil, fmt.Errorf("lock %s: %w", name, err)
}

// fileLock is a file that is locked with flock.
type fileLock struct{ *os.File }

// Close unlocks the file explicitly. Closing is not enough while the program starts a process, which has a copy of the descriptor until
// it calls exec.
func (l fileLock) Close() error {
	_ = unix.Flock(int(l.Fd()), unix.LOCK_UN) // if this fails, the lock ends with the last descriptor
	return l.File.Close()
}

// Free implements FS.
func (OSFS) Free(dir string) (int64, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, fmt.Errorf("get free space of %s: %w", dir, err)
	}
	return freeBytes(&s), nil
}

func identifyByStat(name string) (id fileID, size int64, err error) {
	var s unix.Stat_t
	err = unix.Stat(name, &s)
	size = s.Size
	if s.Mode&unix.S_IFMT == unix.S_IFDIR {
		size = directoryStamp(s.Mtim.Nano())
	}
	return fileID{device: uint64(s.Dev), inode: s.Ino}, size, err //nolint:unconvert // the type of Dev depends on the platform
}
