package disk

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// identifier returns a function that looks up a name without allocating. It uses statx and requests no timestamps of a file. Since
// Linux 6.13, reading them makes the next write update the inode, which would add a journal entry to every log batch.
func identifier(name string) func() (id fileID, size int64, err error) {
	byStat := func() (fileID, int64, error) { return identifyByStat(name) }
	text, err := unix.BytePtrFromString(name)
	if err != nil {
		return byStat
	}
	s, workingDir, mask := new(unix.Statx_t), unix.AT_FDCWD, uintptr(unix.STATX_TYPE|unix.STATX_INO|unix.STATX_SIZE)
	byStatx := func() (fileID, int64, error) {
		_, _, errno := unix.Syscall6(unix.SYS_STATX, uintptr(workingDir), uintptr(unsafe.Pointer(text)), unix.AT_STATX_DONT_SYNC,
			mask, uintptr(unsafe.Pointer(s)), 0)
		if errno != 0 {
			return fileID{}, 0, errno
		}
		size := int64(s.Size)
		if mask&unix.STATX_MTIME != 0 {
			size = directoryStamp(s.Mtime.Sec*1e9 + int64(s.Mtime.Nsec))
		}
		return fileID{device: unix.Mkdev(s.Dev_major, s.Dev_minor), inode: s.Ino}, size, nil
	}
	if _, _, err := byStatx(); err != nil { // old kernels and some seccomp profiles do not support statx
		return byStat
	}
	if s.Mode&unix.S_IFMT == unix.S_IFDIR {
		mask |= unix.STATX_MTIME
	}
	return byStatx
}
