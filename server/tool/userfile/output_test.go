package userfile_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/tool/userfile"
)

func writing(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}

func expectFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	got := map[string]string{}
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		must(t, err)
		got[e.Name()] = string(text)
	}
	if !maps.Equal(got, want) {
		t.Errorf("the directory has %q, want %q", got, want)
	}
}

func TestExistingFile(t *testing.T) {
	for _, c := range []struct {
		policy     userfile.Policy
		old        string
		mode       os.FileMode
		said, left string
	}{
		{userfile.Refuse, export, 0o600, "may be the only copy", export},
		{userfile.Refuse, "", 0o600, "", "new"},
		{userfile.Refresh, export, 0o600, "replaced", "new"},
		{userfile.Refresh, export, 0o400, "write-protected", export},
		{userfile.Refresh, "TRPEBKP\n", 0o600, "is a backup, not a subtree export", "TRPEBKP\n"},
		{userfile.KeepNumbered, "notes", 0o600, "is a text file", "notes"},
		{userfile.Overwrite, "notes", 0o400, "replaced", "new"},
	} {
		dir, said := t.TempDir(), ""
		target := userfile.Target{Name: filepath.Join(dir, "f"), Kind: userfile.Export, Mode: 0o600, Existing: c.policy}
		target.Notify = func(s string) { said = s }
		must(t, os.WriteFile(target.Name, []byte(c.old), c.mode))
		checked := target.Check()
		err := target.Write(t.Context(), writing("new"))
		if err != nil {
			said = err.Error()
		}
		if !strings.Contains(said, c.said) || (err == nil) != (c.left == "new") || (err == nil) != (checked == nil) {
			t.Errorf("%+v: %q, %v", c, said, checked)
		}
		expectFiles(t, dir, map[string]string{"f": c.left})
	}
}

func TestKeepNumbered(t *testing.T) {
	dir := t.TempDir()
	target := userfile.Target{Name: filepath.Join(dir, "f"), Kind: userfile.JSON, Mode: 0o600, Existing: userfile.KeepNumbered}
	for _, text := range []string{"[1]", "[2]", "[3]"} {
		must(t, target.Write(t.Context(), writing(text)))
	}
	expectFiles(t, dir, map[string]string{"f.~1~": "[1]", "f.~2~": "[2]", "f": "[3]"})
}

// TestFailedWriteKeepsFile also covers a file that another process creates during the write.
func TestFailedWriteKeepsFile(t *testing.T) {
	dir := t.TempDir()
	target := userfile.Target{Name: filepath.Join(dir, "f"), Mode: 0o600}
	raced := target.Write(t.Context(), func(io.Writer) error { return os.WriteFile(target.Name, []byte("old"), 0o600) })
	target.Existing = userfile.Overwrite
	failed := target.Write(t.Context(), func(w io.Writer) error { return errors.Join(writing("half")(w), io.ErrUnexpectedEOF) })
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	canceled := target.Write(ctx, writing("half"))
	target.Verify = func(string) error { return io.ErrUnexpectedEOF }
	invalid := target.Write(t.Context(), writing("damaged"))
	if raced == nil || failed == nil || canceled == nil || invalid == nil {
		t.Error(raced, failed, canceled, invalid)
	}
	expectFiles(t, dir, map[string]string{"f": "old"})
}

func TestWriteToStreams(t *testing.T) {
	fifo, written := newFIFO(t), make(chan error, 1)
	go func() { written <- userfile.Target{Name: fifo}.Write(t.Context(), writing("piped")) }()
	if got, err := os.ReadFile(fifo); err != nil || string(got) != "piped" {
		t.Errorf("%q, %v", got, err)
	}
	must(t, <-written)

	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, "f"))
	must(t, err)
	must(t, writing("first ")(f))
	must(t, userfile.Target{Name: fmt.Sprint("/dev/fd/", f.Fd())}.Write(t.Context(), writing("second")))
	must(t, f.Close())
	expectFiles(t, dir, map[string]string{"f": "first second"})
}
