//go:build full

package backup

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

func TestRestoreInAContext(t *testing.T) {
	home, m := t.TempDir(), servertest.Standalone(t, "admin.admins=ip:127.0.0.1") // macOS recognizes no local user on the client port
	t.Setenv("XDG_CONFIG_HOME", home)
	server := "server = " + m.Address()
	profiles := "[ro]\n" + server + "\nreadonly = true\n[prod]\n" + server + "\nprotected = true\n[app]\n" + server + "/app\n"
	dir, file := filepath.Join(home, "troupe"), filepath.Join(home, "a.backup")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "profiles"), []byte(profiles), 0o600)); err != nil {
		t.Fatal(err)
	}
	succeed(t, "save", file, "--context=ro")
	for _, name := range []string{"ro", "prod"} {
		err := cmdtest.Run(t, New(), "restore", file, "--yes", "--context", name).Err
		if !errors.Is(err, connect.ErrUnchanged) || strings.Contains(err.Error(), "connection was lost") {
			t.Errorf("in the context %s: %v", name, err)
		}
	}
	for _, scope := range []string{"--path=/config", "--dry-run=false"} {
		r := cmdtest.Run(t, New(), "restore", file, "--yes", "--context=app", scope)
		if r.Err == nil || !strings.Contains(r.Err.Error(), "cannot apply the chroot /app") {
			t.Errorf("with %s: %v", scope, r)
		}
	}
	succeed(t, "save", file+"2", "--context=app")
}

func TestUndoSaysWhereTheFileIs(t *testing.T) {
	t.Parallel()
	for file, remote := range map[string]bool{t.TempDir(): false, filepath.Join(t.TempDir(), "a&b"): true} {
		var out strings.Builder
		writeOutcome(&out, &restore.Outcome{Saved: restore.Saved{Server: 3, File: file}}, "")
		if strings.Contains(out.String(), "on that machine") != remote || strings.HasSuffix(out.String(), "a&b'\n") != remote {
			t.Error(out.String())
		}
	}
}

func TestDirectoriesOfOtherPrograms(t *testing.T) {
	t.Parallel()
	create := func(names ...string) string {
		dir := t.TempDir()
		for _, name := range names {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return dir
	}
	fail(t, "ClickHouse Keeper", "list", create("snapshot_1.bin"))
	fail(t, "or an export", "restore", create("version-2"), "--dry-run")
	if err := checkNotKeeper(disk.OSFS{}, create("snapshot_1.bin", "version-2", "a.backup")); err != nil {
		t.Errorf("a directory that also has backups: %v", err)
	}
}
