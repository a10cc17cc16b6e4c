package fips

import (
	"crypto/fips140"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disk"
)

func TestKeystores(t *testing.T) {
	names, err := filepath.Glob("../../../actors/security/tlsconfig/keystore/testdata/*.[pj][ek1][ms2]")
	must(t, err)
	var usable []string
	for _, name := range names {
		file, err := os.ReadFile(name)
		must(t, err)
		password := "for-tests-only"
		if strings.Contains(name, "empty") {
			password = ""
		}
		c, err := keystore.Parse(file, password)
		switch {
		case err != nil:
			wantForbidden(t, name, err)
		case c.Skipped != nil:
			wantForbidden(t, name, c.Skipped)
		default:
			usable = append(usable, filepath.Base(name))
		}
	}
	const want = "ca.pem java-renewed.p12 java-trust.p12 java.p12"
	if got := strings.Join(usable, " "); got != want {
		t.Errorf("the usable files are %s, want %s", got, want)
	}
}

func TestSignaturesWithSHA1AreRejected(t *testing.T) {
	ca := certtest.New(t, "root")
	source, err := tlsconfig.New(tlsconfig.Options{
		Key: tlsconfig.Store{Path: ca.Store(certtest.Named("server"))}, Trust: tlsconfig.Store{Path: ca.Trust()},
		ClientAuth: tls.RequireAndVerifyClientCert,
	})
	must(t, err)
	handshake := func(algorithm x509.SignatureAlgorithm) error {
		config := &tls.Config{InsecureSkipVerify: true} //nolint:gosec // the test is about the server's check
		template := certtest.Named("client")
		template.SignatureAlgorithm = algorithm
		fips140.WithoutEnforcement(func() { config.Certificates = []tls.Certificate{ca.TLS(template)} })
		near, far := net.Pipe()
		defer near.Close()
		go func() { _, _ = tls.Client(far, config).Read(make([]byte, 1)) }()
		return tls.Server(near, source.Server()).HandshakeContext(t.Context())
	}
	must(t, handshake(x509.ECDSAWithSHA256))
	wantForbidden(t, "a client's certificate", handshake(x509.ECDSAWithSHA1))

	var list []byte
	fips140.WithoutEnforcement(func() { list = ca.Revoke(&x509.RevocationList{SignatureAlgorithm: x509.ECDSAWithSHA1}) })
	_, err = revocation.ParseLists(list)
	wantForbidden(t, "a CRL", err)
}

func TestOCSPFails(t *testing.T) {
	ca := certtest.New(t, "root")
	cert, _ := ca.Issue(certtest.Named("client"))
	checker := revocation.New(revocation.Options{Responders: true})
	wantForbidden(t, "OCSP", checker.Check(t.Context(), [][]*x509.Certificate{{cert, ca.Certificate}}, nil))
}

func TestBackupKeysFail(t *testing.T) {
	_, err := encryption.Generate()
	wantForbidden(t, "a new key", err)
	var key []byte
	fips140.WithoutEnforcement(func() { key, err = encryption.Generate() })
	must(t, err)
	_, err = encryption.Parse("backup.key", key)
	wantForbidden(t, "an existing key", err)
	var hybrid *age.HybridIdentity
	fips140.WithoutEnforcement(func() { hybrid, err = age.GenerateHybridIdentity() })
	must(t, err)
	_, err = encryption.Parse("backup.key", []byte(hybrid.String()))
	wantForbidden(t, "a post-quantum key", err)
}

func TestS3Works(t *testing.T) {
	var store *buckettest.Server
	fips140.WithoutEnforcement(func() { store = buckettest.Start(t) })
	store.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "" {
			t.Error("an upload has no checksum")
		}
		return false
	})
	t.Setenv("AWS_SECRET_ACCESS_KEY", "short") // too short for the key of an HMAC
	const dir = buckettest.URL + "/p"
	must(t, bucket.WriteFile(bucket.Mount(t.Context(), disk.NewMemFS(), dir), dir, "a", []byte("data")))
	if got := string(store.Objects()["p/a"]); got != "data" {
		t.Errorf("the bucket has %q", got)
	}
}
