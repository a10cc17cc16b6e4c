package disk

import (
	"cmp"
	"errors"
	"io"
	"os"
	"unsafe"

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
	if off == 0 {
		overwriteInPlace(int(f.Fd()))
	}
	return unix.Fallocate(int(f.Fd()), 0, off, length)
}

// overwriteInPlace turns off copy-on-write for an empty file on btrfs, like chattr +C. Otherwise, only the first write to a reserved
// block would succeed on a full disk. Errors are ignored, because the file is usable either way.
func overwriteInPlace(fd int) {
	const compress, noCompress, noCopyOnWrite = 0x4, 0x400, 0x800000 // FS_COMPR_FL, FS_NOCOMP_FL and FS_NOCOW_FL
	var s unix.Statfs_t
	if unix.Fstatfs(fd, &s) != nil || uint32(s.Type) != unix.BTRFS_SUPER_MAGIC {
		return
	}
	flags, err := unix.IoctlGetUint32(fd, unix.FS_IOC_GETFLAGS)
	if err != nil {
		return
	}
	// The flag is rejected while the file has a compression flag, which it may have inherited from its directory.
	flags &^= compress | noCompress
	_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags))
	_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags|noCopyOnWrite))
}

// freeBytes converts the free blocks, which Linux counts in Frsize. Bsize is only the preferred size of a transfer, and is 256 times as
// large on Docker Desktop's mounts.
func freeBytes(s *unix.Statfs_t) int64 { return int64(s.Bavail * uint64(cmp.Or(s.Frsize, s.Bsize))) }

// soleUser tells whether no other descriptor for a file is open, in any process: only then the system grants a write lease.
func soleUser(f *os.File) bool {
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		return false
	}
	_, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
	return err == nil
}

// direct returns a file that reads with O_DIRECT, if the file system supports that. Dropping a range from the page cache is not enough,
// because the kernel keeps every folio that the range covers only in part.
func (f *osFile) direct() File {
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETFL, unix.O_DIRECT); err != nil {
		return f
	}
	return &directFile{osFile: f}
}

const (
	directAlign = 4 << 10
	directBytes = 128 << 10 // the longest read, for which an append to the file may have to wait
)

type directFile struct {
	*osFile
	pos int64
}

// Read implements File.
func (f *directFile) Read(b []byte) (int, error) {
	n, err := f.ReadAt(b, f.pos)
	f.pos += int64(n)
	return n, err
}

// ReadAt implements File.
func (f *directFile) ReadAt(b []byte, off int64) (n int, err error) {
	size := min((len(b)/directAlign+2)*directAlign, directBytes)
	buf := make([]byte, size+directAlign)
	buf = buf[-uintptr(unsafe.Pointer(&buf[0]))%directAlign:][:size]
	for n < len(b) {
		at := off + int64(n)
		skip := at % directAlign
		got, err := unix.Pread(int(f.Fd()), buf, at-skip)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case errors.Is(err, unix.EINVAL): // the file system needs a larger alignment
			_, _ = unix.FcntlInt(f.Fd(), unix.F_SETFL, 0)
			return f.osFile.ReadAt(b, off)
		case err != nil:
			return n, pathError("read", f.Name(), err)
		case int64(got) <= skip:
			return n, io.EOF
		}
		n += copy(b[n:], buf[skip:got])
	}
	return n, nil
}
