package userfile_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const export = `{"format":"troupe-export/1"}` + "\n"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func zipped(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write([]byte(text))
	must(t, errors.Join(err, w.Close()))
	return b.String()
}

func newFIFO(t *testing.T) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "fifo")
	must(t, syscall.Mkfifo(name, 0o600))
	return name
}

// sources returns a file, a FIFO and standard input with the same contents.
func sources(t *testing.T, text string) []userfile.Source {
	t.Helper()
	file, fifo := filepath.Join(t.TempDir(), "file"), newFIFO(t)
	must(t, os.WriteFile(file, []byte(text), 0o600))
	go func() { _ = os.WriteFile(fifo, []byte(text), 0o600) }() // fails if the reader rejects the input early
	return []userfile.Source{
		{Name: file}, {Name: fifo}, {Name: "-", Stdin: strings.NewReader(text)}, {Name: "/dev/stdin", Stdin: strings.NewReader(text)},
	}
}

func TestInputCanBeReadTwice(t *testing.T) {
	text := export + strings.Repeat("x", 300_000)
	all, temp := append(sources(t, text), sources(t, zipped(t, text))...), t.TempDir()
	t.Setenv("TMPDIR", temp)
	for _, s := range all {
		in, err := s.Open(t.Context(), userfile.Export)
		must(t, err)
		for range 2 {
			if got, err := io.ReadAll(in.Reader(t.Context())); err != nil || string(got) != text {
				t.Errorf("%s: %d bytes, %v", s.Name, len(got), err)
			}
		}
		if left, _ := os.ReadDir(temp); len(left) > 0 {
			t.Errorf("%s: a killed process would leave %v", s.Name, left)
		}
		in.Close()
	}
}

func TestInputErrors(t *testing.T) {
	whole := zipped(t, export+strings.Repeat("x", 10_000))
	for _, c := range []struct{ text, want string }{
		{"", "is empty"},
		{zipped(t, ""), "is empty"},
		{whole[:5], "is truncated"},
		{whole[:len(whole)-1], "is truncated"},
		{whole[:len(whole)-8] + "12345678", "invalid checksum"},
		{"TRPEBKP\n", "is a backup, not a subtree export"},
		{zipped(t, "TRPEBKP\n"), "is a backup, not a subtree export"},
		{"\x28\xb5\x2f\xfd", "zstdcat"},
		{zipped(t, "\x00\x00"), "is not a subtree export"},
	} {
		for _, s := range sources(t, c.text) {
			if _, err := s.Open(t.Context(), userfile.Export); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%q from %s: %v, want %q", c.text, s.Name, err, c.want)
			}
		}
	}
	directory := userfile.Source{Name: t.TempDir()}
	if _, err := directory.Open(t.Context(), userfile.Export); err == nil || !strings.Contains(err.Error(), "is a directory") {
		t.Errorf("a directory: %v", err)
	}
}

func TestValuesAreExact(t *testing.T) {
	for _, text := range []string{"", zipped(t, "value")} {
		for _, s := range sources(t, text) {
			if got, err := s.ReadAll(t.Context(), 100); err != nil || string(got) != text {
				t.Errorf("%s: %q, %v", s.Name, got, err)
			}
		}
	}
	if _, err := (userfile.Source{Name: "/dev/zero"}).ReadAll(t.Context(), 100); err == nil || !strings.Contains(err.Error(), "larger") {
		t.Errorf("endless input: %v", err)
	}
}

func TestCancelInterruptsInput(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	defer func() { _ = w.Close() }()
	go func() {
		_, _ = w.Write([]byte(export))
		cancel()
	}()
	for _, s := range []userfile.Source{{Name: "-", Stdin: r}, {Name: newFIFO(t)}} {
		if _, err := s.Open(ctx, userfile.Export); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v", s.Name, err)
		}
	}
}
