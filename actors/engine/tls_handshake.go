package engine

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"
)

// TLSPort adds TLS to the connections of a port. Its fields must not change once connections are accepted.
type TLSPort struct {
	Config *tls.Config
	// AcceptPlain also admits plaintext clients, which are recognized by their first byte.
	AcceptPlain bool
	// Framed means that the output consists of frames that start with their length in 4 bytes, as on a client port. See frameCursor.
	Framed bool
	// Handshakes is shared by all ports of a server.
	Handshakes *Handshakes
	// FirstByte is the timeout for receiving a client's first byte. If it is 0, only the connection actor's timeout applies.
	FirstByte time.Duration
	// Failed is called, from any goroutine, for each failed handshake. The error is ErrNoTLS if the client does not use TLS.
	Failed func(client string, err error)
	// Watch, if set, is called with the client's certificates after each handshake. The connection is closed when end is called, from any
	// goroutine, and calls stop when it is closed.
	Watch func(presented []*x509.Certificate, end func(error)) (stop func())

	negotiate Negotiate     // if set, it replaces Config and AcceptPlain; see Negotiation
	timeout   time.Duration // of negotiate
}

// ErrHandshakes means that too many handshakes were waiting for their clients, so the handshake that had waited longest was aborted.
var ErrHandshakes = errors.New("too many TLS handshakes are waiting for their clients")

// ErrNoTLS means that a plaintext client connected to a TLS port.
var ErrNoTLS = errors.New("the client does not use TLS")

// Wrap adds TLS to a newly accepted connection. The returned transport delivers bytes only after the handshake.
func (p *TLSPort) Wrap(t Transport) Transport {
	return &tlsTransport{port: p, inner: t, more: make(chan struct{}, 1)}
}

// IsSecure reports whether a connection was accepted on a TLS-only port.
func IsSecure(t Transport) bool {
	secure, ok := t.(*tlsTransport)
	return ok && !secure.port.AcceptPlain
}

// IsEncrypted reports whether a connection uses TLS. The connection's actor calls it after it has received bytes.
func IsEncrypted(t Transport) bool {
	secure, ok := t.(*tlsTransport)
	return ok && !secure.plain.Load()
}

// PeerCertificate returns the certificate that the client presented, or nil if it has presented none so far. The connection's actor
// calls it after it has received bytes.
func PeerCertificate(t Transport) *x509.Certificate {
	if t, ok := t.(*tlsTransport); ok {
		return t.peer
	}
	return nil
}

// ComputesHandshake reports whether the server's side of the handshake is running or queued, so that the client is waiting for the
// server. The connection's actor calls it.
func ComputesHandshake(t Transport) bool {
	secure, ok := t.(*tlsTransport)
	return ok && secure.running.Load()
}

// TLSBegun reports whether t belongs to a TLS port and has received its first byte. The connection's actor sees no bytes of a handshake.
func TLSBegun(t Transport) bool {
	secure, ok := t.(*tlsTransport)
	return ok && secure.begun.Load()
}

// startHandshake is called, on any goroutine, when the handshake leaves the queue. It has a slot if err is nil.
func (t *tlsTransport) startHandshake(err error) {
	if err != nil {
		t.post(func() { t.handshakeDone(nil, err) })
		return
	}
	go t.runHandshake()
}

// cancelQueued ends a handshake that has not started, because its connection is gone.
func (t *tlsTransport) cancelQueued() {
	if t.phase == tlsHandshaking && t.port.Handshakes.cancel(t.queued) {
		t.phase = tlsFailed
		t.handshakeDone(nil, net.ErrClosed)
		t.reportEnd(net.ErrClosed)
	}
}

// growStack enlarges the stack of a new goroutine while it is nearly empty. The runtime would otherwise copy it several times from deep
// inside the handshake.
//
//go:noinline
func growStack(i int) byte {
	var frame [12 << 10]byte
	return frame[i]
}

// runHandshake is the body of the handshake goroutine.
func (t *tlsTransport) runHandshake() {
	var unread []byte
	var err error
	if t.port.negotiate != nil {
		unread, err = t.runNegotiation()
	} else {
		growStack(0)
		t.conn = tls.Server(&t.wire, t.port.Config)
		err = t.conn.Handshake()
	}
	t.port.Handshakes.leave()
	t.post(func() { t.handshakeDone(unread, err) })
}

// await hands the goroutine's output to the connection and sleeps until more input arrives.
func (t *tlsTransport) await() {
	t.port.Handshakes.leave()
	t.post(t.asleep)
	<-t.more
}

