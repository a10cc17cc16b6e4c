package backup

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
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

// run executes a command line and returns what it prints.
func run(args ...string) (string, error) {
	var out bytes.Buffer
	c := New()
	c.SetOut(&out)
	c.SetErr(io.Discard)
	c.SetArgs(args)
	c.SilenceErrors, c.SilenceUsage = true, true
	err := c.Execute()
	return out.String(), err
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
		if err := os.WriteFile(old, []byte("old"), 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := run("save", dir, "--admin", strings.TrimPrefix(s.URL, "http://"))
		now, _ := os.ReadFile(old)
		files, _ := os.ReadDir(dir)
		switch {
		case len(files) != 1:
			t.Errorf("%s: %d files are left", c.name, len(files))
		case c.problem == "" && (err != nil || !strings.Contains(out, "saved") || !bytes.Equal(now, good)):
			t.Errorf("%s: %v, %s", c.name, err, out)
		case c.problem != "" && (err == nil || !strings.Contains(err.Error(), c.problem) || string(now) != "old" || out != ""):
			t.Errorf("%s: %v, %q, %q", c.name, err, out, now)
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
		out, err := run("inspect", file, "--json")
		var code operate.ExitCode
		errors.As(err, &code)
		if want := map[int]string{0: `"largest_subtrees"`, 1: `"offset"`}[c.code]; int(code) != c.code || !strings.Contains(out, want) {
			t.Errorf("flipped %d: %v, %s", c.flip, err, out)
		}
	}
}

// TestSaveRejectsSpecialFile saves to a named pipe. The same check rejects devices, so that a backup run as root cannot replace
// /dev/null.
func TestSaveRejectsSpecialFile(t *testing.T) {
	asked := false
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked = true }))
	defer s.Close()
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := run("save", pipe, "--admin", strings.TrimPrefix(s.URL, "http://"))
	if !errors.As(err, &operate.UsageError{}) || asked {
		t.Errorf("%v, asked: %v", err, asked)
	}
	if stat, err := os.Lstat(pipe); err != nil || stat.Mode()&os.ModeNamedPipe == 0 {
		t.Errorf("the pipe has become %v, %v", stat, err)
	}
}
