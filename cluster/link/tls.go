package link

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
)

// TLSOptions are how servers prove to each other who they are. Files are read again for new connections when they have changed, so a
// certificate that is renewed needs no restart; existing connections go on with the old one. If the changed files are invalid, for example
// because only one of certificate and key has been replaced so far, the previous certificate stays in use. Host name verification accepts
// the common name of a certificate without subject alternative names, because ZooKeeper's documentation creates such certificates.
type TLSOptions struct {
	Source *tlsconfig.Source // has the files and the rules
	// AcceptPlain lets in who dials without TLS, DialPlain dials without: for as long as an ensemble is on its way from the
	// one to the other.
	AcceptPlain, DialPlain bool
	// FirstByte bounds the wait for what tells the one from the other, where both are accepted; 0: the link's own limit does.
	FirstByte time.Duration
	TCP       TCPOptions
}

// NewTLS returns the real network, encrypted by TLS.
func NewTLS(o TLSOptions) Network {
	n := tlsNetwork{o}
	return newSystemNetwork(o.TCP.Resolver, n.listen, n.dial)
}

type tlsNetwork struct{ opts TLSOptions }

func (n tlsNetwork) listen(address string) (engine.Acceptor, error) {
	config := n.opts.Source.Server()
	negotiation := engine.Negotiation{FirstByte: handshakeTimeout, Timeout: handshakeTimeout, Watch: n.opts.Source.Watch}
	if n.opts.AcceptPlain {
		negotiation.FirstByte = cmp.Or(n.opts.FirstByte, handshakeTimeout)
	}
	return n.opts.TCP.listen(address, func(t engine.Transport) engine.Transport {
		return negotiation.Accept(t, func(wire net.Conn, first byte) (*tls.Conn, []byte, error) { return n.accept(config, wire, first) })
	})
}

// accept is the handshake of an accepted connection; see engine.Negotiate.
func (n tlsNetwork) accept(config *tls.Config, wire net.Conn, first byte) (*tls.Conn, []byte, error) {
	if n.opts.AcceptPlain && first != recordHandshake {
		return n.opts.TCP.SASL.acceptPlain(wire, first)
	}
	conn := tls.Server(wire, config)
	if err := conn.Handshake(); err != nil {
		if errors.As(err, &tls.RecordHeaderError{}) {
			_, _ = wire.Write(notEncrypted)
		}
		return nil, nil, err
	}
	unread, err := n.opts.TCP.SASL.accept(conn)
	return conn, unread, err
}

func (n tlsNetwork) dial(address, resolved string, timeout time.Duration, done func(engine.Transport, error)) {
	if n.opts.DialPlain {
		tcpNetwork{n.opts.TCP}.dial(address, resolved, timeout, done)
		return
	}
	dialTCP(address, resolved, timeout, n.opts.TCP, func(ctx context.Context, c *net.TCPConn) (engine.Transport, error) {
		return engine.Negotiation{Watch: n.opts.Source.Watch}.Dial(c, func(wire net.Conn) (*tls.Conn, error) {
			conn, err := n.greet(ctx, address, wire)
			if err != nil {
				return nil, fmt.Errorf("TLS: %w", tlsWords(err))
			}
			return conn, n.opts.TCP.SASL.dial(ctx, address, conn)
		})
	}, done)
}

func (n tlsNetwork) greet(ctx context.Context, address string, c net.Conn) (*tls.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(c, n.opts.Source.ClientAt(ctx, host, c.RemoteAddr()))
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return conn, nil
}
