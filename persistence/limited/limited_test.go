package limited

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReadFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "password")
	if _, err := ReadFile(name, 6); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if err := os.WriteFile(name, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if data, err := ReadFile(name, 6); err != nil || string(data) != "secret" {
		t.Errorf("at the limit: %q, %v", data, err)
	}
	if data, err := ReadFile(name, 5); data != nil || err == nil || !strings.Contains(err.Error(), name+": file too large") {
		t.Errorf("above the limit: %q, %v", data, err)
	}
}
