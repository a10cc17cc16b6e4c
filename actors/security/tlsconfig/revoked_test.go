package tlsconfig_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
)

// admits returns the server's error for a client certificate.
func admits(t *testing.T, server *tlsconfig.Source, key tls.Certificate) error {
	t.Helper()
	accepts, _, _ := connect(t, server.ZooKeeperServer(), &tls.Config{
		InsecureSkipVerify:   true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &key, nil },
	})
	return accepts
}

func leafOf(t *testing.T, key tls.Certificate) *x509.Certificate {
	t.Helper()
	leaf, err := x509.ParseCertificate(key.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	return leaf
}

func TestRevocationAppliesToNewAndOpenConnections(t *testing.T) {
	for _, place := range []string{"the truststore", "the CRL file", "another port"} {
		t.Run(place, func(t *testing.T) {
			ca, other := newIssuer(t, "ours"), newIssuer(t, "other")
			amy, bob, cyd := ca.TLS(certtest.Named("amy")), ca.TLS(certtest.Named("bob")), other.TLS(certtest.Named("cyd"))
			cas := certtest.PEM("CERTIFICATE", ca.Certificate.Raw) + certtest.PEM("CERTIFICATE", other.Certificate.Raw)
			crl := func(until time.Duration, revoked ...*x509.Certificate) string {
				return certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{NextUpdate: time.Now().Add(until)}, revoked...))
			}
			o := tlsconfig.Options{
				Key: ca.store("server"), Trust: tlsconfig.Store{Path: ca.Write("trust", cas)}, ClientAuth: tls.RequireAndVerifyClientCert, Reload: true,
			}
			strict := o
			strict.CRLFile = ca.Write("crl", crl(time.Hour))
			var uses tlsconfig.Uses
			if place == "another port" {
				uses.Add("clients", newSource(t, strict))
			} else if place == "the CRL file" {
				o = strict
			}
			server := newSource(t, o)
			uses.AddHTTP("metrics", server)
			var ended []string
			watch := func(name string, key tls.Certificate) func() {
				return server.Watch([]*x509.Certificate{leafOf(t, key)}, func(error) { ended = append(ended, name) })
			}
			watch("amy", amy)
			watch("bob", bob)
			watch("closed", amy)()
			if err := errors.Join(uses.Check(), admits(t, server, amy)); err != nil || ended != nil {
				t.Fatalf("before the revocation: %v, closed %v", err, ended)
			}

			if place == "the truststore" {
				ca.Write("trust", cas+crl(-time.Minute, leafOf(t, amy)))
			} else {
				ca.Write("crl", crl(time.Hour, leafOf(t, amy)))
			}
			if err := errors.Join(uses.Check(), uses.Check(), admits(t, server, bob)); err != nil || len(ended) != 1 || ended[0] != "amy" {
				t.Errorf("after the revocation: %v, closed %v", err, ended)
			}
			if err := admits(t, server, amy); !errors.Is(err, revocation.ErrRevoked) {
				t.Errorf("a revoked certificate: %v", err)
			}
			if err := admits(t, server, cyd); (err != nil) != (place == "the CRL file") {
				t.Errorf("a certificate whose CA has no CRL: %v", err)
			}
		})
	}
}

func TestMemberChecksItsCertificateAfterEachReload(t *testing.T) {
	ours, next := newIssuer(t, "ours"), newIssuer(t, "next")
	old, both := certtest.PEM("CERTIFICATE", ours.Certificate.Raw), certtest.PEM("CERTIFICATE", next.Certificate.Raw)
	source := newSource(t, tlsconfig.Options{
		Key: ours.store("zk1"), Trust: tlsconfig.Store{Path: ours.Write("trust", old)}, Members: true, Reload: true,
	})
	var uses tlsconfig.Uses
	uses.AddMember("members", source, func() []string { return nil })
	revoked := certtest.PEM("X509 CRL", ours.Revoke(&x509.RevocationList{NextUpdate: time.Now()}, source.Server().Certificates[0].Leaf))
	sums := map[string]bool{}
	for i, step := range []struct {
		trust    string
		rejected bool
	}{{old, false}, {old + both, false}, {both, true}, {both + old, false}, {old + revoked, true}} {
		ours.Write("trust", step.trust)
		if err := uses.Check(); (err != nil) != step.rejected {
			t.Errorf("step %d: %v", i, err)
		}
		sums[uses.Truststores()["members"]] = true
	}
	if len(sums) != 4 {
		t.Errorf("%d fingerprints for four different truststores", len(sums))
	}
}

func TestDERFiles(t *testing.T) {
	ca := newIssuer(t, "ours")
	cert, key := ca.Issue(certtest.Named("server", "localhost"))
	pkcs8, err1 := x509.MarshalPKCS8PrivateKey(key)
	sec1, err2 := x509.MarshalECPrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	file := func(name string, parts ...[]byte) string {
		var text string
		for _, part := range parts {
			text += string(part)
		}
		return ca.Write(name, text)
	}
	crl := ca.Revoke(&x509.RevocationList{NextUpdate: time.Now().Add(time.Hour)}, cert)
	for name, store := range map[string]tlsconfig.Store{
		"one file":  {Path: file("all", cert.Raw, pkcs8)},
		"two files": {Path: file("cert", cert.Raw), KeyPath: file("sec1", sec1)},
		"a PEM key": {Path: file("cert", cert.Raw), KeyPath: ca.Write("key", certtest.PEM("PRIVATE KEY", pkcs8)), Type: "PEM"},
	} {
		o := tlsconfig.Options{Key: store, Trust: tlsconfig.Store{Path: file("ca", ca.Certificate.Raw)}}
		if err := newSource(t, o).CheckOwn("localhost"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		o.Trust.Path = file("ca-and-crl", ca.Certificate.Raw, crl)
		if err := newSource(t, o).CheckOwn("localhost"); !errors.Is(err, revocation.ErrRevoked) {
			t.Errorf("%s, with a CRL: %v", name, err)
		}
	}
}
