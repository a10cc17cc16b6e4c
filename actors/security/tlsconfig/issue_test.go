package tlsconfig_test

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

// issuer creates certificates and their files.
type issuer struct{ *certtest.Authority }

func newIssuer(t testing.TB, name string) *issuer { return &issuer{certtest.New(t, name)} }

// trust returns a truststore with this issuer's certificate.
func (i *issuer) trust() tlsconfig.Store { return tlsconfig.Store{Path: i.Trust()} }

// store returns a keystore with a new key whose certificate is valid for hosts.
func (i *issuer) store(name string, hosts ...string) tlsconfig.Store {
	return tlsconfig.Store{Path: i.Store(certtest.Named(name, hosts...))}
}

func newSource(t testing.TB, o tlsconfig.Options) *tlsconfig.Source {
	t.Helper()
	s, err := tlsconfig.New(o)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// connect opens a loopback connection. It returns the error of each side and the client's connection state.
func connect(t testing.TB, server, client *tls.Config) (accepts, dials error, seen tls.ConnectionState) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	accepted := make(chan error, 1)
	go func() {
		raw, err := l.Accept()
		if err == nil {
			conn := tls.Server(raw, server)
			if err = conn.Handshake(); err == nil {
				_, err = conn.Write([]byte("!"))
			}
			_ = conn.Close()
		}
		accepted <- err
	}()
	raw, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = raw.SetDeadline(time.Now().Add(time.Minute))
	conn := tls.Client(raw, client)
	if dials = conn.Handshake(); dials == nil {
		_, dials = conn.Read(make([]byte, 1)) // with TLS 1.3, the client learns only now that its certificate was rejected
	}
	seen = conn.ConnectionState()
	_ = conn.Close()
	return <-accepted, dials, seen
}
