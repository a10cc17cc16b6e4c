package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// socketAccept accepts connections without package net. A connection whose loop waits for it needs no registration with Go's
// poller, no second file descriptor, and no system calls for its options and its address. That saves half of the system
// calls for a client that connects and leaves.
type socketAccept struct {
	raw  syscall.RawConn
	try  func(listener uintptr) bool // made once
	fd   int
	from netip.AddrPort
	err  error
}

// acceptSockets takes ownership of the listener, and accepts sockets that have no loop yet, see onLoop.
func acceptSockets(l *net.TCPListener, keepAlive bool) (listener io.Closer, accept func() (Transport, error), err error) {
	raw, err := l.SyscallConn()
	if err != nil {
		return nil, nil, err
	}
	fd, err := duplicate(raw)
	if err != nil {
		return nil, nil, err
	}
	// Package net's listener can't be waited for from outside, but a file can. The descriptor doesn't block, so Go's poller
	// watches it.
	file := os.NewFile(uintptr(fd), "clients")
	a := &socketAccept{}
	if err = clientOptions(fd, keepAlive); err == nil {
		err = file.SetReadDeadline(time.Time{}) // fails if Go's poller doesn't watch the file
	}
	if err == nil {
		a.raw, err = file.SyscallConn()
	}
	if err != nil {
		_ = file.Close()
		return nil, nil, err
	}
	a.try = a.now
	_ = l.Close()
	return file, a.next, nil
}

// keepAliveTime is the number of seconds without traffic before a client is probed, and between probes. It is Go's own default.
const keepAliveTime = 15

