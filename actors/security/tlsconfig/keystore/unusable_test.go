package keystore_test

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/mldsa"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"net"
	"strings"
	"testing"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storesOf returns a file of each kind with the key and a self-signed certificate.
func storesOf(t *testing.T, key crypto.Signer, extensions ...pkix.Extension) map[keystore.Kind][]byte {
	t.Helper()
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "zk1"}, ExtraExtensions: extensions}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	check(t, err)
	var text, java bytes.Buffer
	check(t, pem.Encode(&text, &pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	check(t, pem.Encode(&text, &pem.Block{Type: "CERTIFICATE", Bytes: cert}))
	p12, err := pkcs12.Modern.Encode(key, &x509.Certificate{Raw: cert}, nil, password)
	check(t, err)
	store := jks.New()
	entry := jks.PrivateKeyEntry{PrivateKey: der, CertificateChain: []jks.Certificate{{Type: "X.509", Content: cert}}}
	check(t, store.SetPrivateKeyEntry("zk1", entry, []byte(password)))
	check(t, store.Store(&java, []byte(password)))
	return map[keystore.Kind][]byte{keystore.PEM: text.Bytes(), keystore.PKCS12: p12, keystore.JKS: java.Bytes()}
}

func wantSkipped(t *testing.T, stores map[keystore.Kind][]byte, reason string) {
	t.Helper()
	for kind, file := range stores {
		c, err := keystore.Parse(file, password)
		if err != nil || len(c.Keys) > 0 || !strings.Contains(fmt.Sprint(c.Skipped), reason) {
			t.Errorf("%s: got %d keys, %v, %v; want the reason %q", kind, len(c.Keys), c.Skipped, err, reason)
		}
	}
}

// Peers reject such a key, so it must not take the place of another key in the store.
func TestMLDSAKeyIsSkipped(t *testing.T) {
	key, err := mldsa.GenerateKey(mldsa.MLDSA44())
	check(t, err)
	wantSkipped(t, storesOf(t, key), "not usable for TLS")
}

func TestKeyReportsItsUnusableCertificate(t *testing.T) {
	_, key, err := ed25519.GenerateKey(nil)
	check(t, err)
	const ipAddress = 7
	names, err := asn1.Marshal([]asn1.RawValue{{Class: asn1.ClassContextSpecific, Tag: ipAddress, Bytes: net.ParseIP("::ffff:10.0.0.1")}})
	check(t, err)
	wantSkipped(t, storesOf(t, key, pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Value: names}), "IPv4-mapped")
}
