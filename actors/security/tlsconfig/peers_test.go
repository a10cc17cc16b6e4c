package tlsconfig_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestClientCertificateRules(t *testing.T) {
	ca := newIssuer(t, "authority")
	key, trust := ca.store("server", "127.0.0.1"), ca.trust()
	for _, auth := range []tls.ClientAuthType{tls.RequireAndVerifyClientCert, tls.VerifyClientCertIfGiven} {
		server := newSource(t, tlsconfig.Options{Key: key, Trust: trust, ClientAuth: auth})
		for name, c := range map[string]struct {
			store, want string
		}{
			"usual":       {ca.Store(certtest.Named("amy")), ""},
			"cannot sign": {ca.Store(&x509.Certificate{KeyUsage: x509.KeyUsageKeyAgreement}), "digitalSignature"},
			"SHA-1":       {ca.Store(&x509.Certificate{SignatureAlgorithm: x509.ECDSAWithSHA1}), ""},
			"other CA":    {certtest.New(t, "authority").Store(certtest.Named("amy")), "unknown authority"},
		} {
			client := newSource(t, tlsconfig.Options{Key: tlsconfig.Store{Path: c.store}, Trust: trust}).Client("127.0.0.1")
			if err, _, _ := connect(t, server.Server(), client); !fits(err, c.want) {
				t.Errorf("%s, %s: %v; want %q", auth, name, err, c.want)
			}
		}
		err, _, _ := connect(t, server.Server(), newSource(t, tlsconfig.Options{Trust: trust}).Client("127.0.0.1"))
		if (err != nil) != (auth == tls.RequireAndVerifyClientCert) {
			t.Errorf("%s, no certificate: %v", auth, err)
		}
	}
}

