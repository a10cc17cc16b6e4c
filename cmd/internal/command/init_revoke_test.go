package command

import (
	"crypto/tls"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

func initOutput(t *testing.T, dir, args string) string {
	t.Helper()
	r := cmdtest.RunWith(t, plain.NewRoot(), Execute, append(strings.Fields("init "+args), "--out", dir)...)
	if r.Err != nil {
		t.Fatalf("troupe init %s: %v", args, r)
	}
	return r.Stdout
}

func TestInitRevokesRemovedHosts(t *testing.T) {
	for _, c := range []struct {
		name, args string
		before     []string
		moved      bool // the removed host's directory is gone
	}{
		{name: "remove", args: "--remove C"},
		{name: "replace", args: "d --replace c"},
		{name: "the majority", args: "--remove b c"},
		{name: "without its files", args: "d --replace c", moved: true},
		{name: "already revoked", args: "d --replace c", before: []string{"cert revoke c"}},
		{name: "during a rotation", args: "d --replace c", before: []string{"cert rotate-ca trust", "cert rotate-ca issue"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := cmdtest.MemoryDir(t)
			first := runCert(t, dir, "init a b c")
			renewed := runCert(t, dir, append([]string{"cert renew"}, c.before...)...)
			if c.moved {
				removeProvisioned(t, dir, "c")
			}
			if out := initOutput(t, dir, c.args); !strings.Contains(out, "troupe apply") || strings.Contains(out, "cert revoke") {
				t.Errorf("wrong steps:\n%s", out)
			}
			removed := provisionedFiles(t, dir)
			removeProvisioned(t, dir, "c")
			added := runCert(t, dir, "init c --add", "cert renew")
			for _, files := range []map[string]string{removed, added} {
				for _, holder := range []string{"a", "d", "admin"} {
					trust := files[holder+"/member-ca.pem"]
					if trust == "" {
						continue
					}
					if accepted(t, trust, first["c/member.pem"]) || accepted(t, trust, renewed["c/member.pem"]) {
						t.Errorf("%s accepts the removed host", holder)
					}
					if !accepted(t, trust, renewed["a/member.pem"]) || !accepted(t, trust, added["c/member.pem"]) {
						t.Errorf("%s rejects a remaining host, or the new one with the same name", holder)
					}
				}
			}
		})
	}
}

// initNeedsForce checks that troupe init changes nothing without --force, and gives the same reason as a warning with it.
func initNeedsForce(t *testing.T, dir, args, reason string) {
	t.Helper()
	before := provisionedFiles(t, dir)
	provisionIn(t, dir, "init "+args+" --out DIR", 1, reason)
	if !maps.Equal(before, provisionedFiles(t, dir)) {
		t.Errorf("init %s was refused, but changed the directory", args)
	}
	provisionIn(t, dir, "init "+args+" --force --out DIR", 0, reason)
}

func TestInitReportsWhatItCannotRevoke(t *testing.T) {
	dir := t.TempDir()
	runCert(t, dir, "init a b c d e")
	if err := os.Rename(certtest.New(t, "foreign").Store(certtest.Named("e")), filepath.Join(dir, "e", "member.pem")); err != nil {
		t.Fatal(err)
	}
	initNeedsForce(t, dir, "--remove e", "from another CA")
	removeProvisioned(t, dir, "d", "admin/issued.pem")
	initNeedsForce(t, dir, "--remove d", "no record")
	removeProvisioned(t, dir, "admin/member-ca.key")
	before := provisionedFiles(t, dir)
	provisionIn(t, dir, "init --remove c --out DIR", 1, "member-ca.key")
	if !maps.Equal(before, provisionedFiles(t, dir)) {
		t.Error("a failed removal changed the directory")
	}
}

// Members that run in the directory apply a CRL immediately, and troupe leave needs their quorum.
func TestInitKeepsTheQuorumOfMembersInItsDirectory(t *testing.T) {
	for _, c := range []struct {
		running, before, args string
		deferred              bool
	}{
		{"", "", "--remove b c", false},
		{"a b", "", "d --replace c", false},
		{"a b c", "", "--remove c", false},
		{"a b c", "", "--remove b c", true},
		{"b c", "", "d --replace c", true},
		{"a b c", "d --replace b", "e --replace c", true},
		{"a b c", "--remove b", "--remove c", true},
	} {
		dir := cmdtest.MemoryDir(t)
		first := runCert(t, dir, "init a b c")
		for host := range strings.FieldsSeq(c.running) {
			own := filepath.Join(dir, host, "data", "troupe")
			if err := os.MkdirAll(own, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(own, "lock"), nil, 0o600); err != nil { // provisionedFiles checks the modes
				t.Fatal(err)
			}
			lock, err := persistence.LockFolder(disk.OSFS{}, own)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = lock.Close() })
		}
		if c.before != "" {
			initOutput(t, dir, c.before)
		}
		out := initOutput(t, dir, c.args)
		valid := accepted(t, provisionedFiles(t, dir)["a/member-ca.pem"], first["c/member.pem"])
		if valid != c.deferred || strings.Contains(out, "troupe cert revoke") != c.deferred {
			t.Errorf("%+v: c is accepted: %t\n%s", c, valid, out)
		}
	}
}

func TestRenewalsKeepTheLifetime(t *testing.T) {
	const app = "admin/clients/app/client.pem"
	dir := cmdtest.MemoryDir(t)
	expect := func(line string, a, b, client int) {
		t.Helper()
		files := runCert(t, dir, line)
		for name, want := range map[string]int{"a/member.pem": a, "b/member.pem": b, app: client} {
			pair, err := tls.X509KeyPair([]byte(files[name]), []byte(files[name]))
			if err != nil {
				t.Fatal(err)
			}
			if days := int(pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore).Hours() / 24); days != want {
				t.Errorf("after %s, %s is valid for %d days instead of %d", line, name, days, want)
			}
		}
	}
	start := time.Now()
	provision.Now = func() time.Time { return start }
	t.Cleanup(func() { provision.Now = time.Now })
	runCert(t, dir, "init a b --days 30", "cert client app --days 1")
	expect("cert renew", 30, 30, 1)
	expect("cert renew b --days 900", 30, 900, 1)
	removeProvisioned(t, dir, "b/member.pem")
	expect("cert renew", 30, 900, 1)
	provisionIn(t, dir, "cert renew --days 0 --dir DIR", 2, "--days")

	t.Log("the CA's expiry shortens certificates only until it is replaced")
	start = start.Add(3640 * 24 * time.Hour)
	expect("cert renew", 10, 10, 1)
	runCert(t, dir, "cert rotate-ca trust")
	expect("cert rotate-ca issue", 30, 900, 1)
}
