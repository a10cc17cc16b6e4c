package engine

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"slices"
	"time"
)

// Negotiation prepares the connections between servers, whose handshake is TLS, authentication or both. The handshake is blocking code
// of the caller. After it, the connection uses the same transport as a client's.
type Negotiation struct {
	// FirstByte limits the wait for the first byte of an accepted connection, and Timeout limits the handshake from then on. Both must be
	// positive for Accept.
	FirstByte, Timeout time.Duration
	// Watch is like TLSPort.Watch.
	Watch func(presented []*x509.Certificate, end func(error)) (stop func())
}

// Negotiate is the handshake of an accepted connection, whose first byte is `first`. That byte can still be read from wire. The
// function returns the TLS connection on top of wire, or nil for plaintext, and the bytes that it has read beyond the handshake. Its output
// is sent even if it returns an error.
type Negotiate func(wire net.Conn, first byte) (secure *tls.Conn, unread []byte, err error)

// Accept returns a transport that runs negotiate on another goroutine, and delivers bytes only after it has succeeded. Each connection
// has its own handshake slot, so negotiate may wait for other services. The caller must not write before it has received bytes.
func (n Negotiation) Accept(t Transport, negotiate Negotiate) Transport {
	port := &TLSPort{Handshakes: NewHandshakes(0), FirstByte: n.FirstByte, Watch: n.Watch, negotiate: negotiate, timeout: n.Timeout}
	return port.Wrap(t)
}

// Dial runs the TLS handshake of a dialed connection on the caller's goroutine, and returns its transport. It closes c on an error.
func (n Negotiation) Dial(c *net.TCPConn, handshake func(wire net.Conn) (*tls.Conn, error)) (Transport, error) {
	wire := &struct{ net.Conn }{c}
	conn, err := handshake(wire)
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	inner, err := NewTCPTransport(c)
	if err != nil {
		return nil, err
	}
	t := &tlsTransport{port: &TLSPort{Watch: n.Watch}, inner: inner, phase: tlsOpen, conn: conn}
	t.wire = tlsWire{direct: t.writeNow, remote: inner.Remote()}
	wire.Conn = &t.wire
	return t, nil
}

// runNegotiation is called on the handshake goroutine.
func (t *tlsTransport) runNegotiation() (unread []byte, err error) {
	timer := time.AfterFunc(t.port.timeout, func() { t.post(t.negotiationTimedOut) })
	defer timer.Stop()
	t.conn, unread, err = t.port.negotiate(&t.wire, t.wire.in[0])
	return unread, err
}

func (t *tlsTransport) negotiationTimedOut() {
	if t.phase == tlsHandshaking {
		t.fail(os.ErrDeadlineExceeded)
	}
}

// continuePlain delivers the input that followed a handshake without TLS.
func (t *tlsTransport) continuePlain(unread []byte) {
	input := slices.Concat(unread, t.wire.in)
	t.phase, t.wire.in = tlsPlain, nil
	t.plain.Store(true)
	if len(input) > 0 {
		t.received(input, nil)
	}
	if t.ended {
		t.reportEnd(t.endErr)
	}
}
