package certtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

// Authority is a CA that issues certificates.
type Authority struct {
	Certificate *x509.Certificate
	Key         *ecdsa.PrivateKey

	t   testing.TB
	dir string
}

var serial atomic.Int64

// New creates a root CA with a self-signed certificate.
func New(t testing.TB, name string) *Authority {
	t.Helper()
	a := &Authority{t: t, dir: t.TempDir()}
	a.Certificate, a.Key = a.Issue(authority(name))
	return a
}

// Under creates an intermediate CA whose certificate is issued by this CA.
func (a *Authority) Under(template *x509.Certificate) *Authority {
	a.t.Helper()
	all := authority(template.Subject.CommonName)
	all.CRLDistributionPoints, all.OCSPServer = template.CRLDistributionPoints, template.OCSPServer
	under := &Authority{t: a.t, dir: a.dir}
	under.Certificate, under.Key = a.Issue(all)
	return under
}

func authority(name string) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature,
	}
}

// Issue creates a key and its certificate, which is valid for an hour unless the template sets NotAfter.
func (a *Authority) Issue(template *x509.Certificate) (*x509.Certificate, *ecdsa.PrivateKey) {
	a.t.Helper()
	key, err1 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	template.SerialNumber = big.NewInt(serial.Add(1))
	template.NotBefore = time.Now().Add(-time.Hour)
	if template.NotAfter.IsZero() {
		template.NotAfter = time.Now().Add(time.Hour)
	}
	parent, parentKey := a.Certificate, a.Key
	if parent == nil {
		parent, parentKey = template, key
	}
	der, err2 := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), parentKey)
	cert, err3 := x509.ParseCertificate(der)
	if err := errors.Join(err1, err2, err3); err != nil {
		a.t.Fatal(err)
	}
	return cert, key
}

// Named returns a certificate template with the given common name and hosts.
func Named(name string, hosts ...string) *x509.Certificate {
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	return template
}

// Store writes a new key and its certificate to a PEM file and returns the path.
func (a *Authority) Store(template *x509.Certificate) string {
	a.t.Helper()
	cert, key := a.Issue(template)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		a.t.Fatal(err)
	}
	text := PEM("CERTIFICATE", cert.Raw) + PEM("PRIVATE KEY", der)
	if a.Certificate.Issuer.CommonName != a.Certificate.Subject.CommonName {
		text += PEM("CERTIFICATE", a.Certificate.Raw)
	}
	return a.Write(cert.SerialNumber.String()+".pem", text)
}

// TLS creates a certificate and key for use in a tls.Config.
func (a *Authority) TLS(template *x509.Certificate) tls.Certificate {
	a.t.Helper()
	cert, key := a.Issue(template)
	return tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: key}
}

// Pool returns a certificate pool that trusts the CA.
func (a *Authority) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(a.Certificate)
	return pool
}

// Trust writes the CA's certificate to a PEM file and returns the path.
func (a *Authority) Trust() string {
	a.t.Helper()
	return a.Write("trust"+a.Certificate.SerialNumber.String()+".pem", PEM("CERTIFICATE", a.Certificate.Raw))
}

// Revoke returns a signed, DER-encoded CRL that lists the given certificates.
func (a *Authority) Revoke(template *x509.RevocationList, revoked ...*x509.Certificate) []byte {
	a.t.Helper()
	template.Number = big.NewInt(serial.Add(1))
	template.ThisUpdate = time.Now().Add(-2 * time.Hour)
	if template.NextUpdate.IsZero() {
		template.NextUpdate = time.Now().Add(time.Hour)
	}
	for _, c := range revoked {
		template.RevokedCertificateEntries = append(template.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: c.SerialNumber, RevocationTime: template.ThisUpdate})
	}
	der, err := x509.CreateRevocationList(rand.Reader, template, a.Certificate, a.Key)
	if err != nil {
		a.t.Fatal(err)
	}
	return der
}

// Write writes a file in the CA's directory and returns its path. The write is atomic, so a concurrent reader sees either the old or
// the new contents.
func (a *Authority) Write(name, text string) string {
	a.t.Helper()
	path := filepath.Join(a.dir, name)
	part, err := os.CreateTemp(a.dir, ".part-")
	if err != nil {
		a.t.Fatal(err)
	}
	_, err = part.WriteString(text)
	if err = errors.Join(err, part.Close()); err == nil {
		err = os.Rename(part.Name(), path)
	}
	if err != nil {
		a.t.Fatal(err)
	}
	return path
}

// PEM encodes der as a PEM block of the given type.
func PEM(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}
