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

// socketAccept accepts connections without using package net. A connection that is polled by its loop needs no registration with Go's
// poller and no second file descriptor. It also needs no system calls to set its options or read its address. This halves the number of
// system calls for a client that connects and disconnects.
type socketAccept struct {
	raw  syscall.RawConn
	try  func(listener uintptr) bool // allocated once
	fd   int
	from netip.AddrPort
	err  error
}

// acceptSockets takes ownership of the listener. The sockets that it accepts are not assigned to a loop yet; see onLoop.
func acceptSockets(l *net.TCPListener, keepAlive bool) (listener io.Closer, accept func() (Transport, error), err error) {
	raw, err := l.SyscallConn()
	if err != nil {
		return nil, nil, err
	}
	fd, err := duplicate(raw)
	if err != nil {
		return nil, nil, err
	}
	// A net.Listener offers no way to wait for readiness, but an os.File does. The descriptor is nonblocking, so Go's poller watches it.
	file := os.NewFile(uintptr(fd), "clients")
	a := &socketAccept{}
	if err = clientOptions(fd, keepAlive); err == nil {
		err = file.SetReadDeadline(time.Time{}) // fails if Go's poller does not watch the file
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

// keepAliveTime is the idle time before the first keep-alive probe and the interval between probes, in seconds. It matches Go's
// default.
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
			return fmt.Errorf("failed to set socket option %d at level %d: %w", o.name, o.level, err)
		}
	}
	return nil
}

func (a *socketAccept) next() (Transport, error) {
	if err := a.raw.Read(a.try); err != nil {
		return nil, err
	}
	if a.err != nil {
		return nil, a.err
	}
	return clientSocket(a.fd, a.from)
}

// `now` tries to accept a connection. Returning false makes the poller wait until a connection arrives.
func (a *socketAccept) now(listener uintptr) bool {
	a.fd, a.from, a.err = acceptNow(int(listener))
	return !errors.Is(a.err, unix.EAGAIN)
}

// acceptNow accepts a pending connection. Like the function `call`, it makes a raw system call without notifying Go's scheduler.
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

// clientSocket wraps an accepted socket in a transport, or closes it to protect the reserve of file descriptors.
func clientSocket(fd int, from netip.AddrPort) (Transport, error) {
	if err := checkFileReserve(fd, clientFileReserve); err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return &polledSocket{fd: fd, remote: from.String()}, nil
}

// addressOf converts a TCP socket address so that it prints as in package net.
func addressOf(name *unix.RawSockaddrAny) netip.AddrPort {
	four := (*unix.RawSockaddrInet4)(unsafe.Pointer(name))
	port := binary.BigEndian.Uint16((*[2]byte)(unsafe.Pointer(&four.Port))[:]) // same offset for IPv4 and IPv6
	if name.Addr.Family == unix.AF_INET {
		return netip.AddrPortFrom(netip.AddrFrom4(four.Addr), port)
	}
	six := (*unix.RawSockaddrInet6)(unsafe.Pointer(name))
	return netip.AddrPortFrom(netip.AddrFrom16(six.Addr).Unmap().WithZone(zoneName(six.Scope_id)), port)
}

// zoneName returns the name of the network interface of a link-local address.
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

// leaveToGo converts a socket that was meant to be polled by a loop into a transport with its own goroutine. On failure it closes the
// socket.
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

// acceptsAtOnce is the maximum number of connections that a loop accepts before it returns to other work.
const acceptsAtOnce = 64

// polledAcceptor is an Acceptor whose socket is polled by a loop. Without it, each new client would first wake a thread for the
// accepting goroutine and then wake the loop. Those wakeups cost as much as opening and closing a session.
type polledAcceptor struct {
	addr     string
	loop     *Loop
	accepted func(Transport)
	failed   func(error)
	key      int32 // key in the poller; used only on the loop

	mu sync.Mutex // any goroutine may call Close, which must free the address before it returns
	fd int        // -1 once closed
}

// acceptOnLoop takes over the socket of an acceptor that has not been started, if possible.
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
	// A child process briefly shares the socket while it is being started. The Shutdown call stops the socket from listening even in that
	// case.
	_ = unix.Shutdown(a.fd, unix.SHUT_RDWR)
	_ = unix.Close(a.fd)
	a.fd = -1
	a.loop.post(func() { delete(a.loop.poll.acceptors, a.key) })
}

// watch makes the loop call the `ready` method whenever connections are pending.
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

// ready accepts pending connections. The loop's poller calls it.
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

// pause stops polling the socket for a while after an accept error, so that the loop does not spin.
func (a *polledAcceptor) pause() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fd >= 0 {
		a.loop.poll.removeAcceptor(a)
		a.watchLater()
	}
}
