//go:build full

package commands

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// TestImportFromPipe checks that import -delete uses the whole contents of a pipe, and changes nothing if they are incomplete.
func TestImportFromPipe(t *testing.T) {
	h, fifo := newCLIHarness(t), filepath.Join(t.TempDir(), "fifo")
	h.expect("create /a", "")
	h.expect("create /a/b", "")
	h.expect("export /a /dev/stdout", `{"nodes":2}`)
	plain := []byte(h.out.String())
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := w.Write(plain)
	if err := errors.Join(err, w.Close(), syscall.Mkfifo(fifo, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		input []byte
		want  string
	}{{plain, "nothing to do"}, {zipped.Bytes(), "nothing to do"}, {nil, "is empty"}, {zipped.Bytes()[:zipped.Len()-1], "is truncated"}} {
		written := make(chan error)
		go func() { written <- os.WriteFile(fifo, c.input, 0o600) }()
		h.expect("import -overwrite -delete "+fifo+" /a", c.want)
		h.expect("ls /a", "[b]")
		if err := <-written; err != nil {
			t.Fatal(err)
		}
	}
	h.expect("delete -r -export "+fifo+" /a", "not a pipe")
}

func TestOnlyCopyIsNotReplaced(t *testing.T) {
	h, dir := newCLIHarness(t), t.TempDir()
	nightly, undo := filepath.Join(dir, "nightly"), filepath.Join(dir, "undo")
	for _, command := range []string{"create /a", "create /a/b", "create /other", "export /a " + nightly} {
		h.expect(command, "")
	}
	h.expect("export /a "+nightly, "replaced the existing file")
	h.expect("export /other "+nightly, "is an export of /a;")
	h.expect("create /a/secret x world:anyone:cdwa", "")
	h.expect("export /a "+nightly, "the new export is incomplete")
	h.expect("delete /a/secret", "")

	h.expect("delete -r -export "+undo+" /a", "2 nodes deleted")
	h.expect("create /a", "")
	h.expect("delete -r -export "+undo+" /a", "may be the only copy")
	h.expect("export /a "+undo, "is write-protected")
	h.expect("export /a "+nightly, "has since been deleted")
	h.expect("import -dry-run "+nightly+" /a", "/a/b")
	h.expect("import "+undo+" /a", "1 added")
	h.expect("export -overwrite /other "+nightly, "replaced the existing file")
}
