package command

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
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

// rewriteAsRelease gives the truststores of clients the form that a release wrote after a revocation.
func rewriteAsRelease(t *testing.T, dir, release string) {
	t.Helper()
	for name, complete := range provisionedFiles(t, dir) {
		base, found := strings.CutSuffix(name, "-crl.pem")
		if !found {
			continue
		}
		switch name := base + ".pem"; release {
		case "0.3":
			restoreFiles(t, dir, map[string]string{name: complete}, name)
			if err := errors.Join(os.Remove(filepath.Join(dir, base+"-crl.pem")), os.RemoveAll(filepath.Join(dir, base+".p12"))); err != nil {
				t.Fatal(err)
			}
		case "0.4":
			certificates, _, _ := strings.Cut(complete, crlMarker)
			restoreFiles(t, dir, map[string]string{name: certificates}, name)
		}
	}
}

// After any command, a script may install any of the truststores on a host, and Java reads those of clients.
func TestEveryTruststoreKeepsRevocations(t *testing.T) {
	t.Parallel()
	const app = "admin/clients/app/"
	for _, release := range []string{"0.3", "0.4", "current"} {
		dir := cmdtest.MemoryDir(t)
		first := runCert(t, dir, "init zk1 zk2 zk3", "cert renew zk3", "cert revoke zk3", "cert client app")
		for _, step := range []struct {
			line, owners string // of the truststores that it writes for clients, besides the admin
			cas          int
		}{
			{"cert client web", "admin/clients/web/", 1}, {"cert member zk9", "", 1}, {"cert revoke web", "", 1}, {"init zk4 --add", "", 1},
			{"cert renew", app, 1}, {"cert revoke zk2 --superseded", app, 1},
			{"cert rotate-ca trust", app, 2}, {"cert rotate-ca issue", app, 2}, {"cert rotate-ca finish", app, 1},
		} {
			rewriteAsRelease(t, dir, release)
			if commandAccepts(t, filepath.Join(dir, "admin", "member-ca.pem"), "zk3", first["zk3/member.pem"]) {
				t.Errorf("%s, before %s: commands accept a revoked member", release, step.line)
			}
			files := runCert(t, dir, step.line)
			standard := []string{"zk1/member-ca.pem"}
			var forJava []string
			for owner := range strings.FieldsSeq("admin/ " + step.owners) {
				standard, forJava = append(standard, owner+"member-ca-crl.pem"), append(forJava, owner+"member-ca.pem")
				if n := len(parseStore(t, files[owner+"member-ca.p12"], "").Trusted); n != step.cas {
					t.Errorf("%s, %s: %smember-ca.p12 has %d CAs", release, step.line, owner, n)
				}
			}
			for _, name := range slices.Concat(standard, forJava) {
				trust, blocks := files[name], step.cas
				if slices.Contains(standard, name) || (release == "0.3" && first[name] != "") {
					blocks++
				}
				if strings.Count(trust, "-----") != 4*blocks { // Java 25 finds a marker anywhere in a line
					t.Errorf("%s, %s: Java and OpenSSL must see %d blocks in %s:\n%s", release, step.line, blocks, name, trust)
				}
				if accepted(t, trust, first["zk3/member.pem"]) || !accepted(t, trust, files["zk1/member.pem"]) {
					t.Errorf("%s, %s: a host with %s accepts a revoked member, or rejects a valid one", release, step.line, name)
				}
				if lists, err := revocation.ParseLists([]byte(trust)); len(lists) != blocks-step.cas {
					t.Errorf("%s, %s: as a CRL file, %s has %d CRLs: %v", release, step.line, name, len(lists), err)
				}
			}
			converted := parseStore(t, files[app+"client.p12"], first[app+"client.p12.password"])
			if !converted.Keys[0].Leaf.Equal(parseStore(t, files[app+"client.pem"], "").Keys[0].Leaf) {
				t.Errorf("%s, %s: client.p12 differs from client.pem", release, step.line)
			}
		}
	}
}

func TestPKCS12FilesSuitOlderJava(t *testing.T) {
	const app = "admin/clients/app/client"
	dir := cmdtest.MemoryDir(t)
	first := runCert(t, dir, "init zk1", "cert client app web")
	key := parseStore(t, first[app+".pem"], "").Keys[0]
	released, err := pkcs12.Modern2023.Encode(key.PrivateKey, key.Leaf, nil, strings.TrimSpace(first[app+".p12.password"]))
	if err != nil {
		t.Fatal(err)
	}
	restoreFiles(t, dir, map[string]string{app + ".p12": string(released)}, app+".p12")
	for name, text := range runCert(t, dir, "cert renew app") {
		for algorithm, id := range map[string]asn1.ObjectIdentifier{
			"PBES2": {1, 2, 840, 113549, 1, 5, 13}, "a MAC with SHA-256": {2, 16, 840, 1, 101, 3, 4, 2, 1},
			"RC2, which OpenSSL 3 rejects": {1, 2, 840, 113549, 1, 12, 1, 6},
		} {
			if der, _ := asn1.Marshal(id); filepath.Ext(name) == ".p12" && strings.Contains(text, string(der)) {
				t.Errorf("%s uses %s", name, algorithm)
			}
		}
	}
}

// A directory may have one CRL for each certificate, in every member-ca.pem.
func TestSeparateCRLsAreMerged(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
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
	if files["d/member.pem"] != first["d/member.pem"] || !strings.Contains(files[copies[0]], "\n"+crlMarker) {
		t.Error("a revoked member was renewed, or the admin's truststore has lost its CRL blocks")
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
	dir := cmdtest.MemoryDir(t)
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

func TestAnyChangeCompletesAllTruststores(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"cert client web", "cert renew prometheus", "cert member zk9", "cert revoke app", "init zk4 --add"} {
		dir := cmdtest.MemoryDir(t)
		first := runCert(t, dir, "init zk1 zk2 zk3", "cert client app moved")
		if err := os.Remove(filepath.Join(dir, "admin", "clients", "moved", "client.pem")); err != nil {
			t.Fatal(err)
		}
		check := func(files map[string]string) {
			for name, trust := range files {
				if filepath.Base(name) == "member-ca.pem" && accepted(t, trust, first["zk3/member.pem"]) {
					t.Errorf("%s: %s accepts a revoked member", line, name)
				}
			}
		}
		check(runCert(t, dir, "cert revoke zk3"))
		rewriteAsRelease(t, dir, "0.4")
		check(runCert(t, dir, line))
	}
}

func TestTruststoreOfRelease03KeepsItsFormUntilARevocation(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	runCert(t, dir, "init zk1 zk2 zk3")
	if err := os.Remove(filepath.Join(dir, "admin", "member-ca.p12")); err != nil {
		t.Fatal(err)
	}
	files := runCert(t, dir, "cert client app", "cert renew", "cert revoke zk3")
	if got := files["admin/member-ca.pem"]; got != files["zk1/member-ca.pem"] {
		t.Errorf("the admin's truststore differs from a host's:\n%s", got)
	}
}
