package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"
)

// unusable is the error for a server that responds but is incompatible with the client's settings, so retrying does not help. Connect
// fails if it has tried all servers and every one is unusable.
type unusable struct {
	server string
	err    error
}

func (e *unusable) Error() string { return e.server + ": " + e.err.Error() }
func (e *unusable) Unwrap() error { return e.err }

// Is matches ErrNoServer and ErrUnfit without adding their text to the message.
func (e *unusable) Is(target error) bool { return target == ErrNoServer || target == ErrUnfit }

// mayPass reports whether a server is unusable only because of an outage: its TLS stack reported an internal error, or a service that the
// login needs, such as a KDC, was unreachable.
func mayPass(err error) bool {
	return errors.As(err, new(*net.OpError)) || errors.As(err, new(*net.DNSError)) || errors.Is(err, context.DeadlineExceeded) ||
		strings.HasSuffix(err.Error(), "tls: internal error") || // crypto/tls has no error type for alerts
		strings.Contains(err.Error(), "failed to communicate with KDC") // the Kerberos library does not wrap errors
}

// open dials one address of the server addr, and performs the TLS handshake if TLS is configured.
func (o *Options) open(ctx context.Context, addr, resolved string) (net.Conn, error) {
	conn, err := o.Dial(ctx, resolved)
	if err != nil || o.TLS == nil {
		return conn, err
	}
	return Secure(ctx, conn, addr, o.TLS(hostOf(addr)))
}

// Secure is a low-level function for programs that implement the protocol themselves; applications set Options.TLS. It performs the TLS
// handshake on a connection to a server, and closes the connection on failure. If settings has no ServerName, the certificate must match
// the host in addr.
func Secure(ctx context.Context, conn net.Conn, addr string, settings *tls.Config) (net.Conn, error) {
	if settings == nil {
		settings = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	settings = settings.Clone()
	if settings.ServerName == "" {
		settings.ServerName = hostOf(addr)
	}
	if check := settings.VerifyConnection; check != nil {
		settings.VerifyConnection = func(state tls.ConnectionState) error {
			if err := check(state); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
			}
			return nil
		}
	}
	secured := tls.Client(conn, settings)
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, explainTLS(addr, err)
	}
	return secured, nil
}

func hostOf(addr string) string {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return addr
	}
	return host
}

// explainTLS classifies the error of a failed TLS handshake.
func explainTLS(addr string, err error) error {
	var certificate *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	switch {
	case errors.As(err, &certificate):
		return &unusable{addr, fmt.Errorf("%w: %w", ErrCertificate, certificate.Err)}
	case errors.As(err, &record) && string(record.RecordHeader[:4]) == "HTTP":
		return &unusable{addr, ErrHTTP}
	case errors.As(err, &record):
		return &unusable{addr, ErrNoTLS}
	case hungUp(err):
		return &earlyEnd{addr, fmt.Errorf("TLS handshake: %w", ErrClosedByServer)}
	}
	return explainAlert(addr, fmt.Errorf("TLS handshake: %w", err))
}

// explainAlert converts a TLS alert from the server into a specific error.
func explainAlert(addr string, err error) error {
	var alert *net.OpError
	if !errors.As(err, &alert) || alert.Op != "remote error" { // crypto/tls has no error type for alerts
		return err
	}
	if strings.Contains(alert.Err.Error(), "certificate") {
		return &unusable{addr, fmt.Errorf("%w: %w", ErrClientCertificate, alert.Err)}
	}
	return &unusable{addr, fmt.Errorf("the server aborted the TLS handshake: %w", alert.Err)}
}

// earlyEnd is the error for a connection that the server closed without answering the client's first bytes.
type earlyEnd struct {
	server string
	err    error
}

func (e *earlyEnd) Error() string { return e.err.Error() }
func (e *earlyEnd) Unwrap() error { return e.err }

// hungUp reports whether err means that the server closed the connection without a reply.
func hungUp(err error) bool {
	return errors.Is(err, ErrClosedByServer) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// probeTimeout limits the probe that detects a port's protocol.
const probeTimeout = 2 * time.Second

// otherProtocol probes a server that closed the connection, to detect a TLS client on a plaintext port or the reverse. It returns nil
// if there is no such mismatch. The probe is needed because a closed connection is ambiguous: both kinds of port close connections that
// they cannot parse, and a server without a leader closes connections too.
func (o *Options) otherProtocol(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// The plaintext probe comes first, because a plaintext port would log a TLS handshake as a misconfigured client.
	plain := o.probe(ctx, addr, func(conn net.Conn) {
		// A server replies even if the word is not whitelisted. The newline fills a TLS record header, so a TLS port fails quickly.
		if _, err := io.WriteString(conn, "ruok\n"); err == nil {
			_, _ = conn.Read(make([]byte, 1))
		}
	})
	if acceptsPlaintext := plain.seen && !plain.isTLS(); acceptsPlaintext == (o.TLS == nil) {
		return nil
	}
	secure := o.probe(ctx, addr, func(conn net.Conn) {
		// The result of the handshake does not matter, because nothing is sent over this connection.
		_ = tls.Client(conn, &tls.Config{ServerName: hostOf(addr), MinVersion: tls.VersionTLS12}).HandshakeContext(ctx)
	})
	switch {
	case o.TLS == nil && secure.isTLS():
		return &unusable{addr, ErrTLSNeeded}
	case o.TLS != nil && !secure.isTLS(): // a port may accept both
		return &unusable{addr, ErrNoTLS}
	}
	return nil
}

// probe runs an exchange on a new connection and returns the first byte that the server sent, if any.
func (o *Options) probe(ctx context.Context, addr string, exchange func(net.Conn)) *firstByte {
	conn, err := o.Dial(ctx, addr)
	if err != nil {
		return &firstByte{}
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	answer := &firstByte{Conn: conn}
	exchange(answer)
	return answer
}

// firstByte records the first byte received on a connection.
type firstByte struct {
	net.Conn
	seen bool
	b    byte
}

func (f *firstByte) Read(p []byte) (int, error) {
	n, err := f.Conn.Read(p)
	if n > 0 && !f.seen {
		f.seen, f.b = true, p[0]
	}
	return n, err
}

// isTLS reports whether the first byte is one of the two TLS record types that can answer a ClientHello.
func (f *firstByte) isTLS() bool {
	const alert, handshake = 21, 22
	return f.seen && (f.b == alert || f.b == handshake)
}
