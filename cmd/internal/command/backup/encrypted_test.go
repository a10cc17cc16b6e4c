//go:build full

package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func newKeyFile(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "backup.key")
	disktest.Must(t, os.WriteFile(file, must[[]byte](t)(encryption.Generate()), 0o600))
	return file
}

func TestCommandsWithEncryptedBackups(t *testing.T) {
	buckettest.Start(t)
	file := newKeyFile(t)
	key := "--key-file=" + file
	wrong := "--key-file=" + newKeyFile(t)
	for _, dir := range []string{t.TempDir(), buckettest.URL + "/troupe"} {
		s := servertest.Start(t, servertest.Options{OnDisk: true, Keys: map[string]string{"backup.dir": dir, "backup.keyFile": file}}).Members[0]
		c := s.Connect()
		admin := "--admin=" + s.AdminAddress()
		mine := dir + "/mine.backup.age"
		want := func(text string, args ...string) {
			t.Helper()
			if out := succeed(t, args...); !strings.Contains(out, text) {
				t.Errorf("backup %v: want %q in %s", args, text, out)
			}
		}
		must[string](t)(c.Create(t.Context(), "/app", []byte("old"), client.Persistent))
		fail(t, "must end in .age", "save", dir+"/mine.backup", key, admin)
		want("saved and verified "+mine, "save", mine, key, admin)
		want("saved and verified "+mine, "save", mine, key, admin)
		fail(t, "origin cannot be determined", "save", mine, wrong, admin)
		want(".backup.age\n", "save", dir+"/", key, admin)
		if out := succeed(t, "save", "-", key, admin); !strings.HasPrefix(out, encryption.Magic) {
			t.Errorf("standard output starts with %.30q", out)
		}
		must[messages.Stat](t)(c.Set(t.Context(), "/app", []byte("new"), -1))
		want(mine+" is intact", "inspect", mine, key)
		want("mine.backup.age", "list", dir, key)
		want("mine.backup.age", "list", admin)
		want("`old`", "restore", mine, key, "--dry-run", "--diff", admin)
		want("`old`", "restore", "mine.backup.age", "--dry-run", "--diff", admin)
		succeed(t, "restore", dir, key, "--dry-run", admin)
		for _, other := range []string{wrong, "--key-file="} {
			fail(t, mine+" is encrypted", "inspect", mine, other)
			fail(t, ".age is encrypted", "restore", dir, other, "--dry-run", admin)
			fail(t, "the key for some files is missing", "list", dir, other)
		}
	}
}

func TestPlainBackupWithTheNameOfAnEncryptedOne(t *testing.T) {
	buckettest.Start(t)
	admin := "--admin=" + servertest.Start(t, servertest.Options{OnDisk: true}).Members[0].AdminAddress()
	for _, file := range []string{t.TempDir() + "/plain.age", buckettest.URL + "/troupe/plain.age"} {
		fail(t, "no key file is set", "save", file, admin)
		fail(t, "no key file is set", "save", file, admin, "--key-file=", "--overwrite")
		fail(t, "", "inspect", file)
	}
}
