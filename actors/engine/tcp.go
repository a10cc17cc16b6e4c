package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// tcpAcceptor accepts TCP connections.
type tcpAcceptor struct {
	addr     string
	listener io.Closer
	accept   func() (Transport, error) // waits for a connection; neither result: one came, but is gone already
	closed   atomic.Bool
}

// ClientSockets says how clients' sockets are opened.
type ClientSockets struct {
	// Backlog is how many connections may wait to be accepted; 0: as many as the system allows, which is the most in any case.
	Backlog int
	// NoKeepAlive lets a connection whose client is gone without a word last until its session expires, or for ever if it has none.
	NoKeepAlive bool
}

// Listen listens for clients on an address (host:port; port 0 chooses a free one).
func (o ClientSockets) Listen(address string) (Acceptor, error) {
	var c net.ListenConfig
	if o.NoKeepAlive {
		c.KeepAlive = -1
	}
	l, err := listenTCP(c, "clients", address)
	if err != nil {
		return nil, err
	}
	addr := l.Addr().String()
	if err := o.setBacklog(l); err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("failed to listen on %s for clients with a backlog of %d: %w", address, o.Backlog, err)
	}
	listener, accept, err := acceptSockets(l, !o.NoKeepAlive)
	if err != nil {
		_ = l.Close()
		return nil, fmt.Errorf("failed to listen on %s for clients: %w", address, err)
	}
	return &tcpAcceptor{addr: addr, listener: listener, accept: accept}, nil
}

// ListenTCPFor listens on an address for other peers than clients; whom names them in errors. prepare makes a transport of
// each accepted connection without blocking, or closes the connection and returns an error.
func ListenTCPFor(whom, address string, prepare func(*net.TCPConn) (Transport, error)) (Acceptor, error) {
	l, err := listenTCP(net.ListenConfig{}, whom, address)
	if err != nil {
		return nil, err
	}
	return &tcpAcceptor{addr: l.Addr().String(), listener: l, accept: acceptConns(l, prepare)}, nil
}

// setBacklog calls listen again, which package net has called with the system's limit.
func (o ClientSockets) setBacklog(l *net.TCPListener) error {
	if o.Backlog <= 0 {
		return nil
	}
	raw, err := l.SyscallConn()
	if err != nil {
		return err
	}
	var failed error
	err = raw.Control(func(fd uintptr) { failed = syscall.Listen(descriptor(fd), o.Backlog) })
	return errors.Join(failed, err)
}

func listenTCP(c net.ListenConfig, whom, address string) (*net.TCPListener, error) {
	c.SetMultipathTCP(false) // nobody asks for it, and accepted sockets inherit the options of a plain one
	l, err := c.Listen(context.Background(), "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("failed to listen on %s for %s: %w", address, whom, err)
	}
	return l.(*net.TCPListener), nil
}

// acceptConns accepts connections of package net.
func acceptConns(l *net.TCPListener, prepare func(*net.TCPConn) (Transport, error)) func() (Transport, error) {
	return func() (Transport, error) {
		c, err := l.AcceptTCP()
		if err != nil {
			return nil, err
		}
		t, err := prepare(c)
		if err != nil {
			return nil, nil
		}
		return t, nil
	}
}

func (a *tcpAcceptor) Addr() string { return a.addr }

// Close also shuts the socket down, so that on Linux its port is free even while another process refers to it, as lsof briefly does.
func (a *tcpAcceptor) Close() {
	a.closed.Store(true)
	if l, ok := a.listener.(*net.TCPListener); ok { // not a file, whose socket acceptOnLoop may have taken over
		raw, _ := l.SyscallConn() // fails only for a nil listener
		_ = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(descriptor(fd), syscall.SHUT_RDWR) })
	}
	_ = a.listener.Close()
}

// Start accepts until the listener is closed. A lack of file descriptors is temporary, so accepting is tried again after a
// pause.
func (a *tcpAcceptor) Start(accepted func(Transport), failed func(error)) {
	go func() {
		for {
			t, err := a.accept()
			switch {
			case err == nil && t == nil:
			case err == nil:
				accepted(t)
			case a.closed.Load():
				return
			case !acceptFailed(err, failed):
				<-time.After(acceptRetry)
			}
		}
	}()
}

// acceptFailed tells failed of an error of accepting, if it is worth that, and returns whether the next try may follow at once.
func acceptFailed(err error, failed func(error)) (again bool) {
	switch {
	case errors.Is(err, syscall.ECONNABORTED):
	case errors.Is(err, ErrFilesKept):
		failed(err)
	default:
		failed(acceptError(err))
		return false
	}
	return true
}

func acceptError(err error) error {
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOBUFS) {
		return fmt.Errorf("accept: %w; raise the open file limit (ulimit -n)", err)
	}
	return fmt.Errorf("accept: %w", err)
}

// acceptRetry is the pause after a failed accept: long enough not to spin, short enough not to be noticed.
const acceptRetry = 50 * time.Millisecond

