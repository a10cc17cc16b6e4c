package command

import (
	"crypto/tls"
	"maps"
	"path/filepath"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/config"
)

func TestFinishedMigrationHasTheUsualSettings(t *testing.T) {
	load := func(dir string) *config.Config {
		t.Helper()
		c, warnings, err := config.Load(filepath.Join(dir, "fd00::2", "zoo.cfg"), nil, nil)
		if err != nil || len(warnings) > 0 {
			t.Fatalf("%v, %v", warnings, err)
		}
		return c
	}
	for _, flags := range [][2]string{{}, {"--cert-logins", ""}, {"", "--cert-logins"}, {"--plaintext-clients", "--anonymous-clients"}} {
		dir, usualDir := cmdtest.MemoryDir(t), cmdtest.MemoryDir(t)
		runCert(t, usualDir, "init fd00::1 fd00::2 fd00::3 "+flags[0]+" "+flags[1])
		runCert(t, dir, "init fd00::1 fd00::2 fd00::3 --follow-zookeeper zk1,[fd00::9]:2889 "+flags[0])
		for _, d := range []string{dir, usualDir} {
			appendToHosts(t, d, "zoo.cfg", "maxSessionTimeout=90000\n", "fd00::2")
		}
		c := load(dir)
		if len(c.Follow.Servers) != 2 || !c.QuorumTLS.Enabled || c.Ensemble.MyID != 2 || c.ClientListen() == "" ||
			c.Access.RequiredSchemes() != nil {
			t.Errorf("%v: wrong settings for following ZooKeeper:\n%s", flags, c.Text)
		}
		if load(dir).IsSet("enforceQuota") {
			t.Errorf("%v: enforceQuota is set, so the takeover would not check the quotas", flags)
		}
		provisionIn(t, dir, "init d --add --out DIR", 1, "during a migration")
		runCert(t, dir, "init --finish-migration "+flags[1])
		c, usual := load(dir), load(usualDir)
		if !maps.Equal(c.SharedSettings(), usual.SharedSettings()) || c.ClientListen() != usual.ClientListen() || !c.Pending() ||
			len(c.Access.RequiredSchemes()) != len(usual.Access.RequiredSchemes()) || c.Join.Address != usual.Join.Address ||
			!c.IsSet("enforceQuota") {
			t.Errorf("%v: got\n%s\nwant the settings of\n%s", flags, c.Text, usual.Text)
		}
		provisionIn(t, dir, "init --finish-migration --out DIR", 1, "no migration")
	}
}

func TestInvalidMigrationFlags(t *testing.T) {
	for args, problem := range map[string]string{
		"a --follow-zookeeper=": "is empty", "a --follow-zookeeper zk1:2888:3888": "HOST:PORT", "a --follow-zookeeper zk1:0": "HOST:PORT",
		"a --follow-zookeeper A": "both listen", "a --follow-zookeeper zk1 --client-port 2181": "its own port",
		"--finish-migration --open-root": "accepts only", "--finish-migration --add": "accepts only", "a --finish-migration": "arg",
	} {
		provisionIn(t, cmdtest.MemoryDir(t), "init --out DIR "+args, 2, problem)
	}
}

func TestMigrationCertificatesHaveTheHostsAddresses(t *testing.T) {
	provisionIn(t, cmdtest.MemoryDir(t), "init localhost --follow-zookeeper zk1 --out DIR", 0, "localhost resolves only to a loopback address")
	for flags, want := range map[string]bool{"": false, " --follow-zookeeper zk1": true} {
		dir := cmdtest.MemoryDir(t)
		runCert(t, dir, "init localhost"+flags)
		pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "localhost", "member.pem"), filepath.Join(dir, "localhost", "member.pem"))
		if err != nil {
			t.Fatal(err)
		}
		if err := pair.Leaf.VerifyHostname("127.0.0.1"); (err == nil) != want {
			t.Errorf("init%s: the certificate has the addresses %v", flags, pair.Leaf.IPAddresses)
		}
	}
}
