package connect

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/internal/peeruser"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// operatorIdleTimeout is how long an unused connection to a client port stays open. It is short, because the connection counts toward the
// server's limit for clients from this machine.
const operatorIdleTimeout = 5 * time.Second

// HTTPOptions holds the settings of a client for operator requests.
type HTTPOptions struct {
	// TLS applies to client ports and to HTTPS. If it is nil, client ports use plaintext and HTTPS uses the system defaults.
	TLS func(host string) *tls.Config
	// SASL authenticates connections to client ports. It may be nil.
	SASL sasl.Mechanism
	// Credentials returns the current credentials, of which the first digest credential is used. It may be nil.
	Credentials func() []client.Auth
	// NamedAdmin means that the user has named an admin port. Only then is the password of --sasl-user sent to admin ports, as HTTP Basic
	// credentials, because DIGEST-MD5 otherwise never reveals the password to a server.
	NamedAdmin bool
	// Dial opens all connections, without a proxy. If it is nil, they use TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// NewHTTP creates a client for operator requests that does not use SASL. See HTTPOptions.Client.
func NewHTTP(settings func(host string) *tls.Config, credentials func() []client.Auth) *http.Client {
	return HTTPOptions{TLS: settings, Credentials: credentials}.Client()
}

// Client creates a client for operator requests to admin ports and client ports.
//
// A client port receives the credentials with every request, as it does in a session. An admin port receives them only if it demands
// authentication. If TLS settings exist, the client never sends a password in plaintext to another machine, because a user who configures
// TLS expects passwords to be encrypted. The client does not follow redirects, so the password reaches only the requested server.
func (o HTTPOptions) Client() *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableCompression = true // a proxy that compresses drops the length of a backup, and delays streams
	dial := new(net.Dialer).DialContext
	if o.Dial != nil {
		dial = func(ctx context.Context, _, address string) (net.Conn, error) { return o.Dial(ctx, address) }
		transport.DialContext = dial
		transport.Proxy = nil
	}
	transport.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		var config *tls.Config
		if o.TLS != nil {
			config = o.TLS(host)
		}
		return client.Secure(ctx, conn, address, config)
	}
	clientPorts := &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			conn, err := client.DialOperator(ctx, address, client.Options{TLS: o.TLS, SASL: o.SASL, Dial: o.Dial})
			if err != nil {
				return nil, err
			}
			return peeruser.Announce(conn), nil
		},
		IdleConnTimeout: operatorIdleTimeout, ExpectContinueTimeout: transport.ExpectContinueTimeout, DisableCompression: true,
	}
	return &http.Client{
		Transport:     &authTransport{o, transport, clientPorts},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// authTransport chooses the kind of port for a request and adds the credentials.
type authTransport struct {
	o                       HTTPOptions
	adminPorts, clientPorts http.RoundTripper
}

// CloseIdleConnections closes the unused connections to client ports, which count toward a server's connection limits.
func (t *authTransport) CloseIdleConnections() {
	(&http.Client{Transport: t.clientPorts}).CloseIdleConnections()
}

// RoundTrip implements http.RoundTripper.
func (t *authTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme == adminport.Scheme {
		r = r.Clone(r.Context())
		r.URL.Scheme = "http"
		if header := cmp.Or(r.Header.Get("Authorization"), t.digest()); header != "" {
			r.Header.Set("Authorization", header)
		}
		return t.clientPorts.RoundTrip(r)
	}
	resp, err := t.sendAnonymously(r)
	if err != nil || resp.StatusCode != http.StatusUnauthorized || r.Body != nil && r.GetBody == nil || r.Header.Get("Authorization") != "" {
		return resp, err
	}
	header := cmp.Or(t.digest(), t.basic())
	if header == "" || adminport.IsAnonymous(r.Context()) || (t.o.TLS != nil && r.URL.Scheme != "https" && !isLoopback(r.URL.Hostname())) {
		return resp, nil
	}
	_ = resp.Body.Close() // only the status was needed
	again := r.Clone(r.Context())
	if r.GetBody != nil {
		if again.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
	again.Header.Set("Authorization", header)
	return t.sendToAdminPort(again)
}

// sendAnonymously makes the first attempt of a request. A reverse proxy consumes a body before the server can demand credentials, so a
// request without a body first checks whether a named port demands them.
func (t *authTransport) sendAnonymously(r *http.Request) (*http.Response, error) {
	if t.o.NamedAdmin && r.Header.Get("Expect") != "" && r.Header.Get("Authorization") == "" && t.digest()+t.basic() != "" {
		probe := &http.Request{Method: http.MethodOptions, URL: r.URL, Header: http.Header{}}
		resp, err := t.sendToAdminPort(probe.WithContext(r.Context()))
		if err != nil || resp.StatusCode == http.StatusUnauthorized {
			return resp, err
		}
		_ = resp.Body.Close() // only the status was needed
	}
	return t.sendToAdminPort(r)
}

// sendToAdminPort names the proxy, if there is one, in an error. It turns a proxy's refusal into an error, because callers would take it
// for the server's. A server's denials have the header nosniff, and its failures are plain text or JSON.
func (t *authTransport) sendToAdminPort(r *http.Request) (*http.Response, error) {
	transport, ok := t.adminPorts.(*http.Transport)
	if !ok || transport.Proxy == nil {
		return t.adminPorts.RoundTrip(r)
	}
	proxy, _ := transport.Proxy(r) // RoundTrip returns the same error
	if proxy == nil {
		return transport.RoundTrip(r)
	}
	if r.URL.Scheme == "https" && t.o.TLS != nil {
		// In a tunnel, net/http uses TLSClientConfig instead of DialTLSContext. The settings depend on the host, so each request gets its
		// own transport.
		transport = transport.Clone()
		transport.TLSClientConfig = t.o.TLS(r.URL.Hostname()).Clone()
		transport.DisableKeepAlives, transport.ForceAttemptHTTP2 = true, false
	}
	resp, err := transport.RoundTrip(r)
	if err == nil {
		status, kind := resp.StatusCode, resp.Header.Get("Content-Type")
		denied := status == http.StatusProxyAuthRequired || (status == http.StatusForbidden && resp.Header.Get("X-Content-Type-Options") == "")
		failed := status >= http.StatusInternalServerError && (kind == "" || strings.HasPrefix(kind, "text/html"))
		if resp.TLS != nil || (!denied && !failed) {
			return resp, nil
		}
		err = errors.Join(errors.New(resp.Status), resp.Body.Close())
	}
	return nil, fmt.Errorf("the request through the proxy %s (%s_proxy) failed: %w; to connect directly, add %s to NO_PROXY",
		proxy.Host, r.URL.Scheme, err, r.URL.Hostname())
}

// digest returns the Authorization header for the first digest credential, or "" if there is none.
func (t *authTransport) digest() string {
	if t.o.Credentials == nil {
		return ""
	}
	for _, a := range t.o.Credentials() {
		if a.Scheme == messages.SchemeDigest {
			return a.Scheme + " " + string(a.Auth)
		}
	}
	return ""
}

// basic returns the Authorization header for the SASL user's password, or "" if it must not be sent.
func (t *authTransport) basic() string {
	user, ok := t.o.SASL.(*passwordLogin)
	if !ok || !t.o.NamedAdmin {
		return ""
	}
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user.name+":"+user.password))
}

func isLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
