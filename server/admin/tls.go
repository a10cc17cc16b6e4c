package admin

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// portTLS holds the TLS settings of a port. The first byte from a client shows whether it uses TLS.
type portTLS struct {
	source   *tlsconfig.Source
	force    bool // plaintext requests are rejected
	needCert bool // a client certificate is required
}

// scheme returns the URL scheme of the port.
func (t *portTLS) scheme() string {
	if t != nil && t.force {
		return "https"
	}
	return "http"
}

// tlsListener defers the detection of TLS and of a PROXY header to each connection's first read, so that a slow client cannot block Accept.
type tlsListener struct {
	net.Listener
	source *tlsconfig.Source // nil if the port has no TLS
	plain  func()            // called for each plaintext connection
	failed func(client net.Addr, err error)
}

// Accept implements net.Listener.
func (l *tlsListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &sniffConn{Conn: c, l: l}, nil
}

// sniffConn is a TLS or plaintext connection, depending on its first byte. The HTTP server reads before it writes, so its header
// timeout also limits the handshake.
type sniffConn struct {
	net.Conn // the socket, for deadlines, addresses and Close
	l        *tlsListener
	chosen   atomic.Pointer[net.Conn] // nil until the first byte arrives
	unwatch  atomic.Pointer[func()]   // nil unless a TLS handshake has succeeded
}

// Read implements net.Conn.
func (c *sniffConn) Read(b []byte) (int, error) {
	if chosen := c.chosen.Load(); chosen != nil {
		return (*chosen).Read(b)
	}
	n, err := c.Conn.Read(b)
	if n == 0 {
		return 0, err
	}
	first := bytes.Clone(b[:n])
	if engine.IsProxyHeader(first) {
		c.l.failed(c.RemoteAddr(), engine.ErrProxyHeader)
		return 0, io.EOF
	}
	var chosen net.Conn = &prefixedConn{c.Conn, io.MultiReader(bytes.NewReader(first), c.Conn)}
	if first[0] == engine.RecordHandshake && c.l.source != nil {
		secure := tls.Server(chosen, c.l.source.Server())
		if err := secure.Handshake(); err != nil {
			c.l.failed(c.RemoteAddr(), err)
			return 0, io.EOF // the HTTP server closes the connection silently on EOF
		}
		c.unwatch.Store(new(c.l.source.Watch(secure.ConnectionState().PeerCertificates, func(error) { _ = c.Conn.Close() })))
		chosen = secure
	} else {
		c.l.plain()
	}
	c.chosen.Store(&chosen)
	return chosen.Read(b)
}

// Write implements net.Conn.
func (c *sniffConn) Write(b []byte) (int, error) {
	if chosen := c.chosen.Load(); chosen != nil {
		return (*chosen).Write(b)
	}
	return 0, net.ErrClosed // it is not known whether the client uses TLS until it has sent a byte
}

// Close implements net.Conn. Over TLS it first sends close_notify, which tells the peer that the response was not truncated.
func (c *sniffConn) Close() error {
	if unwatch := c.unwatch.Load(); unwatch != nil {
		(*unwatch)()
	}
	if chosen := c.chosen.Load(); chosen != nil {
		return (*chosen).Close()
	}
	return c.Conn.Close()
}

// CloseWrite lets net/http end its response before it closes a plaintext connection with unread input.
func (c *sniffConn) CloseWrite() error {
	if tcp, ok := c.Conn.(*net.TCPConn); ok && c.l.source == nil {
		return tcp.CloseWrite()
	}
	return nil
}

// prefixedConn replays bytes that were already read from a connection.
type prefixedConn struct {
	net.Conn
	in io.Reader
}

// Read implements net.Conn.
func (c *prefixedConn) Read(b []byte) (int, error) {
	return c.in.Read(b)
}

type connKey struct{}

// rememberConn stores the connection in the context of its requests.
func rememberConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(access.WithConnection(ctx), connKey{}, c)
}

