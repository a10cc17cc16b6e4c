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
	accepts, _, _ := connect(t, server.Server(), &tls.Config{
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
			if err := admits(t, server, amy); err != nil || uses.Check() != nil || ended != nil {
				t.Fatalf("before the revocation: %v, closed %v", err, ended)
			}

			if place == "the truststore" {
				ca.Write("trust", cas+crl(-time.Minute, leafOf(t, amy)))
			} else {
				ca.Write("crl", crl(time.Hour, leafOf(t, amy)))
			}
			if err := admits(t, server, bob); err != nil || uses.Check() != nil || uses.Check() != nil ||
				len(ended) != 1 || ended[0] != "amy" {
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
		if found := uses.Check(); (len(found) == 1 && found[0].Serious) != step.rejected {
			t.Errorf("step %d: %v", i, found)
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

func TestNewerCRLDoesNotLiftARevocationInTheTruststore(t *testing.T) {
	ca := newIssuer(t, "ours")
	amy, root := ca.TLS(certtest.Named("amy")), certtest.PEM("CERTIFICATE", ca.Certificate.Raw)
	revoked := certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{}, leafOf(t, amy)))
	newer := certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{}))
	server := newSource(t, tlsconfig.Options{
		Key: ca.store("server"), Trust: tlsconfig.Store{Path: ca.Write("trust", root)}, CRLFile: ca.Write("crl", newer),
		ClientAuth: tls.RequireAndVerifyClientCert, Reload: true,
	}).Server()
	server.SessionTicketsDisabled = false
	client := &tls.Config{
		InsecureSkipVerify: true, ServerName: "server", Certificates: []tls.Certificate{amy},
		ClientSessionCache: tls.NewLRUClientSessionCache(1),
	}
	for _, resumed := range []bool{false, true} {
		if err, _, seen := connect(t, server, client); err != nil || seen.DidResume != resumed {
			t.Fatalf("error %v, resumed %t", err, seen.DidResume)
		}
	}
	for _, crls := range []string{revoked, revoked + newer} {
		ca.Write("trust", root+crls)
		if err, _, _ := connect(t, server, client); !errors.Is(err, revocation.ErrRevoked) {
			t.Errorf("a revoked certificate: %v", err)
		}
	}
}

func TestSerialNumberOfAnUnrelatedCAClosesNothing(t *testing.T) {
	ca, other := newIssuer(t, "ours"), newIssuer(t, "other")
	template := certtest.Named("amy")
	template.NotAfter = time.Now().Add(-time.Minute)
	expired, _ := ca.Issue(template)
	trust := certtest.PEM("CERTIFICATE", ca.Certificate.Raw) + certtest.PEM("X509 CRL", other.Revoke(&x509.RevocationList{}, expired))
	source := newSource(t, tlsconfig.Options{Key: ca.store("server"), Trust: tlsconfig.Store{Path: ca.Write("trust", trust)}})
	var uses tlsconfig.Uses
	uses.Add("clients", source)
	source.Watch([]*x509.Certificate{expired}, func(err error) { t.Errorf("the connection is closed: %v", err) })
	if found := uses.Check(); found != nil {
		t.Errorf("problems %v", found)
	}
}

func TestNotesAboutTruststores(t *testing.T) {
	ours := newIssuer(t, "ours")
	root, successor := certtest.PEM("CERTIFICATE", ours.Certificate.Raw), certtest.Named("next")
	successor.Subject.OrganizationalUnit = []string{tlsconfig.Replaces + "ours"}
	next, _ := ours.Issue(successor)
	for code, trust := range map[string]string{
		"ca_being_replaced":    root + certtest.PEM("CERTIFICATE", next.Raw),
		"certificate_rejected": certtest.PEM("CERTIFICATE", newIssuer(t, "peers").Certificate.Raw),
		"crl_unusable":         root + certtest.PEM("X509 CRL", []byte("damaged")),
	} {
		var uses tlsconfig.Uses
		o := tlsconfig.Options{Key: ours.store("zk1"), Trust: tlsconfig.Store{Path: ours.Write("trust", trust)}, Members: true}
		uses.AddMember("members", newSource(t, o), func() []string { return nil })
		if found := uses.Check(); len(found) != 1 || found[0].Code != code || found[0].Serious {
			t.Errorf("want the note %s, got %v", code, found)
		}
	}
}

func TestSelfSignedCertificateMayBeReplaced(t *testing.T) {
	files := newIssuer(t, "files")
	selfSigned := func() string {
		ca := newIssuer(t, "zk1")
		key, err := x509.MarshalPKCS8PrivateKey(ca.Key)
		if err != nil {
			t.Fatal(err)
		}
		return certtest.PEM("CERTIFICATE", ca.Certificate.Raw) + certtest.PEM("PRIVATE KEY", key)
	}
	first := selfSigned()
	source := newSource(t, tlsconfig.Options{
		Key: tlsconfig.Store{Path: files.Write("key", first)}, Trust: tlsconfig.Store{Path: files.Write("trust", first)},
		Members: true, Reload: true,
	})
	var uses tlsconfig.Uses
	uses.AddMember("members", source, func() []string { return nil })
	files.Write("key", selfSigned())
	if found := uses.Check(); found != nil || source.CheckOwn("") == nil {
		t.Errorf("problems %v, own check %v", found, source.CheckOwn(""))
	}
}
