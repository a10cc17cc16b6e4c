package command

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/config"
)

// editHosts appends lines to the zoo.cfg of hosts. HOST stands for the name of each.
func editHosts(t *testing.T, dir, lines string, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		path := filepath.Join(dir, host, "zoo.cfg")
		text, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, append(text, strings.ReplaceAll(lines, "HOST", host)...), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// initWarnings runs troupe init, which must succeed, and returns its standard error.
func initWarnings(t *testing.T, dir, args string) string {
	t.Helper()
	r := cmdtest.RunWith(t, plain.NewRoot(), Execute, append(strings.Fields("init "+args), "--out", dir)...)
	if r.Err != nil {
		t.Fatalf("troupe init %s: %v", args, r)
	}
	return r.Stderr
}

func loadHost(t *testing.T, dir, host string) *config.Config {
	t.Helper()
	c, _, err := config.Load(filepath.Join(dir, host, "zoo.cfg"), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestNewHostGetsTheCurrentSettings(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	initWarnings(t, dir, "10.0.0.1 zk2 10.0.0.3")
	editHosts(t, dir, "backup.dir = s3://bucket/zk2\r\naudit.enable=true\nconsole.name=two \\\n  lines\ndataLogDir=/logs/HOST\n"+
		"admin.serverAddress=127.0.0.1\nclientPort=2181\nclientPortAddress=HOST\njava.security.auth.login.config=./jaas.conf\n",
		"10.0.0.1", "zk2", "10.0.0.3")
	editHosts(t, dir, "keeper.availabilityZone=north\n", "10.0.0.1")
	editHosts(t, dir, "DigestAuthenticationProvider.superDigest=super:c2VjcmV0\n", "zk2", "10.0.0.3")
	const jaas = `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_amy="secret"; };`
	for _, err := range []error{os.WriteFile(filepath.Join(dir, "zk2", "jaas.conf"), []byte(jaas), 0o600),
		os.Chmod(filepath.Join(dir, "zk2", "zoo.cfg"), 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	warnings := initWarnings(t, dir, "10.0.0.4 zk5 --add")
	if !strings.Contains(warnings, "differ in DigestAuthenticationProvider.superDigest") || strings.Contains(warnings, "c2VjcmV0") ||
		strings.Contains(warnings, "dataLogDir") || !strings.Contains(warnings, "keeper.availabilityZone") {
		t.Errorf("wrong warnings:\n%s", warnings)
	}
	files := provisionedFiles(t, dir)
	for host, listen := range map[string]string{"10.0.0.4": "10.0.0.4", "zk5": ""} {
		c := loadHost(t, dir, host)
		got := []string{c.Backup.Dir, c.Console.Name, c.Data.LogDir, c.Admin.Address, c.Client.SecureAddress, c.Join.Address,
			c.Access.SuperDigest, files[host+"/jaas.conf"]}
		want := []string{"s3://bucket/zk2", "two lines", "/logs/" + host, "127.0.0.1", listen, host + ":2888:3888", "super:c2VjcmV0", jaas}
		if !slices.Equal(got, want) || !c.Stages.Audit || c.Ensemble.ListenOnAllIPs != (listen == "") || strings.Contains(c.Text, "north") {
			t.Errorf("%s has %q, want %q:\n%s", host, got, want, c.Text)
		}
	}
	for _, host := range []string{"zk2", "zk5"} {
		if info, err := os.Stat(filepath.Join(dir, host, "zoo.cfg")); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("other users can read the secrets of %s: %v", host, err)
		}
	}
}

// appendToHosts appends text to a file of each host, and creates it if necessary. <HOST> stands for the name of each.
func appendToHosts(t *testing.T, dir, name, text string, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		path := filepath.Join(dir, host, name)
		old, _ := os.ReadFile(path) // it may be new
		err := os.MkdirAll(filepath.Dir(path), 0o700)
		if err == nil {
			err = os.WriteFile(path, append(old, strings.ReplaceAll(text, "<HOST>", host)...), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestNewHostGetsAddedCAsButNoKeys(t *testing.T) {
	dir, hosts := cmdtest.MemoryDir(t), []string{"a", "b", "c"}
	initWarnings(t, dir, "a b c")
	ca := certtest.New(t, "company")
	trust, err := os.ReadFile(ca.Trust())
	if err != nil {
		t.Fatal(err)
	}
	crl := certtest.PEM("X509 CRL", ca.Revoke(&x509.RevocationList{}))
	appendToHosts(t, dir, "client-ca.pem", string(trust)+crl, hosts...)
	for _, name := range []string{"both.p12", "tls/key.pem", "tls/password"} {
		appendToHosts(t, dir, name, "private to <HOST>", "a")
	}
	appendToHosts(t, dir, "tls/list.crl", "list", hosts...)
	appendToHosts(t, dir, "jaas.conf", "<HOST>", hosts...)
	editHosts(t, dir, "ssl.trustStore.location=both.p12\nssl.keyStore.location=/etc/troupe/both.p12\nssl.crl.location=tls\n"+
		"ssl.quorum.keyStore.location=tls/key.pem\nssl.keyStore.passwordPath=./tls/password\njava.security.auth.login.config=jaas.conf\n",
		hosts...)
	warnings := initWarnings(t, dir, "d --replace c")
	for _, want := range []string{"needs the file both.p12", "ssl.keyStore.passwordPath", "differ in the file jaas.conf", "keytab"} {
		if !strings.Contains(warnings, want) {
			t.Errorf("no warning has %q:\n%s", want, warnings)
		}
	}
	files := provisionedFiles(t, dir)
	if files["d/client-ca.pem"] != files["a/client-ca.pem"] || files["d/tls/list.crl"] != "list" {
		t.Errorf("the new host lacks a CA or a CRL:\n%s", files["d/client-ca.pem"])
	}
	for name, text := range files {
		if !strings.HasPrefix(name, "a/") && strings.Contains(text, "private to") {
			t.Errorf("%s was copied", name)
		}
	}
}

func TestInitWarnsAboutTheNameOfTheOnlyHost(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	initWarnings(t, dir, "zk1")
	editHosts(t, dir, "dataLogDir=/logs/HOST\n", "zk1")
	if warnings := initWarnings(t, dir, "zk2 zk3 --add"); strings.Count(warnings, "contains the name zk1") != 2 {
		t.Errorf("wrong warnings:\n%s", warnings)
	}
}

func TestInitCountsTheVotersInTheConfigurations(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	ip := strings.NewReplacer("#", "127.0.0.1") // the steps are printed for members on this machine
	initWarnings(t, dir, ip.Replace("#1 #2 #3"))
	initWarnings(t, dir, ip.Replace("#4 #5 --add"))
	editHosts(t, dir, "peerType=observer\n", ip.Replace("#4"), ip.Replace("#5"))
	provisionIn(t, dir, ip.Replace("cert revoke #1 #2 --dir DIR"), 1, "lose its quorum")
	for _, step := range []struct {
		args   string
		expect int
		roll   bool
	}{{"#6 --replace #5", 3, false}, {"--remove #3", 2, true}, {"--add #7", 3, true}, {"--add #8", 3, false}, {"--remove #8", 3, false}} {
		r := cmdtest.RunWith(t, plain.NewRoot(), Execute, append(strings.Fields("init "+ip.Replace(step.args)), "--out", dir)...)
		if r.Err != nil || loadHost(t, dir, ip.Replace("#1")).Join.BootstrapExpect != step.expect ||
			strings.Contains(r.Stdout, "troupe roll") != step.roll || strings.Contains(r.Stdout, "roll --force") != (step.expect == 2) ||
			strings.Contains(r.Stdout, "troupe leave") != strings.Contains(step.args, "--re") {
			t.Errorf("%s: %v", step.args, r)
		}
	}
	if !loadHost(t, dir, ip.Replace("#6")).Join.Observer || loadHost(t, dir, ip.Replace("#7")).Join.BootstrapExpect != 3 {
		t.Error("a new host has the wrong role or expects too few voters")
	}
	provisionIn(t, dir, ip.Replace("cert revoke #8 --dir DIR"), 0, "")
}

func TestInitWarnsWithoutCurrentSettings(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	initWarnings(t, dir, "a b c")
	for _, host := range []string{"a", "b"} {
		if err := os.RemoveAll(filepath.Join(dir, host)); err != nil {
			t.Fatal(err)
		}
	}
	if warnings := initWarnings(t, dir, "d --replace c"); !strings.Contains(warnings, "repeat your edits") {
		t.Errorf("wrong warnings:\n%s", warnings)
	}
}

func TestInitAddsObserversAndRemovesHosts(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	for _, args := range []string{"a b c d e", "--observer f", "g --replace f", "--remove a b", "h --replace c"} {
		initWarnings(t, dir, args)
	}
	for host, observer := range map[string]bool{"d": false, "g": true, "h": false} {
		j := loadHost(t, dir, host).Join
		if j.Observer != observer || j.BootstrapExpect != 3 || !slices.Equal(j.Hosts[:3], []string{"d:3888", "e:3888", "g:3888"}) {
			t.Errorf("%s has %+v", host, j)
		}
	}
	if env := provisionedFiles(t, dir)["admin/env"]; !strings.Contains(env, "d:2281,e:2281,g:2281,h:2281") || strings.Contains(env, "a:2281") {
		t.Errorf("env lists the wrong hosts:\n%s", env)
	}
	provisionIn(t, dir, "init --remove d e h --out DIR", 1, "a voter must remain")
	provisionIn(t, dir, "init --remove a --out DIR", 1, "cannot remove a")
	provisionIn(t, dir, "init --remove --add d --out DIR", 2, "cannot be used")
}