// secured sets r.TLS for requests over TLS. The HTTP server does that itself only for a *tls.Conn, not for a sniffConn that wraps one.
// The handler also rejects plaintext requests if the port requires TLS.
func (t *portTLS) secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connKey{}).(*sniffConn); ok {
			if chosen := c.chosen.Load(); chosen != nil {
				if secure, ok := (*chosen).(*tls.Conn); ok {
					state := secure.ConnectionState()
					if len(state.PeerCertificates) > 0 { // the handshake has verified them; see tlsconfig.Source.Server
						state.VerifiedChains = [][]*x509.Certificate{state.PeerCertificates[:1]}
					}
					r.TLS = &state
				}
			}
		}
		if r.TLS == nil && t.force {
			w.Header().Set("Connection", "close")
			errcode.HTTPSOnly.SetHeader(w)
			http.Error(w, "this port accepts only HTTPS", http.StatusBadRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// SecureLikeAdminPort gives an HTTP server that holds the admin port before the admin server starts the TLS settings of that port. It
// returns the listener to serve on.
func SecureLikeAdminPort(c *config.Config, h *http.Server, l net.Listener) (net.Listener, error) {
	if !c.AdminTLS.Used() {
		return l, nil
	}
	source, err := c.AdminTLSSource(func(error) {}) // the admin server reports the state of the files
	if err != nil {
		return nil, err
	}
	h.Handler, h.ConnContext = (&portTLS{force: c.AdminTLS.Force}).secured(h.Handler), rememberConn
	return &tlsListener{Listener: l, source: source, plain: func() {}, failed: func(net.Addr, error) {}}, nil
}

// handshakeFailed logs the client and the cause of a failed TLS handshake, or its PROXY header.
func (a *Server) handshakeFailed(client net.Addr, err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) {
		return // the client only checked whether the port is open
	}
	address, _, _ := net.SplitHostPort(client.String())
	if errors.Is(err, engine.ErrProxyHeader) {
		engine.Limited(a.env.Runtime).On(&a.log, zerolog.WarnLevel, "admin PROXY").Str("client", address).Msgf("an HTTP port %v", err)
		return
	}
	engine.Limited(a.env.Runtime).On(&a.log, zerolog.WarnLevel, "admin TLS").Str("client", address).
		Msg("TLS handshake failed on an HTTP port: " + strings.TrimPrefix(err.Error(), "tls: "))
}

// adminTLS returns the TLS settings of the admin port, or nil if it does not use TLS.
func (a *Server) adminTLS() (*portTLS, error) {
	t := a.env.Config.AdminTLS
	if !t.Used() {
		return nil, nil
	}
	source, err := a.env.Config.AdminTLSSource(a.reloaded("admin.serverPort"))
	if err != nil {
		return nil, err
	}
	source.ReportOmitted(a.omitted)
	a.env.Certificates.AddHTTP("admin", source)
	return &portTLS{source: source, force: t.Force, needCert: t.NeedClient}, nil
}

// metricsTLS returns the TLS settings of the metrics provider's HTTPS port.
func (a *Server) metricsTLS() (*portTLS, error) {
	c := a.env.Config
	source, err := c.MetricsTLSSource(a.reloaded("metricsProvider.httpsPort"))
	if err != nil {
		return nil, err
	}
	source.ReportOmitted(a.omitted)
	a.env.Certificates.AddHTTP("metrics", source)
	force := !c.MetricsShare()
	return &portTLS{source: source, force: force, needCert: force && c.AdminTLS.MetricsNeedClient}, nil
}

// omitted logs a certificate in a port's truststore that is not trusted.
func (a *Server) omitted(err error) {
	a.log.Warn().Err(err).Msg("ignoring a certificate in the truststore; callers that depend on it are rejected")
}

// reloaded returns a function that logs the result of reloading a port's certificates.
func (a *Server) reloaded(key string) func(error) {
	return func(err error) {
		if err != nil {
			a.log.Error().Err(err).Msgf("failed to reload the certificates for %s; keeping the previous ones", key)
			return
		}
		a.log.Info().Msgf("reloaded the certificates for %s; new connections use them", key)
	}
}
