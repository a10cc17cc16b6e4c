package disk

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

// TestZeroFill covers the fallback for file systems that cannot preallocate.
func TestZeroFill(t *testing.T) {
	name := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(name, []byte("keep"), fileMode); err != nil {
		t.Fatal(err)
	}
	f, err := OSFS{}.OpenRW(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, part := range [][2]int64{{2, 3 << 20}, {0, 3}} {
		if err := f.(*osFile).fillWithZeros(part[0], part[1]); err != nil {
			t.Fatal(err)
		}
	}
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if want := append([]byte("keep"), make([]byte, 3<<20-2)...); !bytes.Equal(b, want) {
		t.Errorf("%d bytes, %q", len(b), b[:min(8, len(b))])
	}
}

func TestUncachedReadsAnyRange(t *testing.T) {
	name, want := t.TempDir()+"/file", bytes.Repeat([]byte("0123456"), 50_000)
	writeErr := os.WriteFile(name, want, 0o600)
	f, err := Uncached(OSFS{}).Open(name)
	if err := errors.Join(writeErr, err); err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if got, err := io.ReadAll(f); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d of %d bytes, or other bytes: %v", len(got), len(want), err)
	}
}
