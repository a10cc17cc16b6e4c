package certpath

import (
	"cmp"
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"net"
	"net/url"
	"regexp"
	"slices"
	"testing"
	"time"
)

var fuzzedExtensions = []asn1.ObjectIdentifier{
	{2, 5, 29, 30}, {2, 5, 29, 17}, {2, 5, 29, 32}, {2, 5, 29, 33}, {2, 5, 29, 36}, {2, 5, 29, 54}, {2, 5, 29, 15}, {2, 5, 29, 37},
	{2, 5, 29, 19}, {2, 16, 840, 1, 113730, 1, 1}, {1, 2, 3},
}

// extensionsOf reads extensions that each consist of an index into fuzzedExtensions, a length and a value. An index from 128 on marks
// the extension as critical.
func extensionsOf(data []byte) (list []pkix.Extension) {
	for len(data) >= 2 {
		end := min(2+int(data[1]), len(data))
		id := fuzzedExtensions[int(data[0]%128)%len(fuzzedExtensions)]
		list, data = append(list, pkix.Extension{Id: id, Critical: data[0] >= 128, Value: data[2:end]}), data[end:]
	}
	return list
}

var fuzzNow = time.Unix(1_800_000_000, 0)

// signed returns the certificate of a template, or nil if crypto/x509 rejects it. The serial number is the seed of the key.
func signed(serial int64, c x509.Certificate, issuer *x509.Certificate) *x509.Certificate {
	key := func(c *x509.Certificate) ed25519.PrivateKey {
		return ed25519.NewKeyFromSeed(c.SerialNumber.FillBytes(make([]byte, ed25519.SeedSize)))
	}
	c.SerialNumber, c.NotAfter, c.BasicConstraintsValid = big.NewInt(serial), fuzzNow, c.IsCA
	issuer = cmp.Or(issuer, &c)
	der, err := x509.CreateCertificate(nil, &c, issuer, key(&c).Public(), key(issuer))
	if err != nil {
		return nil
	}
	parsed, _ := x509.ParseCertificate(der) // the result is nil after an error
	return parsed
}

// seedOf returns the fuzzed extensions that crypto/x509 writes for a template, in the form that extensionsOf reads.
func seedOf(template x509.Certificate) (data []byte) {
	for _, e := range signed(1, template, nil).Extensions {
		if i := slices.IndexFunc(fuzzedExtensions, e.Id.Equal); i >= 0 {
			data = append(append(data, byte(i), byte(len(e.Value))), e.Value...)
		}
	}
	return data
}

// FuzzVerify validates correctly signed chains whose CA and peer have arbitrary extensions. A chain is valid only for its own root, in
// any order, and also for a member. It is invalid if crypto/x509 finds a host or an address that the name constraints prohibit.
func FuzzVerify(f *testing.F) {
	network := []*net.IPNet{{IP: net.IP{10, 0, 0, 0}, Mask: net.CIDRMask(8, 32)}}
	const directoryConstraint = "\x80\x16\x30\x14\xa0\x12\x30\x10\xa4\x0e\x30\x0c\x31\x0a\x30\x08\x06\x03\x55\x04\x03\x0c\x01A"
	const explicitPolicy, policy = "\x04\x05\x30\x03\x80\x01\x00", "\x82\x08\x30\x06\x30\x04\x06\x02\x2a\x03"
	for _, ca := range [][]byte{
		nil, []byte(directoryConstraint), []byte(explicitPolicy + policy),
		seedOf(x509.Certificate{PermittedDNSDomains: []string{"a.example"}, PermittedIPRanges: network}),
		seedOf(x509.Certificate{ExcludedDNSDomains: []string{"x.a.example"}, ExcludedIPRanges: network}),
		seedOf(x509.Certificate{PermittedEmailAddresses: []string{"a.example"}, PermittedURIDomains: []string{".example"}}),
	} {
		f.Add(ca, []byte(policy+"\x09\x04\x03\x02\x07\x80"), "a")
		f.Add(ca, seedOf(x509.Certificate{DNSNames: []string{"x.a.example"}, IPAddresses: []net.IP{{10, 0, 0, 1}}}), "a")
		f.Add(ca, seedOf(x509.Certificate{DNSNames: []string{"xa.example"}, KeyUsage: x509.KeyUsageDigitalSignature}), "10.0.0.1")
		f.Add(ca, seedOf(x509.Certificate{EmailAddresses: []string{"b@a.example"}, URIs: []*url.URL{{Scheme: "s", Host: "a.example"}}}), "")
	}
	rootTemplate := x509.Certificate{Subject: pkix.Name{CommonName: "root"}, IsCA: true}
	root, otherRoot := signed(1, rootTemplate, nil), signed(2, rootTemplate, nil)
	f.Fuzz(func(t *testing.T, ofCA, ofPeer []byte, name string) {
		ca := signed(3, x509.Certificate{Subject: pkix.Name{CommonName: "CA"}, IsCA: true, ExtraExtensions: extensionsOf(ofCA)}, root)
		peer := signed(4, x509.Certificate{Subject: pkix.Name{CommonName: name}, ExtraExtensions: extensionsOf(ofPeer)}, ca)
		if ca == nil || peer == nil || sameName(peer.RawSubject, ca.RawSubject) || sameName(peer.RawSubject, root.RawSubject) {
			return
		}
		accepts := func(anchor *x509.Certificate, member bool, presented ...*x509.Certificate) bool {
			chains, err := Verify(presented, Options{Anchors: NewAnchors([]*x509.Certificate{anchor}), Now: fuzzNow, Member: member})
			if err == nil && (len(chains) != 1 || !slices.Equal(chains[0], []*x509.Certificate{peer, ca, root})) {
				t.Fatalf("unexpected chains %v", chains)
			}
			return err == nil
		}
		valid := accepts(root, false, peer, ca)
		switch {
		case accepts(otherRoot, false, peer, ca, root):
			t.Fatal("the chain is valid for another root with the same name")
		case accepts(root, false, peer, otherRoot, ca) != valid:
			t.Fatal("the result depends on the order of the certificates")
		case valid && !accepts(root, true, peer, ca):
			t.Fatal("the chain is valid for a client but not for a member")
		}
		o := x509.VerifyOptions{Roots: x509.NewCertPool(), CurrentTime: fuzzNow, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
		o.Roots.AddCert(ca)
		if _, err := peer.Verify(o); valid && err != nil && prohibitedHost.MatchString(err.Error()) {
			t.Fatalf("the chain is valid, but crypto/x509 reports: %v", err)
		}
	})
}

var prohibitedHost = regexp.MustCompile(`not authorized to sign for this name: (DNS name|IP address) ".*" is (excluded|not permitted)`)
