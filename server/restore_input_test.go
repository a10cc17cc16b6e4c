package server

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// TestRestoreFromPipe loads the backup twice, as a server does that bootstraps an ensemble.
func TestRestoreFromPipe(t *testing.T) {
	name, saved := filepath.Join(t.TempDir(), "a.backup"), tree.New()
	o := Options{Restore: name + ".fifo"}
	_, saveErr := file.SaveTree(disk.OSFS{}, name, saved, 1, file.Of(saved.Summary(), time.Unix(1, 0), "", ""))
	data, readErr := os.ReadFile(name)
	if err := errors.Join(saveErr, readErr, syscall.Mkfifo(o.Restore, 0o600)); err != nil {
		t.Fatal(err)
	}
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(name+".fifo", data, 0o600) }()
	done, err := o.openRestore()
	if err := errors.Join(err, <-written); err != nil {
		t.Fatal(err)
	}
	defer done()
	for range 2 {
		if loaded, _, err := o.loadRestore(); err != nil || loaded.Digest() != saved.Digest() {
			t.Fatal(err)
		}
	}
}
