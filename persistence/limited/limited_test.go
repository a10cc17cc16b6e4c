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

func TestReadText(t *testing.T) {
	name := filepath.Join(t.TempDir(), "myid")
	read := func(contents string) ([]byte, error) {
		if err := os.WriteFile(name, []byte(contents), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadText(name, Text)
	}
	if data, err := read("\xff\xfe7\x00"); err != nil || string(data) != "7" {
		t.Errorf("UTF-16: %q, %v", data, err)
	}
	if data, err := read("7\x00"); err == nil || !strings.Contains(err.Error(), name+": the file contains NUL bytes") {
		t.Errorf("UTF-16 without a byte order mark: %q, %v", data, err)
	}
}
