package client_test

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// overTLS makes the fake server use TLS.
func (s *fakeServer) overTLS(config *tls.Config) {
	s.wrap = func(conn net.Conn) net.Conn { return tls.Server(conn, config) }
}

// trusting returns the TLS settings of a client that trusts the CA.
func trusting(a *certtest.Authority, own ...tls.Certificate) func(string) *tls.Config {
	return func(string) *tls.Config { return &tls.Config{RootCAs: a.Pool(), Certificates: own} }
}

func TestTLS(t *testing.T) {
	ca := certtest.New(t, "authority")
	s := newFakeServer(t)
	s.overTLS(&tls.Config{
		Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "127.0.0.1"))},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: ca.Pool(),
	})
	c, conn := open(t, s, client.Options{TLS: trusting(ca, ca.TLS(certtest.Named("ann")))})
	if peer := conn.Conn.(*tls.Conn).ConnectionState().PeerCertificates; len(peer) != 1 || peer[0].Subject.CommonName != "ann" {
		t.Fatalf("the server saw the certificates %v", peer)
	}
	c.DropConnection()
	s.accept().welcome(7, patience) // the next connection also uses TLS
}

// TestTLSErrors checks that each kind of TLS mismatch has its own error, which names the server and makes Connect fail even with Wait.
func TestTLSErrors(t *testing.T) {
	ca, other := certtest.New(t, "authority"), certtest.New(t, "authority")
	good := &tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "127.0.0.1"))}}
	elsewhere := &tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "b.example"))}}
	demanding := good.Clone()
	demanding.ClientAuth = tls.RequireAnyClientCert
	for name, c := range map[string]struct {
		server *tls.Config
		client func(string) *tls.Config
		want   error
		text   string
	}{
		"unknown authority":     {good, trusting(other), client.ErrCertificate, "unknown authority"},
		"other host":            {elsewhere, trusting(ca), client.ErrCertificate, "127.0.0.1"},
		"no client certificate": {demanding, trusting(ca), client.ErrClientCertificate, "certificate required"},
		"plaintext to TLS":      {good, nil, client.ErrTLSNeeded, ""},
		"TLS to plaintext":      {nil, trusting(ca), client.ErrNoTLS, ""},
	} {
		t.Run(name, func(t *testing.T) {
			addr := listen(t, func(conn net.Conn) {
				if c.server == nil {
					plaintextServer(conn)
					return
				}
				secured := tls.Server(conn, c.server)
				if err := secured.Handshake(); !errors.As(err, new(tls.RecordHeaderError)) {
					_, _ = io.Copy(io.Discard, conn) // until the client has read the alert
				}
			})
			for _, wait := range []bool{false, true} {
				_, err := client.Connect(testContext(t), client.Options{Servers: []string{addr}, TLS: c.client, Wait: wait})
				if !errors.Is(err, c.want) || !errors.Is(err, client.ErrNoServer) || !strings.Contains(err.Error(), c.text) ||
					!strings.HasPrefix(err.Error(), addr+": ") {
					t.Fatalf("error %v, want %v with %q", err, c.want, c.text)
				}
			}
		})
	}
}

// plaintextServer answers ruok and closes the connection on any other input.
func plaintextServer(conn net.Conn) {
	var first [4]byte
	if _, err := io.ReadFull(conn, first[:]); err == nil && string(first[:]) == "ruok" {
		_, _ = io.WriteString(conn, "imok")
	}
}

// listen serves each connection with f and then closes it.
func listen(t *testing.T, f func(net.Conn)) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				f(conn)
			}()
		}
	}()
	return ln.Addr().String()
}

// TestServerWithoutALeaderIsNoTLSPort checks that a server that closes every connection is not reported as a protocol mismatch.
func TestServerWithoutALeaderIsNoTLSPort(t *testing.T) {
	addr := listen(t, func(net.Conn) {})
	for _, settings := range []func(string) *tls.Config{nil, trusting(certtest.New(t, "authority"))} {
		_, err := client.Connect(testContext(t), client.Options{Servers: []string{addr}, TLS: settings})
		if !errors.Is(err, client.ErrNoServer) || errors.Is(err, client.ErrTLSNeeded) || errors.Is(err, client.ErrNoTLS) {
			t.Fatalf("error %v", err)
		}
	}
}

// TestPlaintextPortGetsNoTLSProbe checks that a plaintext client does not make a server without a leader log a TLS client.
func TestPlaintextPortGetsNoTLSProbe(t *testing.T) {
	var handshakes atomic.Int32
	addr := listen(t, func(conn net.Conn) {
		first := make([]byte, 4)
		if _, _ = io.ReadFull(conn, first); string(first) == "ruok" {
			_, _ = io.WriteString(conn, "imok")
		} else if first[0] == 22 {
			handshakes.Add(1)
		}
	})
	_, err := client.Connect(testContext(t), client.Options{Servers: []string{addr}})
	if !errors.Is(err, client.ErrNoServer) || handshakes.Load() != 0 {
		t.Errorf("%d TLS handshakes, error %v", handshakes.Load(), err)
	}
}

func TestUnusableServerIsSkipped(t *testing.T) {
	ca := certtest.New(t, "authority")
	s := newFakeServer(t)
	s.overTLS(&tls.Config{Certificates: []tls.Certificate{ca.TLS(certtest.Named("server", "127.0.0.1"))}})
	plain := listen(t, plaintextServer)
	c, conn := open(t, s, client.Options{Servers: []string{plain}, KeepOrder: true, TLS: trusting(ca)})
	done := inBackground(func() error { return c.Sync(testContext(t), "/") })
	h, _ := conn.expect(messages.OpSync)
	conn.reply(h.Xid, 1, messages.ErrOK, []byte{0, 0, 0, 1, '/'})
	waitFor(t, done, nil)
}
