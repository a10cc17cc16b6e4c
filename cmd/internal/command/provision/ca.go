package provision

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/persistence/limited"
)

const (
	day         = 24 * time.Hour
	caDays      = 3650
	defaultDays = 730
	// clockSkew is how far a host's clock may be behind without rejecting a new certificate.
	clockSkew = time.Hour
	// maxCommonName is the limit of RFC 5280.
	maxCommonName = 64
)

// Now is the clock by which certificates are issued. Only tests replace it.
var Now = time.Now

// A kind is the holder of a certificate: a member or a client. Each kind has its own CA.
type kind string

const (
	member kind = "member"
	client kind = "client"
)

func (k kind) caFile() string    { return string(k) + "-ca.pem" }
func (k kind) caKeyFile() string { return string(k) + "-ca.key" }
func (k kind) keyStore() string  { return string(k) + ".pem" }

// A ca issues the certificates of one kind.
type ca struct {
	kind kind
	cert *x509.Certificate
	key  crypto.Signer
}

// newCA creates a CA, and returns it with its private key in PEM format. The name has a random part, so that the CAs of several ensembles
// can share a truststore.
func newCA(k kind, now time.Time, units ...string) (*ca, []byte, error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: fmt.Sprintf("Troupe %s CA %s", k, rand.Text()[:8]), OrganizationalUnit: units},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(caDays * day),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, nil, fmt.Errorf("create the %s CA: %w", k, err)
	}
	cert, err := x509.ParseCertificate(der)
	return &ca{kind: k, cert: cert, key: key}, keyPEM, err
}

// loadCA reads the CA that issues new certificates from the admin's directory.
func loadCA(dir string, k kind) (*ca, error) {
	certFile, keyFile := filepath.Join(dir, adminDir, k.caFile()), filepath.Join(dir, adminDir, k.caKeyFile())
	certs, errCerts := limited.ReadFile(certFile, limited.Keys)
	key, errKey := limited.ReadFile(keyFile, limited.Keys)
	c, err := keystore.Parse(slices.Concat(keystore.AsPEM(certs), keystore.AsPEM(key)), "")
	err = cmp.Or(errCerts, errKey, err)
	if err == nil && len(c.Keys) == 0 {
		err = cmp.Or(c.Skipped, errors.New("the files contain no private key"))
	}
	if err != nil {
		return nil, fmt.Errorf("load the %s CA from %s and %s: %w", k, certFile, keyFile, err)
	}
	if !c.Keys[0].Leaf.IsCA {
		return nil, fmt.Errorf("load the %s CA: %s is not a CA certificate", k, certFile)
	}
	return &ca{kind: k, cert: c.Keys[0].Leaf, key: c.Keys[0].PrivateKey.(crypto.Signer)}, nil
}

// A subject is the identity in a certificate.
type subject struct {
	name  string // common name
	hosts []host // alternative names; only members have them
}

func memberSubject(h host, aliases ...host) subject {
	name := h.canonical()
	return subject{name: name[:min(len(name), maxCommonName)], hosts: append([]host{h}, aliases...)}
}

// issue returns a PEM keystore with a new certificate and its new private key. They share a file so that a renewal replaces both
// atomically. The certificate expires no later than the CA.
func (c *ca) issue(s subject, days int, now time.Time) ([]byte, error) {
	if now.After(c.cert.NotAfter) {
		return nil, fmt.Errorf("the %s CA expired on %s: replace it with troupe cert rotate-ca", c.kind, c.cert.NotAfter.Format(time.DateOnly))
	}
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: s.name}, NotBefore: now.Add(-clockSkew), NotAfter: now.Add(time.Duration(days) * day),
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if template.NotAfter.After(c.cert.NotAfter) {
		template.NotAfter = c.cert.NotAfter
	}
	if c.kind == member {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for i, h := range s.hosts {
		if indexOf(s.hosts, h) < i {
			continue
		}
		if ip, ok := h.ip(); ok {
			template.IPAddresses = append(template.IPAddresses, ip.AsSlice())
		} else {
			template.DNSNames = append(template.DNSNames, h.canonical())
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, c.cert, key.Public(), c.key)
	if err != nil {
		return nil, fmt.Errorf("issue the certificate of %s: %w", s.name, err)
	}
	return slices.Concat(certificatePEM(der), keyPEM), nil
}

// newKey returns a P-256 key and its PKCS #8 encoding, which is the only one that ZooKeeper's Java client reads.
func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate a key: %w", err)
	}
	text, err := encodeKey(key)
	return key, text, err
}

func encodeKey(key crypto.Signer) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode a key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
