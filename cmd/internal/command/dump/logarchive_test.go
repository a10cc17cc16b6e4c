package dump

import (
	"io"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// newArchive returns the backup directory /b/troupe with five segments. The third and the last are in the log of unfinished segments, so
// neither log is contiguous by itself. The function change may edit a segment, or return nil to omit it.
func newArchive(t *testing.T, change func(i int, data []byte) []byte) *disk.MemFS {
	m, l := newLog(t)
	for z := uint64(1); z < 50; z += 10 {
		appendDeletes(t, l, z, z+9)
		must(t, l.Roll())
	}
	segments, err := txnlog.ListSegments(m, "/d/troupe/log")
	must(t, err)
	for i, suffix := range []string{"", "", "-current", "", "-current"} {
		dir := "/b/troupe/log/0000000000000007" + suffix
		must(t, m.MkdirAll(dir))
		data, err := disk.ReadSmallFile(m, segments[i].Path, 1<<20)
		must(t, err)
		if data := change(i, data); data != nil {
			must(t, disk.WriteFileAtomic(m, path.Join(dir, path.Base(segments[i].Path)), data))
		}
	}
	return m
}

// checkResult returns the result of CheckLog as the command's exit code.
func checkResult(t *testing.T, fsys disk.FS, dir string) byte {
	t.Helper()
	place, err := FindLog(fsys, dir)
	must(t, err)
	var out strings.Builder
	intact, err := CheckLog(t.Context(), fsys, place, Style{}, &out)
	if text := out.String(); strings.Contains(text, "intact") != intact || strings.Contains(text, "--cut") {
		t.Errorf("intact is %t, and the output is:\n%s", intact, text)
	}
	switch {
	case err != nil:
		return '2'
	case !intact:
		return '1'
	}
	return '0'
}

func TestCheckOfBackupDirectory(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(b []byte) []byte
		want  string // the exit code with the fault in each segment; the archive may start and end anywhere
	}{
		"none":          {func(b []byte) []byte { return b }, "00000"},
		"header":        {func(b []byte) []byte { b[20]++; return b }, "11111"},
		"last record":   {func(b []byte) []byte { b[len(b)-40]++; return b }, "11111"},
		"hole":          {func(b []byte) []byte { clear(b[200:300]); return b }, "11111"},
		"empty":         {func(b []byte) []byte { return b[:0] }, "11111"},
		"truncated":     {func(b []byte) []byte { return b[:len(b)-40] }, "11110"},
		"only a header": {func(b []byte) []byte { return b[:64] }, "01110"},
		"missing":       {func([]byte) []byte { return nil }, "01110"},
	} {
		for segment, want := range []byte(c.want) {
			m := newArchive(t, func(i int, data []byte) []byte {
				if i == segment {
					return c.fault(data)
				}
				return data
			})
			for _, dir := range []string{"/b/troupe", "/b/troupe/log"} {
				if got := checkResult(t, m, dir); got != want {
					t.Errorf("%s in segment %d of %s: exit code %c, want %c", name, segment, dir, got, want)
				}
			}
		}
	}
}

func TestCheckOfOneArchivedLog(t *testing.T) {
	const dir = "/b/troupe/log/0000000000000007"
	m := newArchive(t, func(_ int, data []byte) []byte { return data })
	if got := checkResult(t, m, dir); got != '0' {
		t.Errorf("another log has the segment that this one lacks: exit code %c", got)
	}
	must(t, disk.WriteFileAtomic(m, dir+"/timelines", []byte("junk")))
	if got := checkResult(t, m, "/b/troupe"); got != '1' {
		t.Errorf("the label is damaged: exit code %c", got)
	}
}

func TestNothingUnreadIsIntact(t *testing.T) {
	m := newArchive(t, func(int, []byte) []byte { return nil })
	must(t, m.MkdirAll("/var/log"))
	must(t, m.MkdirAll("/empty/troupe/log"))
	d, err := persistence.OpenDataDir(persistence.DataDirOptions{FS: m, DataDir: "/new", NewDatabaseID: testDatabase})
	must(t, err)
	must(t, d.Close())
	for dir, want := range map[string]byte{"/b/troupe": '2', "/var": '2', "/empty/troupe": '2', "/new": '0'} {
		if got := checkResult(t, m, dir); got != want {
			t.Errorf("%s: exit code %c, want %c", dir, got, want)
		}
	}
	if _, err := Log(t.Context(), LogOptions{FS: m, Place: Place{Dir: "/b/troupe/log"}, Out: io.Discard, Err: io.Discard}); err == nil {
		t.Error("the dump of a backup directory succeeds without reading it")
	}
	dir := t.TempDir()
	must(t, os.Symlink("unmounted", path.Join(dir, "snapshot.0000000000000001")))
	if intact, err := CheckSnapshots(t.Context(), disk.OSFS{}, Place{Dir: dir}, Style{}, io.Discard); intact || !isMissing(err) {
		t.Errorf("a broken link to a snapshot: intact is %t, and the error is %v", intact, err)
	}
}
