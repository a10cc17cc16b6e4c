package servertest

import (
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

const (
	tunName = "wire"
	tunMTU  = 32 << 10 // is large because each packet costs the test's process two system calls
)

// separate gives the current thread its own mounts, and its own network in which h.tun is the only way out.
func (h *host) separate(id int) (err error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("create a network namespace, which requires root: %w", err)
	}
	if err := separateMounts(); err != nil {
		return err
	}
	if h.ns, err = os.Open("/proc/thread-self/ns/net"); err != nil {
		return err
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open a socket to configure the network: %w", err)
	}
	defer func() { _ = unix.Close(socket) }()
	if err := setUp(socket, "lo"); err != nil {
		return err
	}
	if h.tun, err = openTun(tunName); err != nil {
		return err
	}
	address, err := unix.NewIfreq(tunName)
	if err != nil {
		return err
	}
	for _, step := range []struct {
		call  uint
		bytes []byte
	}{{unix.SIOCSIFADDR, hostIP(id).AsSlice()}, {unix.SIOCSIFNETMASK, []byte{255, 255, 255, 0}}} {
		if err := address.SetInet4Addr(step.bytes); err != nil {
			return err
		}
		if err := unix.IoctlIfreq(socket, step.call, address); err != nil {
			return fmt.Errorf("assign %v to the interface %s: %w", step.bytes, tunName, err)
		}
	}
	address.SetUint32(tunMTU)
	if err := unix.IoctlIfreq(socket, unix.SIOCSIFMTU, address); err != nil {
		return fmt.Errorf("set the MTU of the interface %s: %w", tunName, err)
	}
	return setUp(socket, tunName)
}

// separateMounts gives the current thread its own mounts.
func separateMounts() error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("create a mount namespace, which requires root: %w", err)
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make the mounts private: %w", err)
	}
	return nil
}

// setUp enables an interface.
func setUp(socket int, name string) error {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP | unix.IFF_RUNNING)
	if err := unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request); err != nil {
		return fmt.Errorf("enable the interface %s: %w", name, err)
	}
	return nil
}

// openTun creates an interface whose packets are read from and written to the returned file.
func openTun(name string) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	request, err := unix.NewIfreq(name)
	if err == nil {
		request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil, fmt.Errorf("create the interface %s: %w", name, err)
	}
	return os.NewFile(uintptr(fd), "tun"), nil // the runtime can poll the descriptor only after TUNSETIFF
}

// inNetwork calls f in the host's network namespace. Unlike do, it uses the calling goroutine, so f may block without delaying others.
func (h *host) inNetwork(f func()) error {
	runtime.LockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		runtime.UnlockOSThread()
		return err
	}
	defer home.Close()
	if err := setNetwork(h.ns); err != nil {
		runtime.UnlockOSThread()
		return fmt.Errorf("enter the network of a host: %w", err)
	}
	f()
	if err := setNetwork(home); err != nil {
		return fmt.Errorf("leave the network of a host: %w", err) // the thread stays locked, and exits with the goroutine
	}
	runtime.UnlockOSThread()
	return nil
}

// setNetwork moves the current thread into a network namespace. The file may be closed concurrently.
func setNetwork(ns *os.File) error {
	raw, err := ns.SyscallConn()
	if err != nil {
		return err
	}
	if closed := raw.Control(func(fd uintptr) { err = unix.Setns(int(fd), unix.CLONE_NEWNET) }); closed != nil {
		return closed
	}
	return err
}

// mountTmpfs mounts an empty file system with the given capacity in the current thread's mount namespace.
func mountTmpfs(path string, bytes int64) error {
	if err := unix.Mount("tmpfs", path, "tmpfs", 0, fmt.Sprintf("size=%d", bytes)); err != nil {
		return fmt.Errorf("mount a file system of %d bytes at %s: %w", bytes, path, err)
	}
	return nil
}

// resizeTmpfs changes the capacity of a file system that mountTmpfs has mounted.
func resizeTmpfs(path string, bytes int64) error {
	if err := unix.Mount("tmpfs", path, "tmpfs", unix.MS_REMOUNT, fmt.Sprintf("size=%d", bytes)); err != nil {
		return fmt.Errorf("resize the file system at %s to %d bytes: %w", path, bytes, err)
	}
	return nil
}
