package history_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/history"
)

// countingFS counts the bytes read from its files.
type countingFS struct {
	disk.FS
	read int
}

type countingFile struct {
	disk.File
	fs *countingFS
}

func (fs *countingFS) Open(path string) (disk.File, error) {
	f, err := fs.FS.Open(path)
	return countingFile{f, fs}, err
}

func (f countingFile) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(b, offset)
	f.fs.read += n
	return n, err
}

func TestTailReadsOnlyNewTransactions(t *testing.T) {
	k, tail := newKit(t), history.NewTail()
	lookup := func(want []string, zxids ...messages.Zxid) (read int) {
		t.Helper()
		source := k.source()
		fs := &countingFS{FS: source.FS}
		source.FS = fs
		var got []string
		disktest.Must(t, tail.Lookup(t.Context(), source, zxids, func(changes []history.Change) {
			for _, c := range changes {
				got = append(got, c.Text)
			}
		}))
		if !slices.Equal(got, want) {
			t.Errorf("transactions %v have the values %q, want %q", zxids, got, want)
		}
		return fs.read
	}
	created := k.create(ann, "/a", "created")
	for range 100 {
		k.set(ann, "/a", strings.Repeat("x", 100_000))
	}
	skipped := k.set(ann, "/a", "skipped")
	lookup([]string{"first"}, k.set(ann, "/a", "first"))

	const limit = 3 << 20 // the log has 10 MB, and is read in blocks of 1 MiB
	next := k.set(ann, "/a", "next")
	if read := lookup([]string{"next"}, next); read > limit {
		t.Errorf("a new transaction cost %d bytes", read)
	}
	if read := lookup([]string{"next"}, next); read != 0 {
		t.Errorf("a second caller cost %d bytes", read)
	}
	if read := lookup([]string{"skipped"}, skipped); read > limit {
		t.Errorf("an earlier transaction cost %d bytes", read)
	}
	k.snapshot()
	last := k.set(bob, "/a", "new segment")
	lookup([]string{"created", "next", "new segment"}, created, next, last, last+1)
}
