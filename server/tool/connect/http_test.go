package connect

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/client"
)

// guarded is a handler that accepts only one user and counts requests.
type guarded struct{ asked int }

func (g *guarded) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if g.asked++; r.Header.Get("Authorization") != "digest ann:geheim" {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	_, _ = io.WriteString(w, "hello ann")
}

func annsCredentials() []client.Auth {
	return []client.Auth{{Scheme: "ip"}, {Scheme: "digest", Auth: []byte("ann:geheim")}}
}

func TestHTTPWithCredentials(t *testing.T) {
	ca := certtest.New(t, "authority")
	settings := func(string) *tls.Config { return &tls.Config{RootCAs: ca.Pool()} }
	secure := httptest.NewUnstartedServer(&guarded{})
	secure.TLS = &tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "127.0.0.1"))}}
	secure.StartTLS()
	defer secure.Close()
	plain := httptest.NewServer(&guarded{})
	defer plain.Close()
	for _, c := range []struct {
		url      string
		settings func(string) *tls.Config
	}{{plain.URL, nil}, {plain.URL, settings}, {secure.URL, settings}} {
		answer, err := NewHTTP(c.settings, annsCredentials).Get(c.url)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if string(text) != "hello ann" || err != nil {
			t.Errorf("%s: %s %q, %v", c.url, answer.Status, text, err)
		}
	}
	answer, err := NewHTTP(nil, annsCredentials).Get(secure.URL)
	if err == nil {
		answer.Body.Close()
	}
	if !errors.Is(err, client.ErrCertificate) {
		t.Errorf("without the authority: %v", err)
	}
}

// fakeNetwork is a transport on which every host is a guarded server.
type fakeNetwork struct{ guarded }

func (p *fakeNetwork) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, r)
	return w.Result(), nil
}

// TestPasswordsStayOffTheNetwork checks that a client with TLS settings sends a password in plaintext only to loopback.
func TestPasswordsStayOffTheNetwork(t *testing.T) {
	for _, c := range []struct {
		url       string
		encrypted bool
		asked     int
	}{
		{"http://zk1:8080/", true, 1}, {"https://zk1:8080/", true, 2}, {"http://zk1:8080/", false, 2}, {"http://[::1]:8080/", true, 2},
	} {
		network := &fakeNetwork{}
		request := httptest.NewRequest(http.MethodGet, strings.TrimSuffix(c.url, "/"), nil)
		request.Body = nil
		o := HTTPOptions{Credentials: annsCredentials}
		if c.encrypted {
			o.TLS = func(string) *tls.Config { return nil }
		}
		answer, err := (&authTransport{o: o, adminPorts: network}).RoundTrip(request)
		if err != nil || network.asked != c.asked {
			t.Errorf("%+v: asked %d times, %v", c, network.asked, err)
		}
		answer.Body.Close()
	}
}
