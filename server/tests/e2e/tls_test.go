package e2e_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

// issuer makes certificates.
type issuer struct {
	t    *testing.T
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func newIssuer(t *testing.T, name string) *issuer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	i := &issuer{t: t, key: key, cert: &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}}
	if i.cert, err = x509.ParseCertificate(i.sign(i.cert, &key.PublicKey)); err != nil {
		t.Fatal(err)
	}
	return i
}

func (i *issuer) sign(template *x509.Certificate, key *ecdsa.PublicKey) []byte {
	i.t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, template, i.cert, key, i.key)
	if err != nil {
		i.t.Fatal(err)
	}
	return der
}

// trust is the file by which servers know whose certificates this issuer has made.
func (i *issuer) trust() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: i.cert.Raw}))
}

// keys is a file with a certificate for 127.0.0.1, and its key.
func (i *issuer) keys(name string) string {
	i.t.Helper()
	key, err1 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	der, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		i.t.Fatal(err)
	}
	cert := i.sign(&x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore:   time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageDigitalSignature,
	}, &key.PublicKey)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// newTLSEnsemble configures three members that use TLS among themselves, each with files of its own.
func newTLSEnsemble(t *testing.T, by *issuer) *servertest.Ensemble {
	t.Helper()
	e := servertest.New(t, servertest.Options{Voters: 3, Keys: servertest.Keys(majorityFounds)})
	for _, m := range e.Members {
		m.Set("sslQuorum=true", "ssl.quorum.keyStore.location="+keyFile(m), "ssl.quorum.trustStore.location="+trustFile(m))
		by.renew(m)
	}
	return e
}

func keyFile(m *servertest.Member) string   { return filepath.Join(m.Dir(), "key.pem") }
func trustFile(m *servertest.Member) string { return filepath.Join(m.Dir(), "trust.pem") }

// renew gives a member a certificate from this issuer, and makes it trust only this issuer.
func (i *issuer) renew(m *servertest.Member) {
	i.t.Helper()
	writeFile(i.t, keyFile(m), i.keys(m.String()))
	writeFile(i.t, trustFile(m), i.trust())
}

// staysOut checks that a running member does not serve, and has had no election link since the given offset in its log.
func staysOut(t *testing.T, m *servertest.Member, since int) {
	t.Helper()
	if mode := m.Mode(); mode != "" {
		t.Errorf("%v takes part as %s", m, mode)
	}
	if strings.Contains(m.Log()[since:], "election link up") {
		t.Errorf("%v has had a link", m)
	}
}

// Three servers over TLS serve. A server whose certificate is of somebody else stays out, and both sides say why. It comes in
// when its files are right; when all are renewed nobody is started anew; and old certificates are worth nothing then.
func TestEnsembleOverTLS(t *testing.T) {
	t.Parallel()
	ours, theirs, later := newIssuer(t, "ours"), newIssuer(t, "theirs"), newIssuer(t, "later")
	e := newTLSEnsemble(t, ours)
	theirs.renew(e.Members[2])
	writeFile(t, trustFile(e.Members[2]), ours.trust()) // it trusts us, we don't trust it
	for _, m := range e.Members {
		m.Start()
	}
	e.Members[2].AwaitLog("the other side does not accept this server")
	for i := range 2 {
		e.Members[i].AwaitLog("certificate signed by unknown authority")
		e.Members[i].AwaitServing()
	}
	ctx := servertest.Context(t)
	c := e.Members[0].Connect()
	if _, err := c.Create(ctx, "/secret", nil, client.Persistent); err != nil {
		t.Fatal(err)
	}
	staysOut(t, e.Members[2], 0)
	looked := lookings(e.Members[0])

	ours.renew(e.Members[2])
	e.AwaitServing()
	back := e.Members[2].Connect()
	if err := back.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	if _, err := back.Exists(ctx, "/secret"); err != nil {
		t.Error(err)
	}

	e.Members[2].Stop()
	later.renew(e.Members[0])
	later.renew(e.Members[1])
	since := len(e.Members[2].Log())
	e.Members[2].Start()
	servertest.Eventually(t, "server 3 distrusts the others", func() bool {
		return strings.Contains(e.Members[2].Log()[since:], "certificate signed by unknown authority")
	})
	staysOut(t, e.Members[2], since)
	later.renew(e.Members[2])
	e.AwaitServing()
	if now := lookings(e.Members[0]); now != looked {
		t.Errorf("server 1 has looked for a leader %d more times", now-looked)
	}
}

// A server without TLS and an ensemble with it don't find together, whoever begins, and all logs say what to do.
func TestPlainServerAndTLS(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newTLSEnsemble(t, newIssuer(t, "ours"))
	other := e.Members[1] // it knocks at one server and dials the other
	other.Set("sslQuorum=false")
	for _, m := range e.Members {
		m.Start()
	}
	for _, m := range e.Members {
		m.AwaitLog("sslQuorum must be the same on all servers")
	}
	e.Leader()
	staysOut(t, other, 0)
}

