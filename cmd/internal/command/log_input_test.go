package command

import (
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestStoredFilesFromPipe reads compressed files from standard input, which has no file name to supply a segment's first zxid.
func TestStoredFilesFromPipe(t *testing.T) {
	d := &dataFolder{t: t, dir: t.TempDir()}
	t.Cleanup(d.stop)
	d.fill()
	for _, c := range []struct{ files, command, want string }{
		{"log/log.*", "log dump -", "/locks/lock-0000000000"},
		{"log/log.*", "log check -", "\nintact\n"},
		{"snapshots/snapshot.*", "snapshot dump -", "/config"},
		{"snapshots/snapshot.*", "snapshot check -", "\nintact\n"},
		{"snapshots/snapshot.*", "log dump -", "standard input is a snapshot, not a transaction log"},
	} {
		files, err := filepath.Glob(filepath.Join(d.dir, "troupe", c.files))
		d.must(err)
		var out string
		for _, file := range files {
			data, err := os.ReadFile(file)
			d.must(err)
			var zipped bytes.Buffer
			w := gzip.NewWriter(&zipped)
			_, err = w.Write(data)
			d.must(errors.Join(err, w.Close()))
			out += d.run(c.command, &zipped)
		}
		if !strings.Contains(out, c.want) || strings.Contains(out, "gone") || strings.Contains(out, "exit 1") {
			t.Errorf("%s: want %q in:\n%s", c.command, c.want, out)
		}
	}
}
