package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestListDirectory(t *testing.T) {
	dir := t.TempDir()
	good := filepath.Join(dir, "red\x1b[31m.backup")
	for name, data := range map[string][]byte{good: validBackup(t), filepath.Join(dir, "damaged.backup"): []byte("text")} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := run("list", dir)
	if err != nil || strings.Contains(out, "\x1b") || !strings.Contains(out, "[31m.backup") || !strings.Contains(out, "(zxid 0x0 to 0x0)") ||
		!strings.Contains(out, "damaged.backup") {
		t.Errorf("%v, %s", err, out)
	}
	if out, err := run("list", dir, "--quick", "--json"); err != nil || !strings.Contains(out, `"ranges": null`) {
		t.Errorf("--quick: %v, %s", err, out)
	}
	for arg, want := range map[string]string{good: "is not a directory", filepath.Join(dir, "missing"): "no such file"} {
		if _, err := run("list", arg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", arg, err)
		}
	}
}
