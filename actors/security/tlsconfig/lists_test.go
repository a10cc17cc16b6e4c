package tlsconfig_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

// Both sides reject a certificate as soon as a CRL in the directory lists it, without a restart.
func TestRevokedCertificatesAreRefused(t *testing.T) {
	ours := newIssuer(t, "ours")
	key, trust, dir := ours.store("server", "127.0.0.1"), ours.trust(), t.TempDir()
	revoke := func(certs ...*x509.Certificate) {
		write(t, dir, "new", string(ours.Revoke(&x509.RevocationList{}, certs...)))
		if err := os.Rename(filepath.Join(dir, "new"), filepath.Join(dir, "ours.crl")); err != nil {
			t.Fatal(err)
		}
	}
	revoke()
	changes := 0
	checks := newSource(t, tlsconfig.Options{
		Key: key, Trust: trust, ClientAuth: tls.RequireAndVerifyClientCert, CRLFile: dir, Reloaded: func(error) { changes++ },
	})
	plain := newSource(t, tlsconfig.Options{Key: key, Trust: trust})
	accepts, dials, seen := connect(t, checks.Server(), plain.Client("127.0.0.1"))
	if accepts != nil || dials != nil {
		t.Fatal(accepts, dials)
	}
	revoke(seen.PeerCertificates[0])
	if accepts, _, _ = connect(t, checks.Server(), plain.Client("127.0.0.1")); !fits(accepts, "was revoked") {
		t.Error(accepts)
	}
	if _, dials, _ = connect(t, plain.Server(), checks.Client("127.0.0.1")); !fits(dials, "was revoked") {
		t.Error(dials)
	}
	if changes != 1 {
		t.Error(changes, "changes")
	}
	online := newSource(t, tlsconfig.Options{Trust: trust, CRL: true})
	if _, dials, _ = connect(t, plain.Server(), online.Client("127.0.0.1")); !fits(dials, "has no CRL distribution point") {
		t.Error(dials)
	}
}

func TestListsNameWhatIsWrong(t *testing.T) {
	ours := newIssuer(t, "ours")
	dir := t.TempDir()
	for path, want := range map[string]string{
		"/no/such": "/no/such", ours.Trust(): "contains no CRL", dir: "the directory contains no files",
		ours.Write("broken.crl", certtest.PEM("X509 CRL", []byte("half"))): "broken.crl",
	} {
		_, err := tlsconfig.New(tlsconfig.Options{CRLFile: path})
		if !errors.Is(err, tlsconfig.ErrCRL) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", path, err)
		}
	}
}
