package gozk

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
)

// These tests belong to the interop suite "secure" and use its servers and credentials.

// dialTLS returns a dialer that presents the named certificate, or none for "".
func dialTLS(t *testing.T, certificate string) zk.Dialer {
	t.Helper()
	dir := os.Getenv("INTEROP_CREDENTIALS")
	authority, err := os.ReadFile(filepath.Join(dir, "authority.pem"))
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(authority)
	if certificate != "" {
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, certificate+".crt"), filepath.Join(dir, certificate+".key"))
		if err != nil {
			t.Fatal(err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return func(network, address string, timeout time.Duration) (net.Conn, error) {
		return tls.DialWithDialer(&net.Dialer{Timeout: timeout}, network, address, config)
	}
}

// dialSecure starts connecting to the server whose address is in the given environment variable.
func dialSecure(t *testing.T, variable string, dialer zk.Dialer) (*zk.Conn, <-chan zk.Event) {
	t.Helper()
	conn, events, err := zk.Connect([]string{os.Getenv(variable)}, 30*time.Second, zk.WithLogger(quiet{}), zk.WithDialer(dialer))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	return conn, events
}

// connectSecure is like dialSecure, but waits for the session.
func connectSecure(t *testing.T, variable string, dialer zk.Dialer) *zk.Conn {
	t.Helper()
	conn, events := dialSecure(t, variable, dialer)
	deadline := time.After(patience)
	for {
		select {
		case event := <-events:
			if event.State == zk.StateHasSession {
				return conn
			}
		case <-deadline:
			t.Fatalf("no session with %s within %v", variable, patience)
		}
	}
}

// owner returns the client's identity on the server, taken from the ACL of a node that it creates with the auth scheme.
func owner(t *testing.T, conn *zk.Conn) string {
	t.Helper()
	path, err := conn.Create("/gozk-", nil, zk.FlagEphemeral|zk.FlagSequence, zk.AuthACL(zk.PermAll))
	fails(t, "create", err, nil)
	acl, _, err := conn.GetACL(path)
	fails(t, "ACL", err, nil)
	equal(t, "number of owners", len(acl), 1)
	return acl[0].Scheme + ":" + acl[0].ID
}

func TestSecureTLS(t *testing.T) {
	t.Parallel()
	for _, server := range []string{"INTEROP_OPEN_TLS", "INTEROP_UNIFIED"} {
		conn := connectSecure(t, server, dialTLS(t, "amy"))
		equal(t, "owner", owner(t, conn), "x509:CN=amy,O=interop")
	}
}

func TestSecureTLSRejects(t *testing.T) {
	t.Parallel()
	for _, certificate := range []string{"", "stranger"} {
		_, events := dialSecure(t, "INTEROP_OPEN_TLS", dialTLS(t, certificate))
		// With TLS 1.3, the client's handshake completes before the server has verified its certificate.
		for tries := 0; tries < 2; {
			event := <-events
			if event.State == zk.StateHasSession {
				t.Fatalf("a client with the certificate %q has a session", certificate)
			}
			if event.State == zk.StateDisconnected {
				tries++
			}
		}
	}
}

func TestSecureDigest(t *testing.T) {
	t.Parallel()
	plain := connectSecure(t, "INTEROP_UNIFIED", net.DialTimeout)
	fails(t, "digest", plain.AddAuth("digest", []byte("amy:pw")), nil)
	want := zk.DigestACL(zk.PermAll, "amy", "pw")
	equal(t, "owner", owner(t, plain), "digest:"+want[0].ID)

	encrypted := connectSecure(t, "INTEROP_OPEN_TLS", dialTLS(t, "amy"))
	path, err := encrypted.Create("/gozk-", nil, zk.FlagEphemeral|zk.FlagSequence, want)
	fails(t, "create", err, nil)
	fails(t, "wrong digest", encrypted.AddAuth("digest", []byte("amy:wrong")), nil)
	_, _, err = encrypted.Get(path)
	fails(t, "get", err, zk.ErrNoAuth)
	fails(t, "digest", encrypted.AddAuth("digest", []byte("amy:pw")), nil)
	_, _, err = encrypted.Get(path)
	fails(t, "get", err, nil)
}
