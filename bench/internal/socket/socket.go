//go:build unix

package socket

import (
	"errors"
	"fmt"
	"net"

	"golang.org/x/sys/unix"
)

// ErrAgain says that a socket has nothing to read or no room to write now.
var ErrAgain = errors.New("not ready")

// Dial starts to connect and returns a non-blocking socket. It becomes
// writable when the connection stands or has failed; ConnectError tells which.
func Dial(addr *net.TCPAddr) (fd int, err error) {
	domain, sa := socketAddress(addr)
	fd, err = unix.Socket(domain, unix.SOCK_STREAM, 0)
	if err != nil {
		return -1, fmt.Errorf("open a socket for %v: %w", addr, err)
	}
	unix.CloseOnExec(fd)
	if err = unix.SetNonblock(fd, true); err == nil {
		// Requests leave in batches already; waiting for more would only add
		// latency to the last batch of a window.
		err = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
	}
	if err == nil {
		err = unix.Connect(fd, sa)
	}
	if err != nil && !errors.Is(err, unix.EINPROGRESS) {
		_ = unix.Close(fd)
		return -1, fmt.Errorf("connect to %v: %w", addr, err)
	}
	return fd, nil
}

// socketAddress translates an address for the system calls.
func socketAddress(addr *net.TCPAddr) (domain int, sa unix.Sockaddr) {
	if ip := addr.IP.To4(); ip != nil || len(addr.IP) == 0 {
		sa4 := &unix.SockaddrInet4{Port: addr.Port}
		copy(sa4.Addr[:], ip)
		return unix.AF_INET, sa4
	}
	sa6 := &unix.SockaddrInet6{Port: addr.Port}
	copy(sa6.Addr[:], addr.IP.To16())
	return unix.AF_INET6, sa6
}

// ConnectError returns why a connection attempt failed, or nil.
func ConnectError(fd int) error {
	code, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
	if err != nil {
		return err
	}
	if code != 0 {
		return unix.Errno(code)
	}
	return nil
}

// Close closes the socket. Nothing useful can be done about an error.
func Close(fd int) { _ = unix.Close(fd) }

// EnoughFiles returns an error when the system would refuse so many sockets to
// this process. Go has raised its limit as far as that is allowed.
func EnoughFiles(sockets int) error {
	const others = 32 // logs, pollers, a connection now and then
	var l unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &l) != nil {
		return nil //nolint:nilerr // opening one too many will tell
	}
	if uint64(l.Cur) >= uint64(sockets+others) { //nolint:unconvert // signed on some systems
		return nil
	}
	return fmt.Errorf("cannot open %d connections: the open file limit is %d; raise it to at least %d with `ulimit -n`",
		sockets, l.Cur, sockets+others)
}
