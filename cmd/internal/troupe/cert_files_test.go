package troupe

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
)

const crlMarker = "-----BEGIN X509 CRL-----"

func parseStore(t *testing.T, text, password string) keystore.Contents {
	t.Helper()
	c, err := keystore.Parse([]byte(text), strings.TrimSpace(password))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// commandAccepts reports whether a command with the truststore at a path accepts a member.
func commandAccepts(t *testing.T, path, host, keyStore string) bool {
	t.Helper()
	source, err := tlsconfig.New(tlsconfig.Options{Trust: tlsconfig.Store{Path: path}})
	if err != nil {
		t.Fatal(err)
	}
	return source.Client(host).VerifyConnection(tls.ConnectionState{PeerCertificates: parseStore(t, keyStore, "").Trusted}) == nil
}

func TestClientsGetOnlyCertificates(t *testing.T) {
	const app = "admin/clients/app/"
	dir := t.TempDir()
	first := runCert(t, dir, "init zk1 zk2 zk3", "cert renew zk3", "cert revoke zk3", "cert client app")
	for _, step := range []struct {
		line string
		cas  int
	}{{"renew", 1}, {"revoke zk2 --superseded", 1}, {"rotate-ca trust", 2}, {"rotate-ca issue", 2}, {"rotate-ca finish", 1}} {
		files := runCert(t, dir, "cert "+step.line)
		for _, name := range []string{"admin/member-ca.pem", "admin/member-ca.p12", app + "member-ca.pem", app + "member-ca.p12"} {
			if c := parseStore(t, files[name], ""); len(c.Trusted) != step.cas || len(c.CRLs) > 0 {
				t.Errorf("%s: %s has %d CAs and %d CRLs", step.line, name, len(c.Trusted), len(c.CRLs))
			}
		}
		for _, owner := range []string{"admin", app, "zk1"} {
			path := filepath.Join(dir, owner, "member-ca.pem")
			if commandAccepts(t, path, "zk3", first["zk3/member.pem"]) || !commandAccepts(t, path, "zk1", files["zk1/member.pem"]) {
				t.Errorf("%s: %s accepts a revoked member, or rejects a valid one", step.line, path)
			}
		}
		if n := strings.Count(files["zk1/member-ca.pem"], crlMarker); n != 1 {
			t.Errorf("%s: a host has %d CRLs", step.line, n)
		}
		converted := parseStore(t, files[app+"client.p12"], first[app+"client.p12.password"])
		if !converted.Keys[0].Leaf.Equal(parseStore(t, files[app+"client.pem"], "").Keys[0].Leaf) {
			t.Errorf("%s: client.p12 differs from client.pem", step.line)
		}
	}
}

// Release 0.3 wrote one CRL for each certificate, into every member-ca.pem.
func TestSeparateCRLsAreMerged(t *testing.T) {
	dir := t.TempDir()
	first := runCert(t, dir, "init a b c d e")
	copies := []string{"admin/member-ca.pem", "a/member-ca.pem"}
	old := first[copies[0]]
	for _, host := range []string{"d", "e"} {
		_, crl, _ := strings.Cut(runCert(t, dir, "cert revoke "+host)[copies[1]], crlMarker)
		old += crlMarker + crl
		restoreFiles(t, dir, first, copies...)
		if err := os.Remove(filepath.Join(dir, "admin", "member-ca-crl.pem")); err != nil {
			t.Fatal(err)
		}
	}
	restoreFiles(t, dir, map[string]string{copies[0]: old, copies[1]: old}, copies...)
	files := runCert(t, dir, "cert renew")
	if files["d/member.pem"] != first["d/member.pem"] || files[copies[0]] != first[copies[0]] {
		t.Error("a revoked member was renewed, or the clients' truststore still has CRLs")
	}
	files = runCert(t, dir, "cert revoke d", "init f --add")
	for _, name := range []string{"admin/member-ca-crl.pem", "a/member-ca.pem", "f/member-ca.pem"} {
		trust := files[name]
		if strings.Count(trust, crlMarker) != 1 || accepted(t, trust, first["d/member.pem"]) || accepted(t, trust, first["e/member.pem"]) {
			t.Errorf("%s lacks one CRL with both revocations:\n%s", name, trust)
		}
	}
}

func TestOwnPKCS12FilesAreKept(t *testing.T) {
	const keys, trust = "admin/clients/app/client.p12", "admin/member-ca.p12"
	dir := t.TempDir()
	key := parseStore(t, runCert(t, dir, "init zk1", "cert client app")["admin/clients/app/client.pem"], "").Keys[0]
	ownKeys, errKeys := pkcs12.Modern2023.Encode(key.PrivateKey, key.Leaf, nil, "mine")
	ownTrust, errTrust := pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{key.Leaf}, "mine")
	if err := errors.Join(errKeys, errTrust); err != nil {
		t.Fatal(err)
	}
	restoreFiles(t, dir, map[string]string{keys: string(ownKeys), trust: string(ownTrust)}, keys, trust)
	if files := runCert(t, dir, "cert renew"); files[keys] != string(ownKeys) || files[trust] != string(ownTrust) {
		t.Error("a file with the user's password was replaced")
	}
}
