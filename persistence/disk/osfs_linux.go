package disk

import (
	"os"

	"golang.org/x/sys/unix"
)

// datasync flushes the bytes and the size, but not the times, of a file: one
// journal commit less per batch than fsync.
func datasync(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }

// writeBack starts and awaits the writing of a part of a file, without the flush of the disk's cache that others would
// have to wait for.
func writeBack(f *os.File, off, length int64) error {
	const all = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	return unix.SyncFileRange(int(f.Fd()), off, length, all)
}

// allocate reserves blocks and grows the file; they read as zeros.
func allocate(f *os.File, off, length int64) error {
	return unix.Fallocate(int(f.Fd()), 0, off, length)
}

// soleUser tells whether no other descriptor for a file is open, in any process: only then the system grants a write lease.
func soleUser(f *os.File) bool {
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		return false
	}
	_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
	return err == nil
}

// evict implements evicter. A page that the range covers only in part stays cached, so an append never waits for a read. Readahead is
// turned off, because the next call would drop those pages unused.
func (f *osFile) evict(off, length int64) {
	if length > 0 {
		_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_RANDOM)
		_ = unix.Fadvise(int(f.Fd()), off, length, unix.FADV_DONTNEED)
	}
}
