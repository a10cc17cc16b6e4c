package disk

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

func TestFreeBytesIgnoresTheTransferSize(t *testing.T) {
	for _, s := range []unix.Statfs_t{{Bavail: 3, Frsize: 4096, Bsize: 1 << 20}, {Bavail: 3, Bsize: 4096}} {
		if got := freeBytes(&s); got != 3*4096 {
			t.Errorf("%+v: got %d bytes", s, got)
		}
	}
}

// mountImage mounts a new file system that only the calling goroutine sees, or skips the test.
func mountImage(t *testing.T, kind string) (dir string) {
	t.Helper()
	testinput.Uncached()
	runtime.LockOSThread() // never unlocked, so that the namespace ends with the goroutine
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("mounting a file system needs root: %v", err)
	}
	dir = t.TempDir()
	const script = `mount --make-rprivate / && truncate -s 300M "$1/image" && "mkfs.$0" -q "$1/image" && mount -o loop "$1/image" "$1"`
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", script, kind, dir).CombinedOutput(); err != nil {
		t.Skipf("cannot mount %s: %v: %s", kind, err, out)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	return dir
}

// fillDisk takes all free space without writing it.
func fillDisk(t *testing.T, dir string) {
	t.Helper()
	f, err := os.Create(dir + "/filler")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for size, step := int64(0), int64(16<<20); step >= 4096; {
		switch err := unix.Fallocate(int(f.Fd()), 0, size, step); {
		case err == nil:
			size += step
		case errors.Is(err, unix.ENOSPC):
			step /= 16
		case !errors.Is(err, unix.EINTR):
			t.Fatal(err)
		}
	}
}

// The log writes each block several times, and relies on its reservation when another program fills the disk.
func TestReservedSpaceIsWritableOnAFullDisk(t *testing.T) {
	for _, kind := range []string{"ext4", "xfs", "btrfs"} {
		t.Run(kind, func(t *testing.T) {
			dir, data := mountImage(t, kind), make([]byte, 1<<20)
			f, err := OSFS{}.Create(dir + "/log")
			if err != nil {
				t.Fatal(err)
			}
			defer f.Close()
			if err := f.Preallocate(0, int64(len(data))); err != nil {
				t.Fatal(err)
			}
			fillDisk(t, dir)
			for i := range 3 {
				_, err := f.WriteAt(data, 0)
				if err := errors.Join(err, f.Sync()); err != nil {
					t.Fatalf("write %d: %v", i, err)
				}
			}
		})
	}
}

func TestSyncDirNamesAnUnsuitableFileSystem(t *testing.T) {
	err := OSFS{}.SyncDir("/proc/self")
	if err == nil {
		t.Skip("this kernel syncs the directories of procfs")
	}
	if !errors.Is(err, unix.EINVAL) || !strings.Contains(err.Error(), "file system cannot sync") {
		t.Errorf("got %v", err)
	}
}
