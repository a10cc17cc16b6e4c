package servertest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
)

const (
	// volumeSize is the capacity of a volume. Its image is a sparse file.
	volumeSize = 8 << 30
	// volumeOptions stop ext4 from writing by itself what a program has not synced: periodically, and when a file replaces another.
	volumeOptions = "commit=3600,noauto_da_alloc,noinit_itable"

	// ext4Shutdown is the ioctl EXT4_IOC_SHUTDOWN. With noLogFlush, it stops all writes of a file system, including those of its journal.
	ext4Shutdown = 0x8004587d
	noLogFlush   = 2
)

// volume is an ext4 file system in an image file. Its methods must run in the mount namespace in which it was created.
type volume struct {
	loop *os.File // the kernel releases the device when this file is closed and the volume is unmounted
	dir  string
}

// mountVolume creates an image with the files in dir, and mounts it there.
func mountVolume(image, dir string) (*volume, error) {
	file, err := os.OpenFile(image, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := file.Truncate(volumeSize); err != nil {
		return nil, err
	}
	testinput.Uncached()
	mkfs := exec.Command("mkfs.ext4", "-q", "-b", "4096", "-N", "65536", "-J", "size=16", "-O", "^resize_inode,sparse_super2",
		"-E", "lazy_itable_init=1,lazy_journal_init=1,nodiscard,num_backup_sb=0", "-d", dir, image)
	if out, err := mkfs.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("create a file system with mkfs.ext4: %w: %s", err, out)
	}
	v := &volume{dir: dir}
	if v.loop, err = attachLoop(file); err != nil {
		return nil, fmt.Errorf("attach %s to a loop device: %w", image, err)
	}
	if err := v.mount(); err != nil {
		return nil, errors.Join(err, v.loop.Close())
	}
	return v, errors.Join(os.Remove(filepath.Join(dir, "lost+found")), os.Chmod(dir, 0o700))
}

// attachLoop returns a loop device that was free and now shows the image.
func attachLoop(image *os.File) (*os.File, error) {
	control, err := os.OpenFile("/dev/loop-control", os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer control.Close()
	for {
		n, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return nil, err
		}
		loop, err := os.OpenFile(fmt.Sprint("/dev/loop", n), os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		config := unix.LoopConfig{Fd: uint32(image.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
		if err = unix.IoctlLoopConfigure(int(loop.Fd()), &config); err == nil {
			return loop, nil
		}
		_ = loop.Close()
		if !errors.Is(err, unix.EBUSY) { // another test can take the device first
			return nil, err
		}
	}
}

func (v *volume) mount() error {
	if err := unix.Mount(v.loop.Name(), v.dir, "ext4", 0, volumeOptions); err != nil {
		return fmt.Errorf("mount %s at %s: %w", v.loop.Name(), v.dir, err)
	}
	return nil
}

// flush writes all cached data.
func (v *volume) flush() error {
	dir, err := os.Open(v.dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return unix.Syncfs(int(dir.Fd()))
}

// fail stops the file system without writing its cached data or its open journal transaction.
func (v *volume) fail() error {
	dir, err := os.Open(v.dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	// The ioctl stops whichever file system holds the directory, and that must never be one of the machine's.
	var mounted, loop unix.Stat_t
	if err := errors.Join(unix.Fstat(int(dir.Fd()), &mounted), unix.Fstat(int(v.loop.Fd()), &loop)); err != nil {
		return err
	}
	if mounted.Dev != loop.Rdev {
		return fmt.Errorf("cut the power of %s: the directory is not on %s", v.dir, v.loop.Name())
	}
	if err := unix.IoctlSetPointerInt(int(dir.Fd()), ext4Shutdown, noLogFlush); err != nil {
		return fmt.Errorf("shut down the file system at %s: %w", v.dir, err)
	}
	return nil
}

// remount drops the cached data after fail, and recovers the file system from its journal.
func (v *volume) remount() error {
	if err := unix.Unmount(v.dir, 0); err != nil {
		return fmt.Errorf("unmount %s: %w", v.dir, err)
	}
	return v.mount()
}

func (v *volume) close() {
	_ = unix.Unmount(v.dir, unix.MNT_DETACH) // the end of the namespace would also unmount it
	_ = v.loop.Close()
}