// tcpTransport reads on a goroutine, which needs no buffer while it waits, and writes without blocking.
type tcpTransport struct {
	conn   *net.TCPConn
	raw    syscall.RawConn
	remote string

	// Parameters and results of the functions below, which are made once: a closure for each read would be an allocation
	// each.
	readFunc, writeFunc func(fd uintptr) bool
	chunk               []byte // of the reading goroutine
	readErr             error
	toWrite             []byte // of the connection's actor
	written             int
	writeErr            error

	mu      sync.Mutex
	resume  chan struct{} // not nil while reading is paused
	closed  bool          // by this side
	reading bool
}

// NewTCPTransport makes a transport of a connection, which it owns from then on, also when it fails.
func NewTCPTransport(c *net.TCPConn) (Transport, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	_ = c.SetNoDelay(true)
	t := &tcpTransport{conn: c, raw: raw, remote: c.RemoteAddr().String()}
	t.readFunc, t.writeFunc = t.readNow, t.writeNow
	return t, nil
}

func (t *tcpTransport) Remote() string { return t.remote }

// readBuffers are taken when a socket is readable, and given back when the bytes have been copied, so that ten thousand idle
// connections need none.
var readBuffers = sync.Pool{New: func() any { b := make([]byte, readBufferSize); return &b }}

func (t *tcpTransport) Start(received func(chunk []byte, err error)) {
	t.mu.Lock()
	t.reading = !t.closed
	t.mu.Unlock()
	if t.reading {
		go t.readLoop(received)
	}
}

func (t *tcpTransport) readLoop(received func(chunk []byte, err error)) {
	for {
		t.awaitResume()
		chunk, err := t.read()
		closed, ended := t.afterRead(len(chunk) == 0)
		switch {
		case closed && ended:
			_ = t.conn.Close()
			return
		case closed: // whatever still comes is dropped, see Close
		case ended:
			received(nil, err)
			return
		default:
			received(chunk, nil)
		}
	}
}

func (t *tcpTransport) afterRead(ended bool) (closed, over bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if ended {
		t.reading = false
	}
	return t.closed, ended
}

// read waits for bytes and returns a copy of them. No bytes and no error mean that the other side has closed.
func (t *tcpTransport) read() (chunk []byte, err error) {
	readErr := t.raw.Read(t.readFunc)
	chunk, err = t.chunk, t.readErr
	t.chunk, t.readErr = nil, nil
	if err == nil {
		err = readErr
	}
	return chunk, err
}

// readNow is called when the socket may be readable; false waits until it is.
func (t *tcpTransport) readNow(fd uintptr) bool {
	buf := readBuffers.Get().(*[]byte)
	defer readBuffers.Put(buf)
	n, err := syscall.Read(descriptor(fd), *buf)
	for errors.Is(err, syscall.EINTR) {
		n, err = syscall.Read(descriptor(fd), *buf)
	}
	switch {
	case err == syscall.EAGAIN: //nolint:errorlint // a system call's own number, on the hot path
		return false
	case err != nil:
		t.readErr = err
	case n > 0:
		t.chunk = CopyChunk((*buf)[:n])
	}
	return true
}

func (t *tcpTransport) awaitResume() {
	t.mu.Lock()
	resume := t.resume
	t.mu.Unlock()
	if resume != nil {
		<-resume
	}
}

func (t *tcpTransport) Pause(stop bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case stop && t.resume == nil && !t.closed:
		t.resume = make(chan struct{})
	case !stop && t.resume != nil:
		close(t.resume)
		t.resume = nil
	}
}

func (t *tcpTransport) TryWrite(b []byte) (n int, err error) {
	t.toWrite, t.written = b, 0
	writeErr := t.raw.Write(t.writeFunc)
	n, err = t.written, t.writeErr
	t.toWrite, t.writeErr = nil, nil
	if err == nil {
		err = writeErr
	}
	return n, err
}

// writeNow writes what the socket takes and never asks to wait.
func (t *tcpTransport) writeNow(fd uintptr) bool {
	for t.written < len(t.toWrite) {
		n, err := syscall.Write(descriptor(fd), t.toWrite[t.written:])
		switch {
		case err == nil:
			t.written += n
		case errors.Is(err, syscall.EINTR):
		case errors.Is(err, syscall.EAGAIN):
			return true
		default:
			t.writeErr = err
			return true
		}
	}
	return true
}

func (t *tcpTransport) WriteRest(b []byte, done func(err error)) {
	go func() {
		_, err := t.conn.Write(b)
		done(err)
	}()
}

// linger is how long a closed connection continues to read, and drops what it reads. The kernel resets a socket that is
// closed with unread bytes, and the client could lose the reply that says why.
const linger = time.Second

func (t *tcpTransport) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return
	}
	t.closed = true
	if t.resume != nil {
		close(t.resume)
		t.resume = nil
	}
	if !t.reading {
		_ = t.conn.Close()
		return
	}
	_ = t.conn.CloseWrite()
	_ = t.conn.SetReadDeadline(time.Now().Add(linger))
}
