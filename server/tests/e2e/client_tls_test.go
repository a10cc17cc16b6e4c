package e2e_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// secureServer is a server with a TLS port, together with the CA for its clients.
type secureServer struct {
	*servertest.Member
	t  *testing.T
	by *issuer
}

func startSecure(t *testing.T, keys ...string) *secureServer {
	t.Helper()
	s := &secureServer{t: t, by: newIssuer(t, "authority")}
	dir := t.TempDir()
	key, trust := filepath.Join(dir, "server.pem"), filepath.Join(dir, "trust.pem")
	writeFile(t, key, s.by.keys("server"))
	writeFile(t, trust, s.by.trust())
	base := []string{
		"secureClientPort=0", "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location=" + key, "ssl.trustStore.location=" + trust,
	}
	s.Member = servertest.Standalone(t, append(base, keys...)...)
	return s
}

// settings returns the TLS configuration of a client with a certificate from the given issuer.
func (s *secureServer) settings(by *issuer, name string) *tls.Config {
	s.t.Helper()
	file := []byte(by.keys(name))
	cert, err := tls.X509KeyPair(file, file)
	if err != nil {
		s.t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(s.by.cert)
	return &tls.Config{
		RootCAs: pool, ServerName: "127.0.0.1",
		// Otherwise crypto/tls withholds a certificate whose issuer the server does not accept.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &cert, nil },
	}
}

// dialSecure opens a TLS connection.
func dialSecure(t *testing.T, address string, config *tls.Config) (*servertest.Wire, error) {
	w := servertest.DialWire(t, address)
	c := tls.Client(w.Conn, config)
	return &servertest.Wire{Conn: c, T: t}, c.Handshake()
}

func (s *secureServer) dial(address string, config *tls.Config) *client.Client {
	s.t.Helper()
	return servertest.Connect(s.t, address, func(o *client.Options) {
		o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
		}
	})
}

// works writes and reads small values, and one that spans many TLS records.
func works(t *testing.T, c *client.Client, path string) {
	t.Helper()
	for i, size := range []int{0, 1, 16 << 10, 1_000_000} {
		node, data := path+number("-%d", i), bytes.Repeat([]byte{'a' + byte(i)}, size)
		if _, err := c.Create(servertest.Context(t), node, data, client.Persistent); err != nil {
			t.Fatal(err)
		}
		if got, _, err := c.Get(servertest.Context(t), node); err != nil || !bytes.Equal(got, data) {
			t.Fatalf("%s: %d bytes of %d, %v", node, len(got), size, err)
		}
	}
}

// The TLS port serves clients with a valid certificate and answers four-letter words, with each TLS version. Both ports serve the same
// data.
func TestClientsOverTLS(t *testing.T) {
	t.Parallel()
	s := startSecure(t)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		config := s.settings(s.by, "client")
		config.MinVersion, config.MaxVersion = version, version
		works(t, s.dial(s.Server().SecureClientAddress(), config), number("/v%x", version))
		w, err := dialSecure(t, s.Server().SecureClientAddress(), config)
		if err != nil {
			t.Fatal(err)
		}
		w.Send([]byte("ruok"))
		if answer, err := io.ReadAll(w); string(answer) != "imok" || err != nil {
			t.Errorf("ruok: %q, %v", answer, err)
		}
	}
	if _, err := s.Connect().Exists(servertest.Context(t), number("/v%x-0", tls.VersionTLS12)); err != nil {
		t.Error(err)
	}
}

// A server may have only a TLS port. It rejects clients without a certificate, with an untrusted certificate or without TLS, and logs
// the reason.
func TestTLSPortAlone(t *testing.T) {
	t.Parallel()
	s := startSecure(t, "clientPort=")
	address := s.Server().ClientAddress()
	if address != s.Server().SecureClientAddress() {
		t.Errorf("clients are told %s, and listened for at %s", address, s.Server().SecureClientAddress())
	}
	config := s.settings(s.by, "client")
	works(t, s.dial(address, config), "/x")
	config.GetClientCertificate = nil
	for _, c := range []struct {
		config *tls.Config
		says   string
	}{
		{config, "certificate"},
		{s.settings(newIssuer(t, "somebody else"), "client"), "unknown authority"},
	} {
		w, err := dialSecure(t, address, c.config)
		if err == nil { // with TLS 1.3, the client sees the rejection only on its first read
			_, err = w.Handshake(servertest.Timeout, 0, nil)
		}
		if err == nil {
			t.Errorf("a client was let in that the log should tell of: %s", c.says)
		}
		s.AwaitLog(c.says)
	}
	sessionless := servertest.DialWire(t, address)
	if _, err := sessionless.Handshake(servertest.Timeout, 0, nil); err == nil {
		t.Error("a client without TLS was let in")
	}
	s.AwaitLog("does not use TLS")
}

// With client.portUnification, one port accepts both TLS and plaintext.
func TestTLSAndPlaintextAtOnePort(t *testing.T) {
	t.Parallel()
	s := startSecure(t, "secureClientPort=", "secureClientPortAddress=", "client.portUnification=true")
	works(t, s.dial(s.Address(), s.settings(s.by, "client")), "/tls")
	works(t, s.Connect(), "/plain")
	if answer := s.Word("ruok"); answer != "imok" {
		t.Errorf("%q", answer)
	}
}