// clientOptions sets options on the listener, which accepted sockets inherit.
func clientOptions(fd int, keepAlive bool) error {
	alive := 0
	if keepAlive {
		alive = 1
	}
	for _, o := range []struct{ level, name, value int }{
		{unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
		{unix.SOL_SOCKET, unix.SO_KEEPALIVE, alive},
		{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, keepAliveTime},
		{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, keepAliveTime},
	} {
		if err := unix.SetsockoptInt(fd, o.level, o.name, o.value); err != nil {
			return fmt.Errorf("socket option %d of level %d: %w", o.name, o.level, err)
		}
	}
	return nil
}

func (a *socketAccept) next() (Transport, error) {
	if err := a.raw.Read(a.try); err != nil {
		return nil, net.ErrClosed // only closing ends a wait without a deadline, and package os has no error for that
	}
	if a.err != nil {
		return nil, a.err
	}
	return clientSocket(a.fd, a.from)
}

// now is called when a connection may have come; false waits until one has.
func (a *socketAccept) now(listener uintptr) bool {
	a.fd, a.from, a.err = acceptNow(int(listener))
	return !errors.Is(a.err, unix.EAGAIN)
}

// acceptNow takes a connection that waits. Like call it doesn't tell Go's scheduler.
func acceptNow(listener int) (fd int, from netip.AddrPort, err error) {
	var name unix.RawSockaddrAny
	for {
		size := uint32(unix.SizeofSockaddrAny)
		n, _, errno := unix.RawSyscall6(unix.SYS_ACCEPT4, uintptr(listener), uintptr(unsafe.Pointer(&name)), uintptr(unsafe.Pointer(&size)),
			unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0, 0)
		if errno == 0 {
			return int(n), addressOf(&name), nil
		}
		if errno != unix.EINTR {
			return -1, from, errno
		}
	}
}

// clientSocket makes a transport of a socket that was accepted, or closes it if the process needs its last files.
func clientSocket(fd int, from netip.AddrPort) (Transport, error) {
	if err := leavesFiles(fd, keptFromClients); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return &polledSocket{fd: fd, remote: from.String()}, nil
}

// addressOf reads the address of a TCP socket so that it is written as package net does.
func addressOf(name *unix.RawSockaddrAny) netip.AddrPort {
	four := (*unix.RawSockaddrInet4)(unsafe.Pointer(name))
	port := binary.BigEndian.Uint16((*[2]byte)(unsafe.Pointer(&four.Port))[:]) // in the same place in both kinds
	if name.Addr.Family == unix.AF_INET {
		return netip.AddrPortFrom(netip.AddrFrom4(four.Addr), port)
	}
	six := (*unix.RawSockaddrInet6)(unsafe.Pointer(name))
	return netip.AddrPortFrom(netip.AddrFrom16(six.Addr).Unmap().WithZone(zoneName(six.Scope_id)), port)
}

// zoneName is the network interface of a link-local address.
func zoneName(id uint32) string {
	if id == 0 {
		return ""
	}
	i, err := net.InterfaceByIndex(int(id))
	if err != nil {
		return fmt.Sprint(id)
	}
	return i.Name
}

// leaveToGo makes a transport with a goroutine of a socket that was accepted for a loop. If that fails it closes the socket.
func (s *polledSocket) leaveToGo() Transport {
	file := os.NewFile(uintptr(s.fd), "client")
	s.fd = -1
	conn, err := net.FileConn(file)
	_ = file.Close()
	if err != nil {
		return s
	}
	t, err := NewTCPTransport(conn.(*net.TCPConn))
	if err != nil {
		return s
	}
	return t
}

// acceptsAtOnce is how many connections a loop accepts before it goes on with other things.
const acceptsAtOnce = 64

// polledAcceptor is an Acceptor whose socket a loop waits for. Each client that connects would otherwise wake a thread for the goroutine
// that accepts, and then the loop; that costs as much as to open and close its session.
type polledAcceptor struct {
	addr     string
	loop     *Loop
	accepted func(Transport)
	failed   func(error)
	key      int32 // in the poller; it belongs to the loop

	mu sync.Mutex // any goroutine may close the socket, and its address is free then
	fd int        // -1: closed
}

// acceptOnLoop takes the socket from an acceptor that isn't started yet, if that is possible.
func acceptOnLoop(a Acceptor, loop *Loop) Acceptor {
	tcp, ok := a.(*tcpAcceptor)
	if !ok || loop == nil || loop.poll == nil {
		return a
	}
	file, ok := tcp.listener.(*os.File)
	if !ok {
		return a
	}
	raw, err := file.SyscallConn()
	if err != nil {
		return a
	}
	fd, err := duplicate(raw)
	if err != nil {
		return a
	}
	tcp.Close() // Go's poller must not watch the socket
	return &polledAcceptor{addr: tcp.addr, loop: loop, fd: fd}
}

// Addr implements Acceptor.
func (a *polledAcceptor) Addr() string { return a.addr }

// Start implements Acceptor. Both functions are called on the loop.
func (a *polledAcceptor) Start(accepted func(Transport), failed func(error)) {
	a.accepted, a.failed = accepted, failed
	a.loop.post(a.watch)
}

// Close implements Acceptor.
func (a *polledAcceptor) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fd < 0 {
		return
	}
	// A process that is being started shares the socket for a moment, which must not keep it listening.
	_ = unix.Shutdown(a.fd, unix.SHUT_RDWR)
	_ = unix.Close(a.fd)
	a.fd = -1
	a.loop.post(func() { delete(a.loop.poll.acceptors, a.key) })
}

// watch has the loop call ready as long as connections wait.
func (a *polledAcceptor) watch() {
	a.mu.Lock()
	var err error
	if a.fd >= 0 {
		err = a.loop.poll.addAcceptor(a)
	}
	a.mu.Unlock()
	if err != nil {
		a.failed(acceptError(err))
		a.watchLater()
	}
}

func (a *polledAcceptor) watchLater() { time.AfterFunc(acceptRetry, func() { a.loop.post(a.watch) }) }

// ready is what the loop's poller calls.
func (a *polledAcceptor) ready() {
	for range acceptsAtOnce {
		t, err := a.next()
		switch {
		case err == nil:
			a.accepted(t)
		case errors.Is(err, unix.EAGAIN):
			return
		case !acceptFailed(err, a.failed):
			a.pause()
			return
		}
	}
}

func (a *polledAcceptor) next() (Transport, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fd < 0 {
		return nil, unix.EAGAIN
	}
	fd, from, err := acceptNow(a.fd)
	if err != nil {
		return nil, err
	}
	return clientSocket(fd, from)
}

// pause leaves the connections that wait alone for a while. The loop would spin otherwise.
func (a *polledAcceptor) pause() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fd >= 0 {
		a.loop.poll.removeAcceptor(a)
		a.watchLater()
	}
}
