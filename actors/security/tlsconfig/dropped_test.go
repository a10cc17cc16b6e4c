package tlsconfig_test

import (
	"crypto/rand"
	"crypto/x509"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestDroppedRevocationIsReported(t *testing.T) {
	ca, namesake, other := newIssuer(t, "ours"), newIssuer(t, "ours"), newIssuer(t, "other")
	now := time.Now()
	crl := func(by *issuer, age time.Duration, serials ...int64) string {
		list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now.Add(-age), NextUpdate: now.Add(time.Hour)}
		for _, serial := range serials {
			entry := x509.RevocationListEntry{SerialNumber: big.NewInt(serial), RevocationTime: now}
			list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, entry)
		}
		der, err := x509.CreateRevocationList(rand.Reader, list, by.Certificate, by.Key)
		if err != nil {
			t.Fatal(err)
		}
		return certtest.PEM("X509 CRL", der)
	}
	root := func(of *issuer) string { return certtest.PEM("CERTIFICATE", of.Certificate.Raw) }
	blocks := strings.NewReplacer(" ", "", "ca", root(ca), "namesake", root(namesake), "other", root(other),
		"1", crl(ca, time.Hour, 1), "2", crl(ca, time.Hour, 2), "3", crl(ca, time.Hour, 3), "both", crl(ca, time.Hour, 1, 2),
		"later", crl(ca, 0, 2), "foreign", crl(other, 0, 1), "damaged", certtest.PEM("X509 CRL", []byte("damaged")))
	var uses *tlsconfig.Uses
	unreadable := false
	install := func(version, dataDir string, restart bool) (got string, err error) {
		path := ca.Write("trust", blocks.Replace(version))
		if restart {
			o := tlsconfig.Options{Trust: tlsconfig.Store{Path: path}, CRLFile: ca.Write("crl", blocks.Replace("3")), Reload: true}
			uses = new(tlsconfig.Uses)
			uses.Add("clients", newSource(t, o))
			uses.AddHTTP("metrics", newSource(t, o))
		}
		read := func(use string) ([]byte, error) {
			if unreadable {
				return nil, os.ErrPermission
			}
			return os.ReadFile(filepath.Join(dataDir, use))
		}
		err = uses.RememberRevocations(read,
			func(use string, text []byte) error { return os.WriteFile(filepath.Join(dataDir, use), text, 0o600) })
		for _, p := range uses.Check() {
			if p.Code == "revocation_dropped" {
				got += map[bool]string{true: "serious", false: "note"}[p.Serious]
			}
		}
		return got, err
	}
	// Each key lists the successive contents of a truststore. A separate CRL file revokes 3.
	for versions, want := range map[string]string{
		"ca 1, ca":               "serious",
		"ca, ca 1, ca":           "serious",
		"ca both, ca 1":          "serious",
		"ca 1, ca 2":             "serious",
		"ca 1, ca, ca other":     "serious",
		"ca 1, ca damaged":       "serious",
		"ca 1, ca other foreign": "serious",
		"ca 1, other, ca":        "serious",
		"ca both, ca later":      "note",
		"ca 1, ca, ca both":      "",
		"ca 1 2, ca both":        "",
		"ca 1, other":            "",
		"ca 1, ca, other":        "",
		"ca 1, namesake":         "",
		"ca foreign, ca":         "",
		"ca 3, ca":               "",
	} {
		for _, restart := range []bool{false, true} {
			dataDir, got := t.TempDir(), ""
			var err error
			for i, version := range strings.Split(versions, ",") {
				got, err = install(version, dataDir, restart || i == 0)
			}
			if got != want || err != nil {
				t.Errorf("%s, restart %t: got %q, %v, want %q", versions, restart, got, err, want)
			}
		}
	}

	dataDir := filepath.Join(t.TempDir(), "data")
	damage := func(name string) error { return os.WriteFile(name, []byte("{"), 0o600) }
	create := func(string) error { return os.MkdirAll(dataDir, 0o700) }
	for i, step := range []struct {
		change         func(file string) error
		version, want  string
		restart, fails bool
		unreadable     bool
	}{
		{version: "ca", restart: true}, // nothing is written without a revocation
		{version: "ca 1", fails: true},
		{version: "ca", want: "serious", fails: true},
		{change: create, version: "ca", want: "serious"},
		{version: "ca", restart: true, want: "serious"},
		{change: os.Remove, version: "ca", want: "serious"},
		{version: "ca", restart: true},
		{change: damage, version: "ca 1", restart: true, fails: true},
		{version: "ca", restart: true, want: "serious"},
		{unreadable: true, version: "ca 2", restart: true, fails: true},
		{unreadable: true, version: "ca 2", fails: true},
		{version: "ca 2", want: "serious"},                // the file still has 1
		{version: "ca 1", restart: true, want: "serious"}, // and now also 2
	} {
		unreadable = step.unreadable
		for _, use := range []string{"clients", "metrics"} {
			if step.change != nil && step.change(filepath.Join(dataDir, use)) != nil {
				t.Fatalf("step %d: cannot change the file for %s", i, use)
			}
		}
		if got, err := install(step.version, dataDir, step.restart); got != step.want || (err != nil) != step.fails {
			t.Errorf("step %d: got %q, %v, want %q", i, got, err, step.want)
		}
	}
}
