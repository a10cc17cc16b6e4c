package backup

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"
	"time"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// TestOnlyAValidBackupIsCopiedCompletely damages each byte of a backup in turn.
func TestOnlyAValidBackupIsCopiedCompletely(t *testing.T) {
	name, empty := filepath.Join(t.TempDir(), "test.backup"), tree.New()
	if _, err := file.SaveTree(disk.OSFS{}, name, empty, 1, file.Of(empty.Summary(), time.Unix(1, 0), "test", "")); err != nil {
		t.Fatal(err)
	}
	valid, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	size := int64(len(valid))
	for _, from := range []io.Reader{bytes.NewReader(valid), iotest.OneByteReader(bytes.NewReader(valid))} {
		var out bytes.Buffer
		if err := copyVerified(&out, from, size, name); err != nil || !bytes.Equal(out.Bytes(), valid) {
			t.Errorf("copied %d of %d bytes of a valid backup: %v", out.Len(), size, err)
		}
	}
	for at := range valid {
		damaged := bytes.Clone(valid)
		damaged[at] ^= 1
		for _, from := range [][]byte{damaged, valid[:at]} {
			var out bytes.Buffer
			if err := copyVerified(&out, bytes.NewReader(from), size, name); err == nil || out.Len() >= len(valid) {
				t.Fatalf("copied %d of %d bytes despite damage at byte %d: %v", out.Len(), size, at, err)
			}
		}
	}
}
