package command

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
)

// checkBackupKey checks that the admin's commands and the hosts use a key file with this text.
func checkBackupKey(t *testing.T, dir, key string, hosts ...string) {
	t.Helper()
	provisionedFiles(t, dir)
	const script = `. "$1/admin/env" && cat "$TROUPE_AGE_KEY_FILE"`
	if r := cmdtest.Command(t, "sh", "-euc", script, "sh", dir).Run(); key == "" || r.Stdout != key {
		t.Errorf("admin/env names the wrong key: %v", r)
	}
	for _, host := range hosts {
		if text, err := os.ReadFile(loadHost(t, dir, host).Backup.KeyFile); string(text) != key {
			t.Errorf("%s has the wrong key: %v", host, err)
		}
	}
}

func newBackupKey(t *testing.T) string {
	t.Helper()
	key, err := encryption.Generate()
	if err != nil {
		t.Fatal(err)
	}
	return string(key)
}

func removeProvisioned(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestInitEncryptsBackupsThatLeaveTheDataDisk(t *testing.T) {
	for flags, encrypted := range map[string]bool{
		"": false, "--no-backups": false, "--backup-dir ./other": false, "--backup-dir ./other --encrypt-backups": true,
		"--backup-dir /mnt/backups": true, "--backup-dir /mnt/backups --encrypt-backups=false": false,
		"--backup-dir s3://backups/zk": true, "--backup-dir s3://backups/zk --encrypt-backups=false": false,
	} {
		dir := cmdtest.MemoryDir(t)
		if out := initOutput(t, dir, "a b "+flags); strings.Contains(out, filepath.Join(dir, "admin", "backup.key")) != encrypted {
			t.Errorf("%q: wrong output:\n%s", flags, out)
		}
		if !strings.HasSuffix(flags, "--encrypt-backups") {
			provisionIn(t, dir, "init a b --out DIR "+flags, 1, "never overwritten")
		}
		key := runCert(t, dir, "init c --add", "init d --replace b")["admin/backup.key"]
		if encrypted {
			checkBackupKey(t, dir, key, "a", "c", "d")
		} else if key != "" || loadHost(t, dir, "a").Backup.KeyFile != "" || loadHost(t, dir, "d").Backup.KeyFile != "" {
			t.Errorf("%q: the backups are encrypted", flags)
		}
	}
}

func TestInitKeepsTheBackupKey(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	r := cmdtest.RunWith(t, plain.NewRoot(), Execute, "init", "a", "b", "c", "--encrypt-backups", "--out", dir)
	if !strings.Contains(r.Stdout, "apart from the backups") {
		t.Fatal(r)
	}
	key := provisionedFiles(t, dir)["admin/backup.key"]
	checkBackupKey(t, dir, key, "a", "b", "c")
	provisionIn(t, dir, "cert renew --dir DIR", 0, "")
	provisionIn(t, dir, "init a b c --encrypt-backups --out DIR", 1, "pass only --encrypt-backups")
	provisionIn(t, dir, "init d --add --encrypt-backups --out DIR", 2, "accepts only --out")
	provisionIn(t, dir, "init --encrypt-backups --open-root --out DIR", 2, "accepts only --out")

	t.Log("the settings lack the field")
	stored := strings.Replace(provisionedFiles(t, dir)["admin/ensemble.json"], "encrypt_backups", "unknown", 1)
	removeProvisioned(t, dir, "admin/ensemble.json")
	appendToHosts(t, dir, "ensemble.json", stored, "admin")
	if warnings := initWarnings(t, dir, "d --replace c"); warnings != "" {
		t.Error(warnings)
	}
	checkBackupKey(t, dir, key, "a", "b", "d")

	t.Log("only the admin's directory is left")
	removeProvisioned(t, dir, "a", "b", "c", "d")
	initWarnings(t, dir, "e --replace d")
	checkBackupKey(t, dir, key, "e")

	t.Log("only a host has the key")
	removeProvisioned(t, dir, "admin/backup.key")
	initNeedsForce(t, dir, "f --add", "has a key that is not in")
	if provisionedFiles(t, dir)["f/backup.key"] != key {
		t.Error("the new host lacks the key")
	}
	provisionIn(t, dir, "init --encrypt-backups --out DIR", 1, "has a key that is not in")
	removeProvisioned(t, dir, "e", "f")
	provisionIn(t, dir, "init --encrypt-backups --out DIR", 1, "a new key could not decrypt")
}

func TestInitEncryptsLaterAndRotates(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	initWarnings(t, dir, "a b")
	for name, text := range provisionedFiles(t, dir) {
		if strings.Contains(name+text, "backup.key") || strings.Contains(text, "encrypt_backups") {
			t.Errorf("%s refers to a key without the flag", name)
		}
	}
	initWarnings(t, dir, "--encrypt-backups")
	before := provisionedFiles(t, dir)
	first := before["admin/backup.key"]
	checkBackupKey(t, dir, first, "a", "b")
	if warnings := initWarnings(t, dir, "--encrypt-backups"); warnings != "" || !maps.Equal(before, provisionedFiles(t, dir)) {
		t.Errorf("the repetition has changed the directory, or warns: %s", warnings)
	}

	second := newBackupKey(t)
	removeProvisioned(t, dir, "admin/backup.key")
	appendToHosts(t, dir, "backup.key", second, "admin")
	provisionIn(t, dir, "init --encrypt-backups --out DIR", 1, "has a key that is not in")
	appendToHosts(t, dir, "backup.key", first, "admin")
	initNeedsForce(t, dir, "c --add", "other hosts differ")
	checkBackupKey(t, dir, second+first, "c")
	initWarnings(t, dir, "--encrypt-backups")
	checkBackupKey(t, dir, second+first, "a", "b", "c")

	removeProvisioned(t, dir, "c", "admin/env")
	warnings := initWarnings(t, dir, "--encrypt-backups")
	if !strings.Contains(warnings, "c has no") || !strings.Contains(warnings, "edited") {
		t.Errorf("wrong warnings:\n%s", warnings)
	}
	editHosts(t, dir, "backup.keyFile=/etc/own.key\n", "b")
	provisionIn(t, dir, "init --encrypt-backups --out DIR", 1, "already has backup.keyFile")
	appendToHosts(t, dir, "backup.key", "damaged\n", "admin")
	provisionIn(t, dir, "init --encrypt-backups --out DIR", 1, filepath.Join("admin", "backup.key"))
}