func TestHostsOfMembers(t *testing.T) {
	ca := newIssuer(t, "authority")
	for name, c := range map[string]struct {
		store       tlsconfig.Store
		host, wrong string
		noReverse   bool
	}{
		"reverse name":          {store: ca.store("a", "zk1.example"), host: "10.0.0.1"},
		"reverse DNS is off":    {store: ca.store("a", "zk1.example"), host: "10.0.0.1", noReverse: true, wrong: "not for 10.0.0.1"},
		"other reverse name":    {store: ca.store("a", "zk2.example"), host: "10.0.0.1", wrong: "reverse DNS: zk1.example"},
		"no lookup for a name":  {store: ca.store("a", "zk1.example"), host: "alias.example", wrong: "not for alias.example"},
		"address of the name":   {store: ca.store("a", "10.0.0.1"), host: "alias.example"},
		"partial wildcard":      {store: ca.store("a", "zk*.example"), host: "ZK2.example"},
		"inner wildcard":        {store: ca.store("a", "zk.*.example"), host: "zk.east.example"},
		"wildcard is one label": {store: ca.store("a", "zk*.example"), host: "zk2.east.example", wrong: "not for"},
		"overlapping parts":     {store: ca.store("a", "zk*k.example"), host: "zk.example", wrong: "not for"},
		"common name":           {store: ca.store("zk*.example"), host: "10.0.0.1"},
		"with other address":    {store: ca.store("zk2.example", "10.0.0.9"), host: "zk2.example"},
	} {
		member := newSource(t, tlsconfig.Options{Trust: ca.trust(), Members: true, ReverseLookup: !c.noReverse})
		member.SetLookup(func(_ context.Context, address string) ([]string, error) {
			return map[string][]string{"10.0.0.1": {"zk1.example."}}[address], nil
		})
		config := member.ClientAt(t.Context(), c.host, &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 3888})
		if _, err, _ := connect(t, newSource(t, tlsconfig.Options{Key: c.store}).Server(), config); !fits(err, c.wrong) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// zone resolves every address to the same two names, of which only one has an address.
type zone struct{}

func (zone) LookupAddr(context.Context, string) ([]string, error) {
	return []string{"claimed.example.", "zk1.example."}, nil
}

func (zone) LookupIP(_ context.Context, _, host string) ([]net.IP, error) {
	return map[string][]net.IP{"zk1.example.": {net.IPv4(10, 0, 0, 1)}}[host], nil
}

func TestReverseNamesMustResolveBack(t *testing.T) {
	if names, err := tlsconfig.ConfirmedNames(t.Context(), zone{}, "10.0.0.1"); err != nil || !slices.Equal(names, []string{"zk1.example."}) {
		t.Error(names, err)
	}
	if names, err := tlsconfig.ConfirmedNames(t.Context(), zone{}, "10.0.0.2"); !fits(err, "does not resolve back") {
		t.Error(names, err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestKeyForEachRole(t *testing.T) {
	ca := newIssuer(t, "authority")
	var both string
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth} {
		both += readFile(t, ca.Store(&x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{usage}, DNSNames: []string{"zk1"}}))
	}
	member := newSource(t, tlsconfig.Options{
		Key: tlsconfig.Store{Path: ca.Write("both.pem", both)}, Trust: ca.trust(), ClientAuth: tls.RequireAndVerifyClientCert,
	})
	if accepts, dials, _ := connect(t, member.Server(), member.Client("zk1")); accepts != nil || dials != nil {
		t.Error(accepts, dials)
	}
}

func TestRenewedCertificateIsPreferred(t *testing.T) {
	ca := newIssuer(t, "authority")
	expired, key := ca.Issue(&x509.Certificate{DNSNames: []string{"zk1"}, NotAfter: time.Now().Add(-time.Minute)})
	template := *expired
	template.NotAfter = time.Now().Add(time.Hour)
	renewed, err1 := x509.CreateCertificate(rand.Reader, &template, ca.Certificate, key.Public(), ca.Key)
	private, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	text := certtest.PEM("CERTIFICATE", expired.Raw) + certtest.PEM("CERTIFICATE", renewed) + certtest.PEM("PRIVATE KEY", private)
	source := newSource(t, tlsconfig.Options{Key: tlsconfig.Store{Path: ca.Write("renewed.pem", text)}, Trust: ca.trust()})
	if _, err, _ := connect(t, source.Server(), source.Client("zk1")); err != nil {
		t.Error(err)
	}
}

func TestResumptionDoesNotBypassRevocation(t *testing.T) {
	ca := newIssuer(t, "authority")
	amy, key := ca.Issue(certtest.Named("amy"))
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		server := newSource(t, tlsconfig.Options{
			Key: ca.store("server", "zk1"), Trust: ca.trust(), ClientAuth: tls.RequireAndVerifyClientCert,
			CRLFile: ca.Write("list.crl", string(ca.Revoke(&x509.RevocationList{}))),
		}).Server()
		server.SessionTicketsDisabled = false
		client := &tls.Config{
			RootCAs: ca.Pool(), ServerName: "zk1", MaxVersion: version, ClientSessionCache: tls.NewLRUClientSessionCache(1),
			Certificates: []tls.Certificate{{Certificate: [][]byte{amy.Raw}, PrivateKey: key}},
		}
		for _, resumed := range []bool{false, true} {
			if err, _, seen := connect(t, server, client); err != nil || seen.DidResume != resumed {
				t.Fatalf("%s: error %v, resumed %v, want %v", tls.VersionName(version), err, seen.DidResume, resumed)
			}
		}
		ca.Write("list.crl", string(ca.Revoke(&x509.RevocationList{}, amy)))
		if err, _, _ := connect(t, server, client); !fits(err, "was revoked") {
			t.Error(tls.VersionName(version), err)
		}
	}
}

func TestReloadEndsResumableSessions(t *testing.T) {
	ca, other := newIssuer(t, "authority"), newIssuer(t, "other")
	key, trust := ca.store("server", "zk1"), tlsconfig.Store{Path: ca.Write("trusted.pem", readFile(t, ca.Trust()))}
	source := newSource(t, tlsconfig.Options{Key: key, Trust: trust, Reload: true})
	server := source.Server()
	server.SessionTicketsDisabled = false
	client := &tls.Config{RootCAs: ca.Pool(), ServerName: "zk1", ClientSessionCache: tls.NewLRUClientSessionCache(1)}
	expect := func(when string, server *tls.Config, resumed ...bool) {
		t.Helper()
		for _, want := range resumed {
			if err, _, seen := connect(t, server, client); err != nil || seen.DidResume != want {
				t.Fatalf("%s: error %v, resumed %v, want %v", when, err, seen.DidResume, want)
			}
		}
	}
	expect("by default", source.Server(), false, false)
	expect("at first", server, false, true)
	renewed(t, key, ca.store("renewed", "zk1"))
	expect("with a new key", server, false, true)
	ca.Write("trusted.pem", readFile(t, other.Trust()))
	expect("with a new CA", server, false, true)
}

func TestOmittedCertificatesAreReported(t *testing.T) {
	ca, old, odd := newIssuer(t, "usual"), newIssuer(t, "old"), newIssuer(t, "odd")
	negative := slices.Clone(old.Certificate.Raw)
	negative[bytes.Index(negative, []byte{0xa0, 3, 2, 1, 2})+7] |= 0x80 // the serial number follows the version
	const p256 = "\x2a\x86\x48\xce\x3d\x03\x01\x07"
	unknownCurve := strings.Replace(string(odd.Certificate.Raw), p256, p256[:7]+"\x01", 1)
	text := readFile(t, ca.Trust()) + certtest.PEM("CERTIFICATE", negative) + certtest.PEM("CERTIFICATE", []byte(unknownCurve))
	source := newSource(t, tlsconfig.Options{Trust: tlsconfig.Store{Path: ca.Write("trust.pem", text)}, Reload: true})
	var reported []error
	source.ReportOmitted(func(err error) { reported = append(reported, err) })
	if len(reported) != 1 || !fits(reported[0], "trust.pem: PEM block 3: unusable certificate of CN=odd") {
		t.Fatal(reported)
	}
	ca.Write("trust.pem", "-----BEGIN CERTIFICATE-----\nMIIB\n"+readFile(t, ca.Trust()))
	source.Expires() // reloads the file
	if len(reported) != 2 || !fits(reported[1], "PEM block 1 is truncated") {
		t.Error(reported)
	}
}