// If the keystore is unusable, startup fails with an error that names the configuration key and the file.
func TestWrongKeysOfTLSPort(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "server.pem")
	writeFile(t, file, "nothing")
	for _, c := range []struct{ key, file string }{{"ssl.keyStore.location", file}, {"ssl.keyStore.location", "/no/such/file.pem"}} {
		err := startError(t, "secureClientPort=0", "ssl.clientAuth=none", c.key+"="+c.file)
		if err == nil || !strings.Contains(err.Error(), c.key) || !strings.Contains(err.Error(), c.file) {
			t.Errorf("%v", err)
		}
	}
}

// A renewed certificate and new CAs take effect without a restart. An invalid file changes nothing.
func TestTLSPortTakesRenewedFiles(t *testing.T) {
	t.Parallel()
	s := startSecure(t, "ssl.clientHostnameVerification=true")
	conf := configOf(t, s.Member)
	key, trust := conf.ClientTLS.KeyStore, conf.ClientTLS.TrustStore
	shown := func(by *issuer) (serial string, err error) {
		w, err := dialSecure(t, s.Server().SecureClientAddress(), s.settings(by, "client"))
		if err != nil {
			return "", err
		}
		if _, err = w.Handshake(servertest.Timeout, 0, nil); err != nil {
			return "", err
		}
		return w.Conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
	}
	before, err := shown(s.by)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, key, "half a certif")
	servertest.Eventually(t, "the log reports a broken file", func() bool {
		_, _ = shown(s.by)
		return strings.Contains(s.Log(), "failed to reload")
	})
	if now, err := shown(s.by); now != before || err != nil {
		t.Errorf("after a broken file: certificate %s instead of %s, %v", now, before, err)
	}
	later := newIssuer(t, "later")
	writeFile(t, key, s.by.keys("server"))
	writeFile(t, trust, later.trust())
	servertest.Eventually(t, "both new files count", func() bool { now, err := shown(later); return err == nil && now != before })
	if _, err := shown(s.by); err == nil {
		t.Error("a client of the old authority was let in")
	}
}

// When there are too many silent connections or unfinished handshakes, the oldest are closed to make space for new clients.
func TestStrangersGiveWay(t *testing.T) {
	t.Parallel()
	s := startSecure(t, "maxSessionlessCnxns=3", "netty.server.outstandingHandshake.limit=2")
	port := s.Server().SecureClientAddress() // connections to one port are accepted in order
	silent := []*servertest.Wire{servertest.DialWire(t, port), servertest.DialWire(t, port), servertest.DialWire(t, port)}
	works(t, s.dial(port, s.settings(s.by, "client")), "/x")
	silent[0].MustEnd("the first of four that have said nothing")

	var half []*servertest.Wire
	for range 3 {
		w := servertest.DialWire(t, port)
		w.Send([]byte{22, 3, 1, 1, 0, 1}) // the header of a 256-byte record, and its first byte
		half = append(half, w)
	}
	half[0].MustEnd("the first of three handshakes that wait")
	s.AwaitLog("outstandingHandshake.limit")
	works(t, s.dial(port, s.settings(s.by, "client")), "/y")
}

// The server does not wait for the rest of a first frame that cannot be a connect request, and it recognizes a TLS handshake in its
// log.
func TestFirstFrameIsShort(t *testing.T) {
	t.Parallel()
	s := servertest.Standalone(t)
	for first, says := range map[string]string{
		"\x00\x01\x00\x00half":         "not a ConnectRequest",
		"\x16\x03\x01\x02\x00\x01\x00": "uses TLS on a plaintext port",
	} {
		w := servertest.DialWire(t, s.Address())
		w.Send([]byte(first))
		w.MustEnd(says)
		s.AwaitLog(says)
	}
}

// The subject of a client's certificate is its identity for ACLs, enforce.auth and the superuser setting.
func TestCertificatesAreIdentities(t *testing.T) {
	t.Parallel()
	s := startSecure(t, "X509AuthenticationProvider.superUser=CN=root", "enforce.auth.enabled=true",
		"enforce.auth.schemes=x509")
	port, ctx := s.Server().SecureClientAddress(), servertest.Context(t)
	amy, bob, root := s.dial(port, s.settings(s.by, "amy")), s.dial(port, s.settings(s.by, "bob")), s.dial(port, s.settings(s.by, "root"))
	if ids, err := amy.WhoAmI(ctx); err != nil || !slices.Contains(ids, messages.Identity{Scheme: "x509", ID: "CN=amy"}) {
		t.Errorf("amy is %v, %v", ids, err)
	}
	if _, err := amy.Create(ctx, "/amy", []byte("x"), client.Persistent); err != nil {
		t.Fatal(err)
	}
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"}}}
	if _, err := amy.SetACL(ctx, "/amy", acl, -1); err != nil {
		t.Fatal(err)
	}
	if got, _, err := amy.ACL(ctx, "/amy"); err != nil || len(got) != 1 || got[0].ID.ID != "CN=amy" {
		t.Errorf("auth became %v, %v", got, err)
	}
	if _, _, err := bob.Get(ctx, "/amy"); code(err) != messages.ErrNoAuth {
		t.Errorf("bob reads amy's node: %v", err)
	}
	if _, _, err := root.Get(ctx, "/amy"); err != nil {
		t.Errorf("the super user doesn't: %v", err)
	}
	if _, err := s.Connect().Exists(ctx, "/"); code(err) != messages.ErrSessionClosedNeedsAuth {
		t.Errorf("somebody without a certificate: %v", err)
	}
}
