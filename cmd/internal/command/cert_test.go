package command

import (
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig"
	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// accepted reports whether a server with a truststore accepts a keystore. Both arguments are the contents of files.
func accepted(t *testing.T, trustStore, keyStore string) bool {
	t.Helper()
	files := certtest.New(t, "files")
	source, err := tlsconfig.New(tlsconfig.Options{
		Key:   tlsconfig.Store{Path: files.Store(certtest.Named("server"))},
		Trust: tlsconfig.Store{Path: files.Write("trust", trustStore)}, ClientAuth: tls.RequireAndVerifyClientCert,
	})
	pair, errPair := tls.X509KeyPair([]byte(keyStore), []byte(keyStore))
	l, errListen := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(err, errPair, errListen); err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	server, errAccept := l.Accept()
	if err := errors.Join(err, errAccept); err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	defer server.Close()
	go func() {
		_ = tls.Client(client, &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}}).Handshake()
	}()
	return tls.Server(server, source.Server()).Handshake() == nil
}

// runCert runs command lines in dir, and returns its files afterwards.
func runCert(t *testing.T, dir string, lines ...string) map[string]string {
	t.Helper()
	for _, line := range lines {
		flag := " --dir DIR"
		if strings.HasPrefix(line, "init") {
			flag = " --out DIR"
		}
		provisionIn(t, dir, line+flag, 0, "")
	}
	return provisionedFiles(t, dir)
}

func TestCertRevoke(t *testing.T) {
	const app, web = "admin/clients/app/client.pem", "admin/clients/web/client.pem"
	dir := cmdtest.MemoryDir(t)
	first := runCert(t, dir, "init zk1 zk2 zk3", "cert client app web")
	if err := os.Remove(filepath.Join(dir, "admin", "issued.pem")); err != nil { // an earlier release did not write it
		t.Fatal(err)
	}
	renewed := runCert(t, dir, "cert renew", "cert revoke zk1 web --superseded")
	if err := os.RemoveAll(filepath.Join(dir, "zk3")); err != nil {
		t.Fatal(err)
	}
	files := runCert(t, dir, "cert revoke app zk3")
	if !maps.Equal(files, runCert(t, dir, "cert revoke app zk3")) {
		t.Error("repeating the command changed the directory")
	}
	for line, problem := range map[string]string{
		"zk2": "quorum", "nobody": "no member or client", filepath.Join(dir, "zk1", "member-ca.pem"): "nothing was revoked",
		"web " + certtest.New(t, "foreign").Store(certtest.Named("amy")): "nothing was revoked",
	} {
		provisionIn(t, dir, "cert revoke --dir DIR "+line, 1, problem)
	}
	files = runCert(t, dir, "init zk4 --replace zk3", "cert renew")
	members, clients := files["zk4/member-ca.pem"], files["zk2/client-ca.pem"]
	for i, c := range []struct {
		trust, key string
		want       bool
	}{
		{members, first["zk1/member.pem"], false}, {members, renewed["zk1/member.pem"], true}, {members, first["zk2/member.pem"], true},
		{members, first["zk3/member.pem"], false}, {files["admin/prometheus/member-ca-crl.pem"], renewed["zk3/member.pem"], false},
		{clients, first[app], false}, {clients, files[app], false}, {clients, first[web], false}, {clients, files[web], true},
		{clients, runCert(t, dir, "cert renew app")[app], true},
	} {
		if accepted(t, c.trust, c.key) != c.want {
			t.Errorf("case %d: want accepted = %t", i, c.want)
		}
	}
}

