//go:build full

package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
)

func TestListDirectory(t *testing.T) {
	dir := t.TempDir()
	good := filepath.Join(dir, "red\x1b[31m.backup")
	for name, data := range map[string][]byte{good: validBackup(t), filepath.Join(dir, "damaged.backup"): []byte("text")} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r := cmdtest.Run(t, New(), "list", dir)
	if r.Err != nil || strings.Contains(r.Stdout, "\x1b") || !strings.Contains(r.Stdout, "[31m.backup") ||
		!strings.Contains(r.Stdout, "(zxid 0x0 to 0x0)") || !strings.Contains(r.Stdout, "damaged.backup") {
		t.Error(r)
	}
	if r := cmdtest.Run(t, New(), "list", dir, "--quick", "--json"); r.Err != nil ||
		!strings.Contains(r.Stdout, `"ranges": null`) {
		t.Errorf("--quick: %v, %s", r.Err, r.Stdout)
	}
	for arg, want := range map[string]string{good: "is not a directory", filepath.Join(dir, "missing"): "no such file"} {
		if err := cmdtest.Run(t, New(), "list", arg).Err; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", arg, err)
		}
	}
}
