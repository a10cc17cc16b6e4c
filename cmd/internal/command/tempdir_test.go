package command

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFirstWritable(t *testing.T) {
	dir := t.TempDir()
	missing := filepath.Join(dir, "missing")
	if got := firstWritable(missing, dir, os.TempDir()); got != dir {
		t.Errorf("got %q, want %q", got, dir)
	}
	if got := firstWritable(missing); got != "" {
		t.Errorf("got %q for a missing directory", got)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("files left behind: %v, %v", left, err)
	}
}
