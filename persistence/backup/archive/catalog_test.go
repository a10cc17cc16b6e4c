package archive

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// TestCatalogRangesEndAtGaps removes an archived segment. The server's own log closes the gap, and the directory alone does not.
func TestCatalogRangesEndAtGaps(t *testing.T) {
	p := newPast(t, 1)
	for range 2 {
		p.write(1)
		p.backupOf(1)
		for range 99 {
			p.write(1)
		}
	}
	_, err := new(Copier).Copy(p.place(0), 1)
	disktest.Must(t, err)
	segments, err := txnlog.ListSegments(p.fs, logDir(backups, 1))
	disktest.Must(t, err)
	disktest.Must(t, p.fs.Remove(segments[2].Path))
	disktest.Must(t, disk.WriteFileAtomic(p.fs, backups+"/damaged"+Suffix, []byte("not a backup")))

	c, err := Place{FS: p.fs, Backups: backups}.Catalog(t.Context(), true)
	if err != nil || len(c.Backups) != 2 || len(c.Problems) != 1 || len(c.Ranges) != 2 {
		t.Fatalf("%+v, %v", c, err)
	}
	for i, end := range []uint64{segments[2].First - 1, uint64(p.tree().LastZxid())} {
		if r := c.Ranges[i]; r.FromZxid != c.Backups[i].Zxid || r.ToZxid != messages.Zxid(end).String() || r.Present {
			t.Errorf("range %d: %+v, want it to end at %#x", i, r, end)
		}
	}
	c, err = p.place(0).Catalog(t.Context(), true)
	if err != nil || len(c.Ranges) != 1 || !c.Ranges[0].Present || c.Ranges[0].ToZxid != p.tree().LastZxid().String() {
		t.Fatalf("with the server's log: %+v, %v", c, err)
	}
	archived := c.Ranges[0].ToZxid
	p.write(1)
	c, err = p.place(0).Catalog(t.Context(), true)
	if err != nil || c.Archived == nil || c.Archived.Zxid != archived || c.Ranges[0].ToZxid == archived {
		t.Errorf("after a write that is only in the server's log: %+v and %+v, %v", c.Archived, c.Ranges, err)
	}
}
