package baseline

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncQuietly makes a file's data durable, like syncData, but does not notify the Go scheduler that the thread is blocked.
func syncQuietly(fd int) error {
	if _, _, errno := unix.RawSyscall(unix.SYS_FDATASYNC, uintptr(fd), 0, 0); errno != 0 {
		return errno
	}
	return nil
}

// syncData makes a file's data durable with fdatasync, which skips unneeded metadata.
func syncData(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }
