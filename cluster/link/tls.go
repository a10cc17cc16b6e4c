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
	// Source, if it is set, has the files and the rules, and the fields from CertFile to MaxVersion have no effect.
	Source *tlsconfig.Source
	// CertFile is this server's certificate, with those between it and the authority behind it; KeyFile its key, which may be
	// in the same file. It is shown to whom this server dials and to who dials it, so it must be good for both (or for anything).
	// Both files are PEM; CertFile may also be PKCS12 or JKS with the key in it, without a password.
	CertFile, KeyFile string
	// CAFile holds the authorities that the other side's certificate must come from, or such certificates themselves.
	// Whoever has one of theirs is let in, so it should be an authority for this ensemble alone.
	CAFile string
	// CheckHostname demands that the certificate of a server that is dialled names the host of the address. CheckClient
	// demands of the certificate of who dials that it names where it comes from: one of Known, which may be called on any
	// goroutine, the address, or a name that the address is resolved back to.
	CheckHostname, CheckClient bool
	Known                      func() []string
	// Dialler is what whoever dials must show.
	Dialler DiallerProof
	// MinVersion and MaxVersion bound the version of TLS; 0: 1.2, and the newest.
	MinVersion, MaxVersion uint16
	// AcceptPlain lets in who dials without TLS, DialPlain dials without: for as long as an ensemble is on its way from the
	// one to the other.
	AcceptPlain, DialPlain bool
	// FirstByte bounds the wait for what tells the one from the other, where both are accepted; 0: the link's own limit does.
	FirstByte time.Duration
	TCP       TCPOptions
}

// DiallerProof is how who dials proves to be a server of the ensemble.
type DiallerProof uint8

const (
	NeedCertificate DiallerProof = iota // nobody is let in without a good one
	WantCertificate                     // one that is shown must be good, none will do
	NoCertificate                       // none is asked for
)

var clientAuth = [...]tls.ClientAuthType{tls.RequireAndVerifyClientCert, tls.VerifyClientCertIfGiven, tls.NoClientCert}

// What can be wrong with the files. Errors of NewTLS wrap one of them.
var (
	ErrCertificate = tlsconfig.ErrKey
	ErrAuthorities = tlsconfig.ErrTrust
)

// NewTLS is the real network, encrypted by TLS 1.2 or newer, where both sides show a certificate. It reads the files
// once, so that a mistake in them is found at the start; errors name the file.
func NewTLS(o TLSOptions) (Network, error) {
	if o.Source == nil {
		source, err := o.source()
		if err != nil {
			return nil, err
		}
		o.Source = source
	}
	n := tlsNetwork{o}
	return newSystemNetwork(o.TCP.Resolver, n.listen, n.dial), nil
}

type tlsNetwork struct{ opts TLSOptions }

func (o TLSOptions) source() (*tlsconfig.Source, error) {
	switch {
	case o.CertFile == "":
		return nil, fmt.Errorf("%w: no file is configured", ErrCertificate)
	case o.CAFile == "": // the system's let in too many
		return nil, fmt.Errorf("%w: no file is configured", ErrAuthorities)
	}
	return tlsconfig.New(tlsconfig.Options{
		Key: tlsconfig.Store{Path: o.CertFile, KeyPath: o.KeyFile}, Trust: tlsconfig.Store{Path: o.CAFile},
		MinVersion: o.MinVersion, MaxVersion: o.MaxVersion, ClientAuth: clientAuth[o.Dialler],
		SkipHostname: !o.CheckHostname, CheckClient: o.CheckClient, Known: o.Known, ReverseLookup: true, Reload: true,
	})
}

func (n tlsNetwork) listen(address string) (engine.Acceptor, error) {
	config := n.opts.Source.ZooKeeperServer()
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
