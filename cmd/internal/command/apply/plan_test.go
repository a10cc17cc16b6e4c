package apply

import (
	"bytes"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/keystore"
	"github.com/troupekeeper/troupe/cmd/internal/command/provision"
)

// provisionIn runs command lines of troupe init and troupe cert on a directory.
func provisionIn(t *testing.T, dir string, commands ...string) {
	t.Helper()
	for _, line := range commands {
		args := strings.Fields(line)
		cmd := provision.NewInit("")
		flag := "--out"
		if args[0] == "cert" {
			cmd = provision.NewCert()
			flag = "--dir"
		}
		cmd.SetArgs(append(args[1:], flag, dir))
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		if err := cmd.Execute(); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
}

// planFor returns the plan for a running host zk1 that has the files of an ensemble from before the commands.
func planFor(t *testing.T, commands ...string) (*plan, *host) {
	t.Helper()
	path := t.TempDir()
	read := func() (*provision.Directory, files) {
		dir, err := provision.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		wanted, err := dir.Files(dir.Hosts[0])
		if err != nil {
			t.Fatal(err)
		}
		return dir, wanted
	}
	provisionIn(t, path, "init zk1 zk2 zk3 --encrypt-backups")
	_, installed := read()
	provisionIn(t, path, commands...)
	dir, wanted := read()
	record, err := loadRecord(dir)
	if err == nil {
		err = record.remember("zk1", installed)
	}
	if err != nil {
		t.Fatal(err)
	}
	h := &host{Host: dir.Hosts[0], wanted: wanted, installed: installed, record: installed.checksums(), running: true, enabled: true}
	return &plan{cmd: &cobra.Command{}, dir: dir, record: record, options: options{software: &software{}}, hosts: []*host{h}}, h
}

func TestOnlySomeChangesNeedARestart(t *testing.T) {
	for command, want := range map[string]bool{
		"init --set maxCnxns=5": true, "init zk4 --add": false, "init zk4 --replace zk3": false, "init zk3 --remove": true,
		"cert renew": false, "cert revoke prometheus": false, "cert rotate-ca trust": false,
	} {
		if p, h := planFor(t, command); !p.changes(h) || h.needsRestart() != want {
			t.Errorf("%s: changes the host: %t; needs a restart: %t, want %t", command, p.changes(h), h.needsRestart(), want)
		}
	}
	p, h := planFor(t)
	if p.changes(h) {
		t.Error("an equal host is changed")
	}
	for _, name := range append(h.installed.names(), "environment") {
		h.wanted = maps.Clone(h.installed)
		h.wanted[name] = append(slices.Clone(h.wanted[name]), "# changed\n"...)
		if want := name == "join-token" || name == "environment"; h.needsRestart() != want {
			t.Errorf("%s needs a restart: %t, want %t", name, !want, want)
		}
	}
}

// TestConflicts tries every combination of a file's versions in the directory, on the host, and in the two records.
func TestConflicts(t *testing.T) {
	p, h := planFor(t)
	versions := []files{{}, {"file": []byte("1")}, {"file": []byte("2")}, {"file": []byte("3")}}
	for n := range 4 * 4 * 4 * 4 {
		wanted := n % 4
		installed := n / 4 % 4
		ours := n / 16 % 4
		recorded := n / 64
		h.wanted = versions[wanted]
		h.installed = versions[installed]
		h.record = append([]byte{}, versions[recorded].checksums()...)
		p.record.Hosts["zk1"] = digestsOf(versions[ours])
		want := ""
		if installed != wanted && installed != ours {
			want = map[bool]string{true: "another copy", false: "made on zk1"}[installed == recorded]
		}
		if got := strings.Join(p.conflicts(h), "; "); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("wanted %d, installed %d, ours %d, recorded %d: got %q, want %q", wanted, installed, ours, recorded, got, want)
		}
		h.record = nil
		if got := p.conflicts(h); got != nil {
			t.Errorf("a host without a record has the conflicts %q", got)
		}
	}
}

func TestAnInterruptedInstallationIsNoConflict(t *testing.T) {
	p, h := planFor(t)
	old := files{"a": []byte("1"), "b": []byte("1")}
	next := files{"a": []byte("2"), "c": []byte("2")}
	if err := p.record.remember("zk1", old, next); err != nil {
		t.Fatal(err)
	}
	var err error
	if p.record, err = loadRecord(p.dir); err != nil {
		t.Fatal(err)
	}
	h.wanted = files{"a": []byte("3"), "b": []byte("3"), "c": []byte("3")}
	for _, h.installed = range []files{old, next, {"a": next["a"], "b": old["b"]}} {
		if got := p.conflicts(h); got != nil {
			t.Errorf("%q has the conflicts %q", h.installed, got)
		}
	}
}

func TestRevocationsAndDroppedCAsComeLast(t *testing.T) {
	for _, c := range []struct {
		commands []string
		cas      int
		final    bool
	}{
		{[]string{"cert rotate-ca trust"}, 2, true},
		{[]string{"init zk4 --replace zk3"}, 1, false},
		{[]string{"cert renew", "cert revoke zk2 --superseded"}, 1, false},
		{[]string{"cert rotate-ca trust", "init zk3 --remove"}, 2, false},
		{[]string{"cert rotate-ca trust", "cert rotate-ca issue", "cert rotate-ca finish"}, 2, false},
	} {
		p, h := planFor(t, c.commands...)
		newHost := &host{wanted: h.wanted, installed: files{}}
		for _, h := range []*host{h, newHost} {
			interim := p.interim(h)
			trust, err := keystore.Parse(interim[provision.MemberTrustFile], "")
			final := len(differing(interim, h.wanted)) == 0
			if err != nil || len(trust.Trusted) != c.cas || len(trust.CRLs) > 0 || final != c.final {
				t.Errorf("%q: %d CAs, %d CRLs, final: %t, %v", c.commands, len(trust.Trusted), len(trust.CRLs), final, err)
			}
		}
	}
}

func TestPlanShowsNoSecrets(t *testing.T) {
	p, h := planFor(t, "cert renew --days 5", "init --set ssl.keyStore.password=hunter2 --set maxCnxns=5")
	h.wanted["join-token"] = []byte("hunter2")
	h.wanted["bad\u202ename"] = []byte("hunter2")
	var out bytes.Buffer
	p.print(&out)
	got := out.String()
	if strings.Contains(got, "hunter2") || strings.Contains(got, "\u202e") || !strings.Contains(got, "maxCnxns: (not set) -> 5") ||
		!strings.Contains(got, "replace join-token") {
		t.Errorf("wrong plan:\n%s", got)
	}
}

func TestDataInTheDirectoryIsNotInstalled(t *testing.T) {
	p, h := planFor(t)
	for _, name := range []string{"data/troupe/log", "backups/1.backup", ".zoo.cfg.swp", "zoo.cfg~", "tls/list.crl"} {
		path := filepath.Join(p.dir.Path, "zk1", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	wanted, err := p.dir.Files(h.Host)
	if got := differing(h.installed, wanted); err != nil || !slices.Equal(got, []string{"tls/list.crl"}) {
		t.Errorf("the further files are %q, %v", got, err)
	}
}
