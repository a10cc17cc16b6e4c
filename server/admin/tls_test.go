package admin

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/config"
)

// startTLS starts the HTTP ports with certificates for all of them, plus the given zoo.cfg keys.
func startTLS(t *testing.T, authority *certtest.Authority, keys map[string]string) *Server {
	t.Helper()
	store := authority.Store(certtest.Named("server", "127.0.0.1"))
	all := map[string]string{
		"dataDir": t.TempDir(), "admin.serverPort": "0", "metricsProvider.httpHost": "127.0.0.1",
		"ssl.quorum.keyStore.location": store, "ssl.quorum.trustStore.location": authority.Trust(),
		"metricsProvider.ssl.keyStore.location": store, "metricsProvider.ssl.trustStore.location": authority.Trust(),
	}
	for k, v := range keys {
		all[k] = v
	}
	env := idleEnvironment(t)
	conf, warnings, err := config.Load("", nil, all)
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	env.Config = conf
	a, err := start(env)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(a.Close)
	return a
}

// fetch returns the status and body of a response, or 0 and the error if the handshake fails.
func fetch(t *testing.T, authority *certtest.Authority, url string, certificates ...tls.Certificate) (int, string) {
	t.Helper()
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: authority.Pool(), Certificates: certificates}, DisableKeepAlives: true,
	}
	answer, err := (&http.Client{Transport: transport}).Get(url)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Errorf("%s is cut off: %v", url, err)
	}
	return answer.StatusCode, string(text)
}

// TestAdminTLS checks that ZooKeeper's three TLS settings control which protocols and clients the admin port accepts.
func TestAdminTLS(t *testing.T) {
	authority := certtest.New(t, "authority")
	known, stranger := authority.TLS(certtest.Named("ops")), certtest.New(t, "authority").TLS(certtest.Named("ops"))
	for _, c := range []struct {
		keys                             map[string]string
		plain, secure, withCert, foreign int // status of /commands/conf; 0 if the handshake fails
	}{
		{map[string]string{}, 200, 0, 0, 0},
		{map[string]string{"admin.portUnification": "true"}, 200, 200, 200, 200},
		{map[string]string{"admin.forceHttps": "true"}, 400, 200, 200, 200},
		{map[string]string{"admin.forceHttps": "true", "admin.needClientAuth": "true"}, 400, 0, 200, 0},
		{map[string]string{"admin.portUnification": "true", "admin.needClientAuth": "true"}, 403, 0, 200, 0},
	} {
		a := startTLS(t, authority, c.keys)
		for _, way := range []struct {
			scheme string
			certs  []tls.Certificate
			want   int
		}{
			{"http", nil, c.plain}, {"https", nil, c.secure}, {"https", []tls.Certificate{known}, c.withCert},
			{"https", []tls.Certificate{stranger}, c.foreign},
		} {
			if got, text := fetch(t, authority, way.scheme+"://"+a.Address()+"/commands/conf", way.certs...); got != way.want {
				t.Errorf("%v, %s with %d certificates: %d, want %d: %s", c.keys, way.scheme, len(way.certs), got, way.want, text)
			}
		}
		if got, _ := fetch(t, authority, "http://"+a.Address()+"/healthz"); got != 503 && c.plain != 400 {
			t.Errorf("%v: a probe is answered %d", c.keys, got)
		}
		if n := a.env.Runtime.Metrics.InsecureAdmin.Load(); n != 2 && len(c.keys) > 0 {
			t.Errorf("%v: %d connections without TLS are counted, there were 2", c.keys, n)
		}
	}
}

// TestMetricsTLS checks that the metrics provider can use a TLS port alone, next to a plaintext port, or one port for both.
func TestMetricsTLS(t *testing.T) {
	authority := certtest.New(t, "authority")
	known := authority.TLS(certtest.Named("prometheus"))
	one, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = one.Close()
	_, port, _ := net.SplitHostPort(one.Addr().String())
	for _, c := range []struct {
		keys  map[string]string
		ports [][3]int // plain, secure, with a certificate
	}{
		{map[string]string{"metricsProvider.httpsPort": "0"}, [][3]int{{400, 0, 200}}},
		{
			map[string]string{"metricsProvider.httpsPort": "0", "metricsProvider.httpPort": "0", "metricsProvider.ssl.need.client.auth": "false"},
			[][3]int{{200, 0, 0}, {400, 200, 200}},
		},
		{map[string]string{"metricsProvider.httpsPort": port, "metricsProvider.httpPort": port}, [][3]int{{200, 0, 200}}},
	} {
		c.keys["metricsProvider.className"], c.keys["admin.enableServer"] = "prometheus", "false"
		a := startTLS(t, authority, c.keys)
		if len(a.ports) != len(c.ports) {
			t.Fatalf("%v: %d ports are open, want %d", c.keys, len(a.ports), len(c.ports))
		}
		for i, want := range c.ports {
			address := a.ports[i].listener.Addr().String() + "/metrics"
			plain, _ := fetch(t, authority, "http://"+address)
			secure, _ := fetch(t, authority, "https://"+address)
			proved, _ := fetch(t, authority, "https://"+address, known)
			if got := [3]int{plain, secure, proved}; got != want {
				t.Errorf("%v, port %d: %v, want %v", c.keys, i, got, want)
			}
		}
		a.Close()
	}
}

// TestRenewedCertificate checks that the next connection uses a renewed certificate.
func TestRenewedCertificate(t *testing.T) {
	authority := certtest.New(t, "authority")
	store := authority.Store(certtest.Named("old", "127.0.0.1"))
	a := startTLS(t, authority, map[string]string{"admin.forceHttps": "true", "ssl.quorum.keyStore.location": store})
	shown := func() string {
		c, err := tls.Dial("tcp", a.Address(), &tls.Config{RootCAs: authority.Pool()})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return c.ConnectionState().PeerCertificates[0].Subject.CommonName
	}
	if got := shown(); got != "old" {
		t.Fatalf("the certificate of %s", got)
	}
	renewed, err := os.ReadFile(authority.Store(certtest.Named("new", "127.0.0.1")))
	if err == nil {
		err = os.WriteFile(store, renewed, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := shown(); got != "new" {
		t.Errorf("after the renewal the certificate of %s is shown", got)
	}
}

// TestWrongStore checks that the error names the key and the file, but never the password.
func TestWrongStore(t *testing.T) {
	env := idleEnvironment(t)
	conf, _, err := config.Load("", nil, map[string]string{
		"dataDir": t.TempDir(), "admin.serverPort": "0", "admin.forceHttps": "true",
		"ssl.quorum.keyStore.location": "/no/such.pem", "ssl.quorum.keyStore.password": "hunter2",
	})
	if err != nil {
		t.Fatal(err)
	}
	env.Config = conf
	a, err := start(env)
	if err == nil {
		a.Close()
		t.Fatal("a port for TLS is open without a certificate")
	}
	if text := err.Error(); !strings.Contains(text, "ssl.quorum.keyStore.location") || !strings.Contains(text, "/no/such.pem") ||
		strings.Contains(text, "hunter2") {
		t.Error(text)
	}
}
