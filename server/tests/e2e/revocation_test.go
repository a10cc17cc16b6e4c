package e2e_test

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestRevocationClosesOpenConnections revokes first a client and then a member, while both are connected.
func TestRevocationClosesOpenConnections(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ca := certtest.New(t, "ours")
	trust := ca.Trust()
	revoke := func(keyStore string) {
		pair, err := tls.LoadX509KeyPair(keyStore, keyStore)
		if err != nil {
			t.Fatal(err)
		}
		crl := certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{}, pair.Leaf))
		if err := os.Rename(ca.Write("next.pem", certtest.PEM("CERTIFICATE", ca.Certificate.Raw)+crl), trust); err != nil {
			t.Fatal(err)
		}
	}
	e := servertest.New(t, servertest.Options{Voters: 2, Keys: servertest.Keys("sslQuorum=true", "client.portUnification=true",
		"ssl.trustStore.location="+trust, "ssl.quorum.trustStore.location="+trust)})
	var memberKey string
	for _, m := range e.Members {
		memberKey = ca.Store(certtest.Named(m.HostName(), "127.0.0.1"))
		m.Set("ssl.keyStore.location="+memberKey, "ssl.quorum.keyStore.location="+memberKey)
	}
	m := e.StartAll().Members[0]
	connect := func(keyStore string) *client.Client {
		pair, err := tls.LoadX509KeyPair(keyStore, keyStore)
		if err != nil {
			t.Fatal(err)
		}
		config := &tls.Config{RootCAs: ca.Pool(), ServerName: "127.0.0.1", Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
		return m.Connect(func(o *client.Options) { o.TLS = func(string) *tls.Config { return config } })
	}
	clientKey := ca.Store(certtest.Named("revoked", "127.0.0.1"))
	revoked, valid := connect(clientKey), connect(ca.Store(certtest.Named("valid", "127.0.0.1")))

	revoke(clientKey)
	servertest.Eventually(t, "the revoked client is disconnected", func() bool { return !revoked.State().Connected() })
	if err := valid.Sync(servertest.Context(t), "/"); err != nil {
		t.Errorf("the other client: %v", err)
	}
	revoke(memberKey)
	servertest.Eventually(t, "the other member loses its quorum", func() bool { return m.Mode() == "" })
}
