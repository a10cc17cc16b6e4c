package connect

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// NewHTTP creates a client for the servers' HTTP ports. HTTPS uses the same TLS settings as the client port, or the system defaults if
// settings is nil.
//
// If a server demands authentication, the client sends the first digest credential. If TLS settings exist, it never sends the password
// in plaintext to another machine, because a user who configures TLS expects passwords to be encrypted. The client does not follow
// redirects, so the password reaches only the requested server.
func NewHTTP(settings func(host string) *tls.Config, credentials func() []client.Auth) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		var config *tls.Config
		if settings != nil {
			config = settings(host)
		}
		return client.Secure(ctx, conn, address, config)
	}
	return &http.Client{
		Transport:     &authTransport{transport, credentials, settings != nil},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// authTransport retries a request with credentials if the server demands them.
type authTransport struct {
	http.RoundTripper
	credentials func() []client.Auth
	encrypted   bool // never send a password in plaintext
}

// RoundTrip implements http.RoundTripper.
func (t *authTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.RoundTripper.RoundTrip(r)
	if err != nil || resp.StatusCode != http.StatusUnauthorized || r.Body != nil && r.GetBody == nil || r.Header.Get("Authorization") != "" {
		return resp, err
	}
	if t.encrypted && r.URL.Scheme != "https" && !isLoopback(r.URL.Hostname()) {
		return resp, nil
	}
	for _, a := range t.credentials() {
		if a.Scheme == messages.SchemeDigest {
			resp.Body.Close()
			again := r.Clone(r.Context())
			if r.GetBody != nil {
				if again.Body, err = r.GetBody(); err != nil {
					return nil, err
				}
			}
			again.Header.Set("Authorization", a.Scheme+" "+string(a.Auth))
			return t.RoundTripper.RoundTrip(again)
		}
	}
	return resp, nil
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
