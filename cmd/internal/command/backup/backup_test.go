//go:build full

package backup

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// validBackup returns a valid backup of an empty ensemble.
func validBackup(t *testing.T) []byte {
	t.Helper()
	tr := tree.New()
	file := filepath.Join(t.TempDir(), "b")
	info := backup.Of(tr.Summary(), time.UnixMilli(1800000000000), "0.1.0", "")
	if _, err := backup.SaveTree(disk.OSFS{}, file, tr, 1, info); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestSave has a server send a truncated, a damaged and a valid backup. Only the valid one may replace the existing file.
func TestSave(t *testing.T) {
	good := validBackup(t)
	damaged := bytes.Clone(good)
	damaged[len(damaged)-40] ^= 1
	for _, c := range []struct {
		name      string
		body      []byte
		announced int
		problem   string // expected error text; "" for success
	}{
		{"half", good[:len(good)/2], len(good), "was interrupted"},
		{"damaged", damaged, len(damaged), "damaged at byte"},
		{"whole", good, len(good), ""},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(c.announced))
			w.Header().Set("Content-Disposition", `attachment; filename="../named.backup"`)
			_, _ = w.Write(c.body)
		}))
		defer s.Close()
		dir := t.TempDir()
		old := filepath.Join(dir, "named.backup")
		if err := os.WriteFile(old, good[:len(good)-1], 0o600); err != nil {
			t.Fatal(err)
		}
		r := cmdtest.Run(t, New(), "save", dir, "--admin", strings.TrimPrefix(s.URL, "http://"))
		now, _ := os.ReadFile(old)
		files, _ := os.ReadDir(dir)
		switch {
		case len(files) != 1:
			t.Errorf("%s: %d files are left", c.name, len(files))
		case c.problem == "" && (r.Err != nil || !strings.Contains(r.Stdout, "saved") || !bytes.Equal(now, good)):
			t.Errorf("%s: %v, %s", c.name, r.Err, r.Stdout)
		case c.problem != "" && (r.Err == nil || !strings.Contains(r.Err.Error(), c.problem) ||
			!bytes.Equal(now, good[:len(good)-1]) || r.Stdout != ""):
			t.Errorf("%s: %v, %q, %q", c.name, r.Err, r.Stdout, now)
		}
	}
}

func TestInspect(t *testing.T) {
	b := validBackup(t)
	file := filepath.Join(t.TempDir(), "b")
	for _, c := range []struct{ flip, code int }{{-1, 0}, {len(b) - 3, 1}} {
		if c.flip >= 0 {
			b[c.flip] ^= 1
		}
		if err := os.WriteFile(file, b, 0o600); err != nil {
			t.Fatal(err)
		}
		r := cmdtest.Run(t, New(), "inspect", file, "--json")
		if want := map[int]string{0: `"largest_subtrees"`, 1: `"offset"`}[c.code]; r.Code != c.code || !strings.Contains(r.Stdout, want) {
			t.Errorf("flipped %d: %v", c.flip, r)
		}
	}
}

func TestSaveDestinations(t *testing.T) {
	good := validBackup(t)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(good) }))
	defer s.Close()
	admin := "--admin=" + strings.TrimPrefix(s.URL, "http://")
	pipe, notes := filepath.Join(t.TempDir(), "pipe"), filepath.Join(t.TempDir(), "notes")
	if err := errors.Join(syscall.Mkfifo(pipe, 0o600), os.WriteFile(notes, []byte("notes"), 0o600)); err != nil {
		t.Fatal(err)
	}
	saved := make(chan error, 1)
	go func() { saved <- cmdtest.Run(t, New(), "save", pipe, admin).Err }()
	if r := cmdtest.Run(t, New(), "inspect", pipe); r.Err != nil || !strings.Contains(r.Stdout, "is intact") {
		t.Errorf("through a pipe: %v, %s", r.Err, r.Stdout)
	}
	if err := <-saved; err != nil {
		t.Error(err)
	}
	if err := cmdtest.Run(t, New(), "save", notes, admin).Err; err == nil || !strings.Contains(err.Error(), "is a text file, not a backup") {
		t.Errorf("over another file: %v", err)
	}
	if err := cmdtest.Run(t, New(), "save", notes, admin, "--overwrite").Err; err != nil {
		t.Error(err)
	}
}

func TestCheckSuperseded(t *testing.T) {
	previous := backup.Info{Ensemble: 1, Zxid: 5}
	for next, want := range map[backup.Info]bool{
		{Ensemble: 1, Zxid: 5}:                   true,
		{Zxid: 6}:                                true, // from a released server, which has no ensemble id
		{Ensemble: 2, Zxid: 6}:                   false,
		{Ensemble: 1, Zxid: 4}:                   false,
		{Ensemble: 1, Zxid: 6, Incomplete: true}: false,
	} {
		if err := checkSuperseded(previous, next); (err == nil) != want {
			t.Errorf("%+v: %v", next, err)
		}
	}
}