// `asleep` is called when the handshake goroutine has gone to sleep.
func (t *tlsTransport) asleep() {
	t.running.Store(false)
	t.flush()
	t.endArrival()
	if t.resume(); t.running.Load() {
		return
	}
	if oldest := t.port.Handshakes.wait(t); oldest != nil {
		oldest.post(oldest.evict)
	}
}

// evict aborts the handshake if it is still waiting for its client.
func (t *tlsTransport) evict() {
	if t.phase == tlsHandshaking && !t.running.Load() {
		t.port.Handshakes.reportOverload()
		t.fail(ErrHandshakes)
	}
}

// resume wakes the handshake goroutine if there is new input or the connection is closing.
func (t *tlsTransport) resume() {
	if t.running.Load() || t.wire.await == nil || len(t.arrived) == 0 && !t.ended && !t.closing {
		return
	}
	t.running.Store(true)
	t.port.Handshakes.stopWaiting(t)
	t.wire.in, t.arrived = t.arrived, nil
	switch {
	case t.closing:
		t.wire.in, t.wire.end = nil, net.ErrClosed
	case t.ended:
		t.wire.end = streamEnd(t.endErr)
	}
	t.unblock()
	t.port.Handshakes.reenter(func() { t.more <- struct{}{} })
}

func (t *tlsTransport) unblock() {
	if t.full && !t.closing {
		t.full = false
		t.inner.Pause(t.paused)
	}
}

// tlsWire is the net.Conn underneath a tls.Conn. During the handshake, a goroutine reads from it and blocks until input arrives. After
// the handshake, reads never block: they fail with errNothingYet, from which a tls.Conn can recover.
type tlsWire struct {
	in     []byte // received bytes
	end    error  // error to return once `in` has been consumed; nil if more input may arrive
	out    []byte // bytes to write
	await  func() // blocks until `in` or `end` changes; nil after the handshake
	direct func(b []byte) (n int, err error)
	remote string
}

// Read implements net.Conn.
func (w *tlsWire) Read(b []byte) (int, error) {
	if len(w.in) == 0 && w.end == nil && w.await != nil {
		w.await()
	}
	switch {
	case len(w.in) > 0:
		n := copy(b, w.in)
		w.in = w.in[n:]
		return n, nil
	case w.end != nil:
		return 0, w.end
	}
	return 0, errNothingYet
}

// Write implements net.Conn. Bytes that the socket does not accept immediately are buffered in w.out.
func (w *tlsWire) Write(b []byte) (n int, err error) {
	if w.direct != nil && len(w.out) == 0 {
		if n, err = w.direct(b); err != nil {
			return n, err
		}
	}
	if n < len(b) {
		if w.out == nil {
			w.out = TakeBuffer()
		}
		w.out = append(w.out, b[n:]...)
	}
	return len(b), nil
}

// RemoteAddr implements net.Conn.
func (w *tlsWire) RemoteAddr() net.Addr {
	address, err := netip.ParseAddrPort(w.remote)
	if err != nil {
		return &net.TCPAddr{}
	}
	return net.TCPAddrFromAddrPort(address)
}

// LocalAddr implements net.Conn.
func (w *tlsWire) LocalAddr() net.Addr { return &net.TCPAddr{} }

// Close implements net.Conn. The transport closes the socket.
func (w *tlsWire) Close() error { return nil }

// SetDeadline implements net.Conn. It does nothing, because the connection's owner enforces timeouts.
func (w *tlsWire) SetDeadline(time.Time) error { return nil }

// SetReadDeadline implements net.Conn.
func (w *tlsWire) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline implements net.Conn.
func (w *tlsWire) SetWriteDeadline(time.Time) error { return nil }

// nothingYet is a temporary error. When a read fails with it, a tls.Conn keeps the partially read record and continues on the next
// call.
type nothingYet struct{}

var errNothingYet net.Error = nothingYet{}

func (nothingYet) Error() string   { return "no data available yet" }
func (nothingYet) Timeout() bool   { return true }
func (nothingYet) Temporary() bool { return true }

// streamEnd returns the error that signals the end of the stream to a tls.Conn.
func streamEnd(err error) error {
	if err == nil {
		return io.EOF
	}
	return err
}

// `turns` runs functions one at a time, on the goroutine of the first caller.
type turns struct {
	mu      sync.Mutex
	waiting []func()
	running bool
}

func (s *turns) run(fn func()) {
	s.mu.Lock()
	s.waiting = append(s.waiting, fn)
	if s.running {
		s.mu.Unlock()
		return
	}
	s.running = true
	for len(s.waiting) > 0 {
		next := s.waiting[0]
		s.waiting = s.waiting[1:]
		s.mu.Unlock()
		next()
		s.mu.Lock()
	}
	s.running = false
	s.mu.Unlock()
}