func TestCertRotateCA(t *testing.T) {
	const app, gone = "admin/clients/app/client.pem", "admin/clients/gone/client.pem"
	dir := cmdtest.MemoryDir(t)
	first := runCert(t, dir, "init zk1 zk2 zk3", "cert client app gone")
	foreign := certtest.PEM("CERTIFICATE", certtest.New(t, "foreign").Certificate.Raw)
	if err := os.WriteFile(filepath.Join(dir, "zk2", "client-ca.pem"), []byte(first["zk2/client-ca.pem"]+foreign), 0o644); err != nil {
		t.Fatal(err)
	}
	provisionIn(t, dir, "cert rotate-ca issue --dir DIR", 1, "rotate-ca trust")
	before := first
	for _, step := range []struct{ name, between string }{
		{"trust", "init zk4 --add"}, {"issue", "cert revoke gone"}, {"finish", "cert renew"},
	} {
		files := runCert(t, dir, "cert rotate-ca "+step.name)
		if !maps.Equal(files, runCert(t, dir, "cert rotate-ca "+step.name)) {
			t.Errorf("repeating the step %s changed the directory", step.name)
		}
		if step.name == "trust" {
			provisionIn(t, dir, "cert rotate-ca finish --dir DIR", 1, "rotate-ca issue")
		}
		files = runCert(t, dir, step.between)
		// While the files are being copied, some machines have those of the previous step.
		for _, keys := range []map[string]string{before, files} {
			for _, trust := range []map[string]string{before, files} {
				if !accepted(t, trust["zk1/member-ca.pem"], keys["zk2/member.pem"]) || !accepted(t, trust["zk2/client-ca.pem"], keys[app]) ||
					!accepted(t, trust["admin/clients/app/member-ca.pem"], files["zk4/member.pem"]) {
					t.Errorf("a certificate is rejected during the step %s", step.name)
				}
			}
		}
		clients := files["zk1/client-ca.pem"]
		if step.name != "trust" && (accepted(t, clients, first[gone]) || accepted(t, clients, files[gone])) {
			t.Errorf("a revoked client is accepted after the step %s", step.name)
		}
		if _, err := tls.X509KeyPair([]byte(files["admin/member-ca.pem"]), []byte(files["admin/member-ca.key"])); err != nil {
			t.Errorf("an earlier release cannot load the CA after the step %s: %v", step.name, err)
		}
		before = files
	}
	if accepted(t, before["zk4/member-ca.pem"], first["zk1/member.pem"]) || accepted(t, before["zk2/client-ca.pem"], first[app]) {
		t.Error("an old CA is still trusted")
	}
	if !strings.Contains(before["zk2/client-ca.pem"], foreign) {
		t.Error("the CA that the user has added is lost")
	}
	for name, text := range before {
		if strings.Contains(text, first["admin/member-ca.key"]) {
			t.Errorf("%s still has the old CA's key", name)
		}
	}
}

// restoreFiles writes earlier contents back to files in dir.
func restoreFiles(t *testing.T, dir string, files map[string]string, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(files[name]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRevocationsAreNeverLifted(t *testing.T) {
	const app = "admin/clients/app/client.pem"
	dir := cmdtest.MemoryDir(t)
	first := runCert(t, dir, "init zk1 zk2 zk3", "cert client app web")
	runCert(t, dir, "cert revoke app", "cert rotate-ca trust", "cert rotate-ca issue", "cert rotate-ca finish")
	before := runCert(t, dir, "cert renew", "cert client db")
	if before[app] != first[app] {
		t.Error("a revoked client is renewed after a rotation")
	}
	runCert(t, dir, "cert revoke web")
	restoreFiles(t, dir, before, "admin/client-ca.pem")
	files := runCert(t, dir, "cert revoke db")
	for _, name := range []string{"web", "db"} {
		if accepted(t, files["zk1/client-ca.pem"], files["admin/clients/"+name+"/client.pem"]) {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestRotationWithMovedFilesAndAnInterruption(t *testing.T) {
	const app, backup = "admin/clients/app/client.pem", "admin.bak/member-ca.pem"
	dir := cmdtest.MemoryDir(t)
	first := runCert(t, dir, "init zk1 zk2 zk3", "cert client app", "cert member zk9", "cert renew zk1 --alias zk.example.com")
	remove := func(name string) error { return os.RemoveAll(filepath.Join(dir, name)) }
	if err := errors.Join(remove("zk9"), remove("zk1/member.pem"), os.Mkdir(filepath.Join(dir, "admin.bak"), 0o700)); err != nil {
		t.Fatal(err)
	}
	first[backup] = first["admin/member-ca.pem"]
	restoreFiles(t, dir, first, backup)
	trusted := runCert(t, dir, "cert rotate-ca trust")
	runCert(t, dir, "cert rotate-ca issue")
	// The step has stopped after the ledger, before it has written the file of the client.
	restoreFiles(t, dir, trusted, "admin/client-ca.key", "admin/client-ca.pem")
	if err := remove(app); err != nil {
		t.Fatal(err)
	}
	runCert(t, dir, "cert rotate-ca issue")
	if r := cmdtest.RunWith(t, plain.NewRoot(), Execute, "cert", "rotate-ca", "finish", "--dir", dir); !strings.Contains(r.Stderr, "zk9") {
		t.Errorf("no warning about a member without a directory: %v", r)
	}
	files := provisionedFiles(t, dir)
	if !accepted(t, files["zk1/client-ca.pem"], files[app]) || files[backup] != first[backup] {
		t.Error("the client has no new certificate, or the backup has changed")
	}
	pair, err := tls.X509KeyPair([]byte(files["zk1/member.pem"]), []byte(files["zk1/member.pem"]))
	if err != nil || pair.Leaf.VerifyHostname("zk.example.com") != nil {
		t.Errorf("the alias is lost (%v)", err)
	}
}