// A running ensemble goes over to TLS, one server after the other: first all of them take both, then all of them speak TLS,
// then none takes anything else. All serve after each step.
func TestEnsembleGoesOverToTLS(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := newTLSEnsemble(t, newIssuer(t, "ours"))
	step := func(speaks, takesBoth bool) {
		for _, m := range e.Members {
			m.Stop()
			m.Set(fmt.Sprint("sslQuorum=", speaks), fmt.Sprint("portUnification=", takesBoth))
			m.Start()
			e.AwaitServing()
		}
	}
	for _, m := range e.Members {
		m.Set("sslQuorum=false")
	}
	e.StartAll()
	step(false, true)
	step(true, true)
	step(true, false)
	ctx := servertest.Context(t)
	if _, err := e.Members[0].Connect().Create(ctx, "/secret", nil, client.Persistent); err != nil {
		t.Error(err)
	}
}

// What is wrong with the files is said at the start, with the key and the file.
func TestFilesOfTLSAreChecked(t *testing.T) {
	t.Parallel()
	ours := newIssuer(t, "ours")
	keys := ours.keys("server 1")
	cert, key := keys[:strings.Index(keys, "-----BEGIN PRIVATE")], keys[strings.Index(keys, "-----BEGIN PRIVATE"):]
	for _, c := range []struct{ keys, trust, want string }{
		{"", ours.trust(), "ssl.quorum.keyStore.location: keystore: FILE: the file contains no private key"},
		{cert, ours.trust(), "ssl.quorum.keyStore.location: keystore: FILE: the file contains no private key"},
		{key, ours.trust(), "ssl.quorum.keyStore.location: keystore: FILE: no certificate found for the private key"},
		{cert + strings.ReplaceAll(key, "PRIVATE", "ENCRYPTED PRIVATE"), ours.trust(), "no password is set (see keyStore.password"},
		{cert + ours.keys("x")[len(cert):], ours.trust(), "ssl.quorum.keyStore.location: "},
		{keys, "none", "ssl.quorum.trustStore.location: truststore: "},
	} {
		e := newTLSEnsemble(t, ours)
		writeFile(t, keyFile(e.Members[0]), c.keys)
		writeFile(t, trustFile(e.Members[0]), c.trust)
		err := e.Members[0].TryStart()
		if want := strings.ReplaceAll(c.want, "FILE", keyFile(e.Members[0])); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// TestWrongMemberCertificateIsRefused replaces the keystore of a running member, which its admin port uses too.
func TestWrongMemberCertificateIsRefused(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	ours, next := certtest.New(t, "ours"), certtest.New(t, "next")
	install := func(path string, from ...string) {
		var text []byte
		for _, name := range from {
			part, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			text = append(text, part...)
		}
		writeFile(t, path+".new", string(text))
		if err := os.Rename(path+".new", path); err != nil {
			t.Fatal(err)
		}
	}
	e := servertest.New(t, servertest.Options{Voters: 2, Keys: servertest.Keys("sslQuorum=true", "admin.portUnification=true")})
	for _, m := range e.Members {
		m.Set("ssl.quorum.keyStore.location="+keyFile(m), "ssl.quorum.trustStore.location="+trustFile(m))
		install(keyFile(m), ours.Store(certtest.Named("first", "127.0.0.1")))
		install(trustFile(m), ours.Trust())
	}
	m, other := e.StartAll().Members[0], e.Members[1]
	awaitStatus := func(refusal string, ca *certtest.Authority) {
		t.Helper()
		servertest.Await(t, "the status shows the result of the reload", func() error {
			body := m.HTTP("GET", "/status", "").Body
			if strings.Contains(body, `"reload_failed"`) != (refusal != "") || !strings.Contains(body, refusal) {
				return errors.New(body)
			}
			dialer := tls.Dialer{Config: &tls.Config{RootCAs: ca.Pool(), MinVersion: tls.VersionTLS12}}
			conn, err := dialer.DialContext(servertest.Context(t), "tcp", m.AdminAddress())
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
	install(keyFile(m), ours.Store(certtest.Named("neighbor", "127.0.0.2")))
	awaitStatus("is for 127.0.0.2, not for 127.0.0.1", ours)
	install(keyFile(m), next.Store(certtest.Named("renewed", "127.0.0.1")))
	awaitStatus("unknown authority", ours)
	other.Restart() // its new connections need the previous certificate
	e.AwaitServing()

	install(trustFile(other), ours.Trust(), next.Trust())
	install(trustFile(m), ours.Trust(), next.Trust())
	awaitStatus("", next)
}
