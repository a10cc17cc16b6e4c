package command

import (
	"crypto/tls"
	"maps"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server/config"
)

func settingOf(files map[string]string, host, key string) string {
	return config.ParseValues([]byte(files[host+"/zoo.cfg"]))[key]
}

func TestInitChangesSettings(t *testing.T) {
	files := runCert(t, cmdtest.MemoryDir(t), "init a b c --set maxCnxns=5 --set zookeeper.maxClientCnxns=6 --set snapCount=7000",
		"init --set maxClientCnxns=200 --unset snapCount", "init b --set peerType=observer", "init d --add", "init --set secureClientPort=2282")
	for _, host := range []string{"a", "b", "c", "d"} {
		want := map[string]string{"maxCnxns": "5", "maxClientCnxns": "200", "snapCount": "", "secureClientPort": "2282", "peerType": ""}
		if host == "b" {
			want["peerType"] = "observer"
		}
		for key, value := range want {
			if got := settingOf(files, host, key); got != value || strings.Count(files[host+"/zoo.cfg"], key+"=") > 1 {
				t.Errorf("%s has %s=%s, want one line with %q", host, key, got, value)
			}
		}
	}
	if !strings.Contains(files["admin/env"], "a:2282,b:2282,c:2282,d:2282") {
		t.Errorf("admin/env lacks the new port:\n%s", files["admin/env"])
	}
}

func TestInitRefusesInvalidSettings(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	before := runCert(t, dir, "init a b c")
	for _, c := range []struct {
		args    string
		code    int
		problem string
	}{
		{"--set maxClientCnxns", 2, "expected KEY=VALUE"},
		{"--set backup.dir=", 2, "--unset"},
		{"--set maxClientCnxn=1", 2, "did you mean maxClientCnxns"},
		{"--set tickTime=soon", 2, "not an integer"},
		{"--set tickTime=1000 --unset tickTime", 2, "more than once"},
		{"--set myid=1", 2, "describes one member"},
		{"a --set join=a", 2, "follows from the hosts"},
		{"d --add --set tickTime=1000", 2, "cannot be combined"},
		{"--set tickTime=1000 --open-root", 2, "accept only"},
		{"--alias lb --set tickTime=1000", 2, "accept only"},
		{"d --set tickTime=1000", 1, "cannot change d"},
		{"--set backup.dir=/mnt/backups", 1, "--encrypt-backups"},
		{"a --set backup.dir=s3://backups/troupe", 1, "--encrypt-backups"},
		{"--set backup.dir=../../mnt/backups", 1, "--encrypt-backups"},
		{"--unset tickTim", 1, "has that key"},
		{"--set admin.serverPort=2281", 1, "its own port"},
	} {
		provisionIn(t, dir, "init --out DIR "+c.args, c.code, c.problem)
	}
	if !maps.Equal(before, provisionedFiles(t, dir)) {
		t.Error("a refused command has changed a file")
	}
}

func TestInitSetEncryptsBackupsThatLeaveTheDataDisk(t *testing.T) {
	const share = " --set backup.dir=/mnt/backups"
	for commands, keyFile := range map[string]string{
		"init a" + share: "./backup.key",
		"init a --set backup.dir=s3://backups/troupe":       "./backup.key",
		"init a --set backup.dir=other":                     "",
		"init a --encrypt-backups=false" + share:            "",
		"init a --set backup.keyFile=/own.key" + share:      "/own.key",
		"init a;init --encrypt-backups;init" + share:        "./backup.key",
		"init a;init --encrypt-backups=false" + share:       "",
		"init a;init --set backup.keyFile=/own.key" + share: "/own.key",
		"init a;init --set backup.dir=other":                "",
	} {
		files := runCert(t, cmdtest.MemoryDir(t), strings.Split(commands, ";")...)
		if got := settingOf(files, "a", "backup.keyFile"); got != keyFile || (files["admin/backup.key"] != "") != (keyFile == "./backup.key") {
			t.Errorf("%s: the key file is %q, want %q", commands, got, keyFile)
		}
	}
}

func TestInitEndsEncryptionOnlyOnRequest(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	provisionIn(t, dir, "init a --out DIR --backup-dir /mnt/backups --unset backup.keyFile", 2, "--encrypt-backups=false")
	runCert(t, dir, "init a --backup-dir /mnt/backups")
	provisionIn(t, dir, "init --out DIR --unset backup.keyFile", 1, "--encrypt-backups=false")
	provisionIn(t, dir, "init --out DIR --set tickTime=1000 --encrypt-backups=false", 1, "--unset backup.keyFile")
	if files := runCert(t, dir, "init --unset backup.keyFile --encrypt-backups=false"); settingOf(files, "a", "backup.keyFile") != "" {
		t.Error("the key cannot be removed deliberately")
	}
}

func TestInitAliasReachesLaterHosts(t *testing.T) {
	files := runCert(t, cmdtest.MemoryDir(t), "init a --alias lb.test", "init b --add", "init c --add --alias own.test")
	for host, own := range map[string]bool{"a": false, "b": false, "c": true} {
		text := []byte(files[host+"/member.pem"])
		pair, err := tls.X509KeyPair(text, text)
		if err != nil || pair.Leaf.VerifyHostname("lb.test") != nil || (pair.Leaf.VerifyHostname("own.test") == nil) != own {
			t.Errorf("%s has the wrong names: %v", host, err)
		}
	}
}

func TestInitUpdatesThePreferredLeaders(t *testing.T) {
	for _, c := range []struct{ before, change, after string }{
		{"a.test,b.test", "d.test --replace a.test", "d.test,b.test"},
		{"A,b", "d.test --replace a.test", "d.test,b"},
		{"a,b", "d.test --replace c.test", "a,b"},
		{"a,b", "d.test --replace a.test --observer", "b"},
		{"a,b", "d.test --add", "a,b"},
		{"a,b", "a.test --remove", "b"},
		{"a", "a.test --remove", ""},
		{"1,a", "a.test --remove", "1"},
	} {
		files := runCert(t, cmdtest.MemoryDir(t), "init a.test b.test c.test --set leader.prefer="+c.before, "init "+c.change)
		for _, host := range []string{"b.test", "d.test"} {
			if got := settingOf(files, host, "leader.prefer"); files[host+"/zoo.cfg"] != "" && got != c.after {
				t.Errorf("%s after %s: %s has %q, want %q", c.before, c.change, host, got, c.after)
			}
		}
	}
}
