package command

import (
	"crypto/tls"
	"crypto/x509"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/config"
)

// provisionIn runs a command line in which DIR stands for dir, and checks its exit code and a part of its error or warning.
func provisionIn(t *testing.T, dir, line string, code int, problem string) {
	t.Helper()
	args := strings.Fields(line)
	args[slices.Index(args, "DIR")] = dir
	r := cmdtest.RunWith(t, plain.NewRoot(), Execute, args...)
	text := r.Stderr // a warning
	if r.Err != nil {
		text = r.Err.Error()
	}
	if codeOf(r.Err) != code || !strings.Contains(text, problem) {
		t.Fatalf("%s: want exit code %d and %q, got %v", line, code, problem, r)
	}
}

// provisionedFiles returns the contents of the files below dir, and checks the modes of the secret ones.
func provisionedFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			files[name] = ""
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		open := strings.HasSuffix(name, "-ca.pem") || name == "admin/issued.pem" ||
			slices.Contains([]string{"member-ca.p12", "member-ca-crl.pem"}, e.Name()) ||
			slices.Contains([]string{".cfg", ".json", ".yml", ".yaml"}, filepath.Ext(name))
		if !open && info.Mode().Perm() != 0o600 {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestInitFailsWithoutChanges(t *testing.T) {
	parent := t.TempDir()
	dir := filepath.Join(parent, "out")
	for args, problem := range map[string]string{
		"../zk1": "not a path", "zk1 ZK1": "duplicate", "::1 [0::1]": "duplicate", "zk1:2181": "without a port", "admin": "admin's directory",
		"0.0.0.0": "one machine", "10.0.0.256": "not a valid IP", "zk1,zk2": "separate argument", "zk1 --admin-port 2281": "its own port",
		"zk1 --days 0": "--days", "zk1 --plaintext-port 1": "requires", "zk1 --add --open-root": "cannot be used",
	} {
		provisionIn(t, dir, "init --out DIR "+args, 2, problem)
	}
	if files := provisionedFiles(t, parent); len(files) != 1 {
		t.Fatalf("invalid arguments left %v", slices.Collect(maps.Keys(files)))
	}
	provisionIn(t, dir, "init zk1 --out DIR", 0, "")
	if err := os.WriteFile(filepath.Join(dir, "zk9"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	before := provisionedFiles(t, dir)
	for line, problem := range map[string]string{
		"init zk2 --out DIR": "never overwritten", "init zk2 zk9 --add --out DIR": "never overwritten",
		"init ZK1 --add --out DIR":         "already a host",
		"init zk2 --replace zk5 --out DIR": "cannot replace", "cert member zk1 --dir DIR": "cert renew", "cert renew zk1 zk5 --dir DIR": "zk5",
		"cert member zk2 zk9 --dir DIR": "nothing was changed", // fails after it has written the file of zk2
	} {
		provisionIn(t, dir, line, 1, problem)
		if !maps.Equal(before, provisionedFiles(t, dir)) {
			t.Fatalf("%s changed the directory", line)
		}
	}
}

func TestInitConfiguration(t *testing.T) {
	for _, flags := range []string{"", "--plaintext-clients", "--anonymous-clients", "--cert-logins", "--open-root", "--no-backups"} {
		dir := t.TempDir()
		provisionIn(t, dir, "init fd00::1 10.0.0.2 zk3 --out DIR "+flags, 0, "")
		provisionIn(t, dir, "init 10.0.0.4 --replace zk3 --out DIR", 0, "")
		for _, host := range []string{"fd00::1", "10.0.0.4"} {
			c, warnings, err := config.Load(filepath.Join(dir, host, "zoo.cfg"), nil, nil)
			if err != nil || len(warnings) > 0 {
				t.Fatalf("%s %s: %v, %v", host, flags, warnings, err)
			}
			if c.Client.SecureAddress != host || c.Admin.Address != host || c.Metrics.Host != host || c.Join.BootstrapExpect != 3 {
				t.Errorf("%s %s: wrong addresses or bootstrapExpect in\n%s", host, flags, c.Text)
			}
			for flag, relaxed := range map[string]bool{
				"--plaintext-clients": c.ClientListen() != "", "--anonymous-clients": c.Access.RequiredSchemes() == nil,
				"--cert-logins": c.StoredUsersScheme().CertLogins, "--open-root": c.SASL.RootACL() == nil,
				"--no-backups": c.Backup.Dir == "",
			} {
				if relaxed != (flag == flags) {
					t.Errorf("%s with %q: effect of %s is %t", host, flags, flag, relaxed)
				}
			}
		}
	}
}

func TestInitEnvironment(t *testing.T) {
	dir := filepath.Join(t.TempDir(), `it's a "$dir"`)
	provisionIn(t, dir, "init zk1 zk2 ::3 --out DIR", 0, "")
	provisionIn(t, dir, "init zk4 --replace zk2 --out DIR", 0, "")
	files := provisionedFiles(t, dir)
	if !strings.Contains(files["zk1/zoo.cfg"], "\njoin=zk1:3888,[::3]:3888,zk4:3888\n") {
		t.Errorf("an earlier host does not list the current ones:\n%s", files["zk1/zoo.cfg"])
	}
	const script = `. "$1/admin/env" && echo "$TROUPE_SERVER" && echo "$TROUPE_SASL_PASSWORD" && cat "$TROUPE_TLS_TRUST_STORE"`
	r := cmdtest.Command(t, "sh", "-euc", script, "sh", dir).Run()
	if r.Stdout != "zk1:2281,[::3]:2281,zk4:2281\n"+files["admin/password"]+files["admin/member-ca.pem"] {
		t.Errorf("env: %v", r)
	}
}

func TestCertIssuesAndRenews(t *testing.T) {
	dir := t.TempDir()
	provisionIn(t, dir, "init zk1 --out DIR", 0, "")
	provisionIn(t, dir, "cert client app --dir DIR", 0, "")
	provisionIn(t, dir, "cert renew zk1 --alias 10.0.0.1 --dir DIR", 0, "")
	before := provisionedFiles(t, dir)
	provisionIn(t, dir, "cert renew --dir DIR", 0, "")
	files := provisionedFiles(t, dir)
	for _, c := range []struct {
		file, ca, host string
		valid          bool
	}{
		{"zk1/member.pem", "member", "zk1", true}, {"zk1/member.pem", "member", "10.0.0.1", true}, {"zk1/member.pem", "client", "", false},
		{"admin/clients/app/client.pem", "client", "", true}, {"admin/clients/app/client.pem", "member", "", false},
		{"admin/prometheus/client.pem", "client", "", true},
	} {
		pair, err := tls.X509KeyPair([]byte(files[c.file]), []byte(files[c.file]))
		if err != nil || files[c.file] == before[c.file] {
			t.Fatalf("%s was not renewed: %v", c.file, err)
		}
		o := x509.VerifyOptions{Roots: x509.NewCertPool(), DNSName: c.host, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
		o.Roots.AppendCertsFromPEM([]byte(files["zk1/"+c.ca+"-ca.pem"]))
		if _, err := pair.Leaf.Verify(o); (err == nil) != c.valid {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestInitRefusesAChangedJoinToken(t *testing.T) {
	dir := t.TempDir()
	provisionIn(t, dir, "init a b c --force --out DIR", 2, "--force requires")
	runCert(t, dir, "init a b c", "init d --add")
	if err := os.WriteFile(filepath.Join(dir, "b", "join-token"), []byte("a token that has been changed\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	initNeedsForce(t, dir, "e --replace a", "join token")
}

func TestNewHostsKeepSharedAliases(t *testing.T) {
	dir := t.TempDir()
	files := runCert(t, dir, "init zk1 zk2 --days 30", "cert renew --alias zk.test,10.0.0.1 --days 30",
		"cert renew zk1 --alias own.test --days 30", "init zk3 --replace zk2", "init zk4 --add", "init zk5 --observer --days 10")
	for name, days := range map[string]int{"zk3": 730, "zk4": 730, "zk5": 10} {
		text := []byte(files[name+"/member.pem"])
		pair, err := tls.X509KeyPair(text, text)
		if err != nil {
			t.Fatal(err)
		}
		c := pair.Leaf
		validity := int(c.NotAfter.Sub(c.NotBefore).Hours() / 24)
		if !slices.Equal(c.DNSNames, []string{name, "zk.test"}) || c.VerifyHostname("10.0.0.1") != nil || validity != days {
			t.Errorf("%s has %v and %v for %d days", name, c.DNSNames, c.IPAddresses, validity)
		}
	}
}

func TestNewHostsDoNotGetTheAliasesOfASingleHost(t *testing.T) {
	files := runCert(t, t.TempDir(), "init zk1", "cert renew zk1 --alias zk1.test", "init zk2 --add")
	text := []byte(files["zk2/member.pem"])
	pair, err := tls.X509KeyPair(text, text)
	if err != nil || pair.Leaf.VerifyHostname("zk1.test") == nil {
		t.Errorf("zk2 has the other host's name, or no certificate: %v", err)
	}
}

func TestInitSetsTheKeysForZones(t *testing.T) {
	dir := t.TempDir()
	provisionIn(t, dir, "init zk1 zk2 zk3 --out DIR --leader-prefer zk1,zk4", 2, `"zk4": expected one of the HOST arguments`)
	provisionIn(t, dir, "init zk1 fd00::2 zk3 --out DIR --leader-prefer ZK1,[fd00::2] --follower-commit=false", 0, "")
	provisionIn(t, dir, "init zk4 --replace zk1 --out DIR", 0, "a preferred leader was removed")
	for _, host := range []string{"zk3", "zk4"} {
		c, warnings, err := config.Load(filepath.Join(dir, host, "zoo.cfg"), nil, nil)
		if err != nil || len(warnings) > 0 {
			t.Fatalf("%s: %v, %v", host, warnings, err)
		}
		if c.Ensemble.FollowerCommit || !slices.Equal(c.Ensemble.LeaderPrefer, []string{"zk4", "[fd00::2]"}) {
			t.Errorf("%s has\n%s", host, c.Text)
		}
	}
}

// The settings of 0.7 have the field only if the flag was given.
func TestInitKeepsFollowerCommitForLaterHosts(t *testing.T) {
	dir := t.TempDir()
	provisionIn(t, dir, "init zk1 zk2 zk3 --out DIR", 0, "")
	path := filepath.Join(dir, "admin", "ensemble.json")
	stored, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, after, found := strings.Cut(string(stored), `"follower_commit": true,`)
	if err := os.WriteFile(path, []byte(before+after), 0o600); err != nil || !found {
		t.Fatalf("cannot remove the field from %s: %v", stored, err)
	}
	provisionIn(t, dir, "init zk4 --replace zk1 --out DIR", 0, "")
	for _, host := range []string{"zk3", "zk4"} {
		if c, _, err := config.Load(filepath.Join(dir, host, "zoo.cfg"), nil, nil); err != nil || !c.Ensemble.FollowerCommit {
			t.Errorf("%s lacks followerCommit: %v", host, err)
		}
	}
}
