package command

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

// certOutput runs troupe cert, which must succeed, and returns its standard output followed by its standard error.
func certOutput(t *testing.T, dir, args string) string {
	t.Helper()
	r := cmdtest.RunWith(t, plain.NewRoot(), Execute, append(strings.Fields("cert "+args), "--dir", dir)...)
	if r.Err != nil {
		t.Fatalf("troupe cert %s: %v", args, r)
	}
	return r.Stdout + r.Stderr
}

func TestConcurrentCertCommandsLoseNothing(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	runCert(t, dir, "init zk1 zk2 zk3", "cert client a b c d")
	var running sync.WaitGroup
	for _, line := range []string{
		"cert revoke a --dir", "cert revoke b --dir", "init zk4 --add --out", "cert revoke c --dir", "cert revoke d --dir",
		"cert renew --dir", "cert rotate-ca trust --dir", "init zk5 --observer --out",
	} {
		root := plain.NewRoot()
		running.Go(func() {
			if r := cmdtest.RunWith(t, root, Execute, append(strings.Fields(line), dir)...); r.Err != nil {
				t.Errorf("%s: %v", line, r)
			}
		})
	}
	running.Wait()
	files := provisionedFiles(t, dir)
	for _, holder := range []string{"admin", "zk1", "zk4", "zk5"} {
		for _, name := range []string{"a", "b", "c", "d"} {
			if accepted(t, files[holder+"/client-ca.pem"], files["admin/clients/"+name+"/client.pem"]) {
				t.Errorf("%s accepts %s", holder, name)
			}
		}
	}
}

func TestCertAdvice(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	expect := func(args, text string, want bool) {
		t.Helper()
		if out := certOutput(t, dir, args); strings.Contains(out, text) != want {
			t.Errorf("%s: want %q in the output = %t:\n%s", args, text, want, out)
		}
	}
	files := runCert(t, dir, "init zk1 zk2 zk3", "cert client app", "cert renew")
	if out := certOutput(t, dir, "revoke zk1 zk2 zk3 --superseded"); !strings.Contains(out, "troupe apply") ||
		strings.Contains(out, "warning") {
		t.Errorf("wrong advice for superseded certificates:\n%s", out)
	}
	expect("revoke app --superseded", "First install", true)
	expect("revoke app", "First install", false)
	nameless := certtest.New(t, "foreign").Store(certtest.Named(""))
	provisionIn(t, dir, "cert revoke --dir DIR "+nameless, 1, "(no subject)")

	const settings = "admin/ensemble.json"
	files[settings] = strings.Replace(files[settings], "records_issued", "unknown", 1)
	restoreFiles(t, dir, files, settings)
	expect("revoke app", "no record of its first", true)

	runCert(t, dir, "init zk4 --replace zk3")
	expect("renew", "warning", false)
	expect("renew zk3", "zk3 got a new member certificate", true)
	provisionIn(t, dir, "init zk3 --add --out DIR", 1, "troupe cert revoke zk3")
	runCert(t, dir, "cert revoke zk3")
	expect("renew", "warning", false)
	if err := os.RemoveAll(filepath.Join(dir, "zk3")); err != nil {
		t.Fatal(err)
	}
	runCert(t, dir, "init zk3 --add")

	if err := os.RemoveAll(filepath.Join(dir, "zk2")); err != nil {
		t.Fatal(err)
	}
	expect("rotate-ca trust", "run: troupe cert rotate-ca issue", true)
	expect("rotate-ca issue", "zk2 has no truststores", true)
	expect("rotate-ca trust", "run: troupe cert rotate-ca finish", true)
	expect("rotate-ca finish", "zk2 has no truststores", true)
	expect("revoke app", "no record of its first", false)
}
