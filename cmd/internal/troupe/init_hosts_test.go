package troupe

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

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
	r := cmdtest.RunWith(t, plain.newRoot(), execute, append(strings.Fields("init "+args), "--out", dir)...)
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
	dir := t.TempDir()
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

func TestInitWarnsWithoutCurrentSettings(t *testing.T) {
	dir := t.TempDir()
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
	dir := t.TempDir()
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
