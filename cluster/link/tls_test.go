package link_test

import (
	"bytes"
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
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/link/linktest"
	"github.com/troupekeeper/troupe/messages"
)

// authority issues certificates for a test.
type authority struct {
	t    testing.TB
	dir  string
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	pem  []byte
}

func newAuthority(t testing.TB) *authority {
	a := &authority{t: t, dir: t.TempDir()}
	a.key = a.newKey()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "authority"}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &a.key.PublicKey, a.key)
	if err != nil {
		t.Fatal(err)
	}
	if a.cert, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	a.pem = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	a.write("ca.pem", a.pem)
	return a
}

func (a *authority) newKey() *ecdsa.PrivateKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.t.Fatal(err)
	}
	return key
}

func (a *authority) write(name string, b []byte) (path string) {
	path = filepath.Join(a.dir, name)
	if err := os.WriteFile(path, b, 0o600); err != nil {
		a.t.Fatal(err)
	}
	return path
}

// issue writes a certificate and its key, and gives the options that use them. until is when it ends.
func (a *authority) issue(name string, until time.Time, hosts ...string) tlsFiles {
	key := a.newKey()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: until, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, h := range hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &key.PublicKey, a.key)
	if err != nil {
		a.t.Fatal(err)
	}
	keyDER, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		a.t.Fatal(err)
	}
	return tlsFiles{
		CertFile:      a.write(name+".pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		KeyFile:       a.write(name+".key", pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: keyDER})),
		CAFile:        filepath.Join(a.dir, "ca.pem"),
		CheckHostname: true, CheckClient: true, TCP: link.DefaultTCPOptions(),
	}
}

func soon() time.Time { return time.Now().Add(time.Hour) }

// tlsFiles are the settings of a server whose certificate, key and CAs are PEM files.
type tlsFiles struct {
	CertFile, KeyFile, CAFile  string
	CheckHostname, CheckClient bool
	Known                      func() []string
	AcceptPlain, DialPlain     bool
	FirstByte                  time.Duration
	TCP                        link.TCPOptions
}

func (o tlsFiles) network() (link.Network, error) {
	source, err := tlsconfig.New(tlsconfig.Options{
		Key: tlsconfig.Store{Path: o.CertFile, KeyPath: o.KeyFile}, Trust: tlsconfig.Store{Path: o.CAFile},
		ClientAuth: tls.RequireAndVerifyClientCert, SkipHostname: !o.CheckHostname, CheckClient: o.CheckClient, Known: o.Known,
		ReverseLookup: true, Reload: true,
	})
	if err != nil {
		return nil, err
	}
	return link.NewTLS(link.TLSOptions{
		Source: source, AcceptPlain: o.AcceptPlain, DialPlain: o.DialPlain, FirstByte: o.FirstByte, TCP: o.TCP,
	}), nil
}

