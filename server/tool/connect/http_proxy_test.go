package connect

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestErrorsNameTheProxy(t *testing.T) {
	for _, c := range []struct {
		scheme    string
		status    int
		forwarded bool // the response is the server's
	}{
		{"http", 403, false}, {"http", 407, false}, {"http", 502, false}, {"http", 503, false}, {"https", 403, false},
		{"http", 200, true}, {"http", 401, true}, {"http", 403, true}, {"http", 503, true},
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if c.forwarded {
				http.Error(w, "from the server", c.status)
			} else {
				w.WriteHeader(c.status)
			}
		}))
		t.Cleanup(proxy.Close)
		address, h := proxy.Listener.Addr().String(), HTTPOptions{}.Client()
		transport := h.Transport.(*authTransport).adminPorts.(*http.Transport)
		transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: address, User: url.User("secret")})
		resp, err := h.Get(c.scheme + "://" + address)
		if err == nil {
			_ = resp.Body.Close()
		} else if text := err.Error(); !strings.Contains(text, "proxy "+address) || strings.Contains(text, "secret") {
			t.Errorf("%+v: got %v", c, err)
		}
		if (err == nil) != c.forwarded {
			t.Errorf("%+v: got the error %v", c, err)
		}
	}
}

// tunnelTo returns a proxy that connects every tunnel to one address.
func tunnelTo(address string) *httptest.Server {
	return httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		far, err := net.Dial("tcp", address)
		if err != nil {
			return
		}
		defer far.Close()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer near.Close()
		_, _ = io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(far, near) }()
		_, _ = io.Copy(near, far)
	}))
}

func TestTunnelUsesTheTLSSettings(t *testing.T) {
	ca, public := certtest.New(t, "ensemble"), certtest.New(t, "public")
	revoked, key := ca.Issue(certtest.Named("zk1", "zk1.test"))
	source, err := tlsconfig.New(tlsconfig.Options{
		Trust: tlsconfig.Store{Path: ca.Trust()}, Key: tlsconfig.Store{Path: ca.Store(certtest.Named("ann"))},
		CRLFile: ca.Write("crl.pem", certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{}, revoked))),
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, certificate := range map[string]tls.Certificate{
		"trusted":      ca.TLS(certtest.Named("zk1", "zk1.test")),
		"a public CA":  public.TLS(certtest.Named("zk1", "zk1.test")),
		"another host": ca.TLS(certtest.Named("zk2", "zk2.test", "127.0.0.1")),
		"revoked":      {Certificate: [][]byte{revoked.Raw}, PrivateKey: key},
	} {
		for scheme, start := range map[string]func(*httptest.Server){"http": (*httptest.Server).Start, "https": (*httptest.Server).StartTLS} {
			t.Run(name+" through "+scheme, func(t *testing.T) {
				var reached, identified atomic.Bool
				server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
					reached.Store(true)
					identified.Store(len(r.TLS.PeerCertificates) > 0)
				}))
				server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, ClientAuth: tls.RequestClientCert}
				server.StartTLS()
				defer server.Close()
				proxy := tunnelTo(server.Listener.Addr().String())
				proxy.TLS = &tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("proxy", "127.0.0.1"))}}
				start(proxy)
				defer proxy.Close()

				h := HTTPOptions{TLS: source.Client}.Client()
				transport := h.Transport.(*authTransport).adminPorts.(*http.Transport)
				transport.Proxy = http.ProxyURL(&url.URL{Scheme: scheme, Host: proxy.Listener.Addr().String()})
				transport.TLSClientConfig = &tls.Config{RootCAs: public.Pool()} // in place of the system's CAs
				resp, err := h.Get("https://zk1.test:8080")
				if err == nil {
					_ = resp.Body.Close()
				}
				if want := name == "trusted"; (err == nil) != want || reached.Load() != want || identified.Load() != want {
					t.Errorf("request received: %t, with a certificate: %t, error: %v", reached.Load(), identified.Load(), err)
				}
			})
		}
	}
}
