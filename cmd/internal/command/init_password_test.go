package command

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

func TestInitUpdatesThePassword(t *testing.T) {
	dir := cmdtest.MemoryDir(t)
	initWarnings(t, dir, "a b")
	before := provisionedFiles(t, dir)
	initWarnings(t, dir, "--update-password")
	if !maps.Equal(before, provisionedFiles(t, dir)) {
		t.Error("the files have changed, but the password has not")
	}
	if err := os.WriteFile(filepath.Join(dir, "admin", "password"), []byte("second\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	provisionIn(t, dir, "init --update-password --add --out DIR", 2, "accepts only --out")
	initWarnings(t, dir, "--update-password")
	want, _ := users.NewPassword("admin", "second")
	after := provisionedFiles(t, dir)
	for _, owner := range []string{"admin", "a", "b"} {
		table, err := users.Parse([]byte(after[owner+"/initial-users"]))
		if u, _ := table.Find("admin"); !slices.Equal(u.Password, want) {
			t.Errorf("%s lacks the new password: %v", owner, err)
		}
	}
}