func mustTLS(t testing.TB, o tlsFiles) link.Network {
	t.Helper()
	n, err := o.network()
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestTLSCarries(t *testing.T) {
	carries(t, mustTLS(t, newAuthority(t).issue("both", soon(), "127.0.0.1")))
}

// TestTLSFilesWithByteOrderMark: some editors put one in front of the first certificate, which is lost then.
func TestTLSFilesWithByteOrderMark(t *testing.T) {
	o := newAuthority(t).issue("both", soon(), "127.0.0.1")
	for _, name := range []string{o.CertFile, o.KeyFile, o.CAFile} {
		text, err := os.ReadFile(name)
		if err == nil {
			err = os.WriteFile(name, append([]byte("\ufeff"), text...), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	mustTLS(t, o)
}

func TestTLSRefuses(t *testing.T) {
	refuses(t, mustTLS(t, newAuthority(t).issue("both", soon(), "127.0.0.1")))
}

// dialsOver lets server 2 dial server 1, each over its own network, and gives the reason if that fails.
func dialsOver(t *testing.T, listen, dial link.Network) (reason string) {
	t.Helper()
	a, _ := realHost(t, listen, 1, link.DefaultListenerOptions())
	b, _ := realHost(t, dial, 2, link.DefaultListenerOptions())
	return dials(t, a, b, dial)
}

func dials(t *testing.T, a, b *linktest.Server, dial link.Network) (reason string) {
	t.Helper()
	b.Dial(dial, learning, a.Address, link.LearningOptions())
	got := b.Await(t, "an outcome", func(got []any) bool { return len(got) > 0 })
	if down, ok := got[0].(link.Down); ok {
		if down.DialFailed {
			t.Errorf("the connection was established, but the dial counts as failed: %s", down.Reason)
		}
		return down.Reason
	}
	return ""
}

func TestTLSChecksBothSides(t *testing.T) {
	ours, theirs := newAuthority(t), newAuthority(t)
	good := ours.issue("good", soon(), "127.0.0.1")
	strange := theirs.issue("strange", soon(), "127.0.0.1")
	strange.CAFile = good.CAFile // it trusts us, but we don't trust it
	named := ours.issue("named", soon(), "other.example")
	unchecked, knows := good, good
	unchecked.CheckHostname, unchecked.CheckClient = false, false
	knows.Known = func() []string { return []string{"first.example", "other.example"} }
	nobody := ours.issue("nobody", soon())
	late := ours.issue("late", time.Now().Add(-time.Minute), "127.0.0.1")
	for name, c := range map[string]struct {
		listen, dial tlsFiles
		reason       string
	}{
		"both good":                      {good, good, ""},
		"strange server":                 {strange, good, "certificate signed by unknown authority"},
		"strange server, names ignored":  {strange, unchecked, "certificate signed by unknown authority"},
		"strange client":                 {good, strange, "bad certificate|unknown certificate authority"},
		"other name":                     {named, good, "not for 127.0.0.1: it is issued for other.example"},
		"other name dials":               {good, named, "the other side does not accept this server"},
		"known name dials":               {knows, named, ""},
		"no name dials, names ignored":   {unchecked, nobody, ""},
		"other name, names ignored":      {named, unchecked, ""},
		"expired server":                 {late, good, "has expired"},
		"expired server, names ignored":  {late, unchecked, "has expired"},
		"expired client, names anything": {good, late, "expired certificate|bad certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			got, fits := dialsOver(t, mustTLS(t, c.listen), mustTLS(t, c.dial)), false
			for _, word := range strings.Split(c.reason, "|") {
				fits = fits || got == word || word != "" && strings.Contains(got, word)
			}
			if !fits {
				t.Fatalf("%q, want %q", got, c.reason)
			}
		})
	}
}

// Who speaks TLS and who doesn't tell each other, and both logs say what to do.
func TestTLSAndPlainDontMatch(t *testing.T) {
	plain, secret := link.NewTCP(link.DefaultTCPOptions()), mustTLS(t, newAuthority(t).issue("good", soon(), "127.0.0.1"))
	const noTLSThere, noTLSHere = "the other side does not use TLS", "the other side uses TLS, but this server does not"
	for _, c := range []struct {
		listen, dial        link.Network
		accepting, dialling string
	}{
		{secret, plain, noTLSThere, noTLSHere}, {plain, secret, noTLSHere, noTLSThere},
	} {
		a, log := realHost(t, c.listen, 1, link.DefaultListenerOptions())
		b, _ := realHost(t, c.dial, 2, link.DefaultListenerOptions())
		if got := dials(t, a, b, c.dial); !strings.Contains(got, c.dialling) {
			t.Errorf("%q, want %q", got, c.dialling)
		}
		says(t, log, c.accepting)
	}
}

// says waits for words in a log.
func says(t *testing.T, log *syncBuffer, words string) {
	t.Helper()
	poll := time.NewTicker(time.Millisecond)
	defer poll.Stop()
	deadline := time.NewTimer(20 * time.Second)
	defer deadline.Stop()
	for !strings.Contains(log.String(), words) {
		select {
		case <-poll.C:
		case <-deadline.C:
			t.Fatalf("%q is not in the log:\n%s", words, log.String())
		}
	}
}

// While an ensemble is on its way to TLS its servers take both.
func TestTLSAcceptsPlainWhereAllowed(t *testing.T) {
	o := newAuthority(t).issue("good", soon(), "127.0.0.1")
	o.AcceptPlain = true
	both := mustTLS(t, o)
	carries(t, both)
	refuses(t, both)
	o.DialPlain = true
	still := mustTLS(t, o)
	carries(t, still)
	refuses(t, still)
	if got := dialsOver(t, both, link.NewTCP(link.DefaultTCPOptions())); got != "" {
		t.Error(got)
	}
	if got := dialsOver(t, still, mustTLS(t, o)); got != "" {
		t.Error(got)
	}
}

// The way of ZooKeeper's documentation: each server has a certificate of its own making that names its host as the common
// name, certificate and key in one file, and trusts those of the others.
func TestTLSSelfSigned(t *testing.T) {
	ours := newAuthority(t)
	var all []byte
	var servers []tlsFiles
	for range 2 {
		key := ours.newKey()
		template := &x509.Certificate{
			SerialNumber: big.NewInt(int64(len(servers) + 7)), Subject: pkix.Name{CommonName: "127.0.0.1"},
			NotBefore: time.Now().Add(-time.Hour), NotAfter: soon(),
		}
		der, err1 := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
		keyDER, err2 := x509.MarshalPKCS8PrivateKey(key)
		if err := errors.Join(err1, err2); err != nil {
			t.Fatal(err)
		}
		cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
		both := append([]byte("Bag Attributes\n    friendlyName: server\n"), cert...)
		both = append(both, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})...)
		file := ours.write(template.SerialNumber.String()+".pem", both)
		all = append(all, cert...)
		servers = append(servers, tlsFiles{CertFile: file, KeyFile: file, CheckHostname: true, CheckClient: true})
	}
	trust := ours.write("trust.pem", all)
	servers[0].CAFile, servers[1].CAFile = trust, trust
	if got := dialsOver(t, mustTLS(t, servers[0]), mustTLS(t, servers[1])); got != "" {
		t.Error(got)
	}
}

func TestTLSWantsANewVersion(t *testing.T) {
	o := newAuthority(t).issue("good", soon(), "127.0.0.1")
	a, _ := realHost(t, mustTLS(t, o), 1, link.DefaultListenerOptions())
	cert, err1 := tls.LoadX509KeyPair(o.CertFile, o.KeyFile)
	authorities, err2 := os.ReadFile(o.CAFile)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(authorities)
	for version, welcome := range map[uint16]bool{tls.VersionTLS11: false, tls.VersionTLS12: true, tls.VersionTLS13: true} {
		conn, err := tls.Dial("tcp", a.Address, &tls.Config{
			Certificates: []tls.Certificate{cert}, RootCAs: pool, MinVersion: version, MaxVersion: version,
		})
		if (err == nil) != welcome {
			t.Errorf("version %x: %v", version, err)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
}

// A renewed certificate is taken up by a server that runs.
func TestTLSTakesUpRenewedFiles(t *testing.T) {
	ours := newAuthority(t)
	o := ours.issue("server", soon(), "127.0.0.1")
	network := mustTLS(t, o)
	a, _ := realHost(t, network, 1, link.DefaultListenerOptions())
	b, _ := realHost(t, network, 2, link.DefaultListenerOptions())
	if reason := dials(t, a, b, network); reason != "" {
		t.Fatal(reason)
	}
	a.Await(t, "LinkUp at 1", linktest.LastIs[link.Up])
	ours.issue("server", time.Now().Add(-time.Minute), "127.0.0.1") // the same files
	if reason := dials(t, a, b, network); !strings.Contains(reason, "expired") {
		t.Fatalf("%q", reason)
	}
	ours.issue("server", soon(), "127.0.0.1")
	if reason := dials(t, a, b, network); reason != "" {
		t.Fatal(reason)
	}
	ours.write("server.pem", []byte("half a certif")) // the old one stays in use
	if reason := dials(t, a, b, network); reason != "" {
		t.Fatal(reason)
	}
}

func TestTLSNamesTheFileThatIsWrong(t *testing.T) {
	ours := newAuthority(t)
	good := ours.issue("good", soon(), "127.0.0.1")
	other := ours.issue("other", soon(), "127.0.0.1")
	empty := ours.write("empty", nil)
	sealed := ours.write("sealed", pem.EncodeToMemory(&pem.Block{Type: "ENCRYPTED PRIVATE KEY", Bytes: []byte{1}}))
	sealedOld := ours.write("sealedOld", pem.EncodeToMemory(&pem.Block{
		Type: "EC PRIVATE KEY", Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}, Bytes: []byte{1},
	}))
	for _, c := range []struct {
		change func(*tlsFiles)
		words  []string
	}{
		{func(o *tlsFiles) { o.CertFile = "/no/such/file" }, []string{"/no/such/file", "no such file"}},
		{func(o *tlsFiles) { o.KeyFile = empty }, []string{empty, "no private key"}},
		{func(o *tlsFiles) { o.KeyFile = sealed }, []string{sealed, "password", "no password is set"}},
		{func(o *tlsFiles) { o.KeyFile = sealedOld }, []string{sealedOld, "password", "no password is set"}},
		{func(o *tlsFiles) {
			o.CertFile = other.KeyFile
			o.KeyFile = other.KeyFile
		},
			[]string{"other.key: ", "no certificate found for the private key"}},
		{func(o *tlsFiles) { o.KeyFile = other.KeyFile },
			[]string{"good.pem", "other.key", "the private key does not match any certificate"}},
		{func(o *tlsFiles) { o.CAFile = "/no/such/file" }, []string{"/no/such/file", "truststore"}},
		{func(o *tlsFiles) { o.CAFile = empty }, []string{empty, "no certificate"}},
	} {
		o := good
		c.change(&o)
		_, err := o.network()
		for _, w := range c.words {
			if err == nil || !strings.Contains(err.Error(), w) {
				t.Errorf("%v, want %q", err, w)
			}
		}
	}
}

// Somebody who connects and is silent, or speaks no TLS, is closed and disturbs nobody.
func TestTLSWithoutAHandshake(t *testing.T) {
	network := mustTLS(t, newAuthority(t).issue("good", soon(), "127.0.0.1"))
	for _, c := range []struct {
		says, reason string
		patience     time.Duration
	}{
		{"", "no Hello received", 50 * time.Millisecond},
		{"ruok", "no Hello received", 50 * time.Millisecond}, // shorter than the head of a record
		{"GET / HTTP/1.1\r\n\r\n", "does not look like a TLS handshake", time.Hour},
	} {
		o := link.DefaultListenerOptions()
		election := link.ElectionOptions()
		election.HelloTimeout = c.patience
		o.Links[messages.ForElection] = election
		a, log := realHost(t, network, 1, o)
		conn, err := net.Dial("tcp", a.Address)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
		_, _ = conn.Write([]byte(c.says))
		var heard bytes.Buffer
		if _, err := heard.ReadFrom(conn); err != nil && !strings.Contains(err.Error(), "reset") {
			t.Errorf("%q: %v", c.says, err)
		}
		_ = conn.Close()
		says(t, log, c.reason)
	}
}

// Who says nothing where both are accepted has no longer than is set.
func TestTLSWaitsForTheFirstByte(t *testing.T) {
	tls := newAuthority(t).issue("good", soon(), "127.0.0.1")
	tls.AcceptPlain, tls.FirstByte = true, time.Millisecond
	o := link.DefaultListenerOptions()
	patient := link.ElectionOptions()
	patient.HelloTimeout = time.Hour
	o.Links[messages.ForElection] = patient
	a, log := realHost(t, mustTLS(t, tls), 1, o)
	conn, err := net.Dial("tcp", a.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	says(t, log, "i/o timeout")
}
