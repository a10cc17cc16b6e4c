package persistence

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

func TestPurgeRetainsTheLogForReaders(t *testing.T) {
	for _, c := range []struct {
		after    messages.Zxid
		segments int64 // the reader's bound
		start    messages.Zxid
	}{{15, 100, 10}, {20, 100, 20}, {79, 100, 50}, {5, 2, 30}, {5, 0, 50}} {
		m := purgeDisk(t, 8) // recovery needs the log after 50
		s := &Store{o: StoreOptions{FS: m}, dir: &DataDir{LogDir: purgeLogs, DatabaseID: disktest.DatabaseID}}
		segments, err := txnlog.ListSegments(m, purgeLogs)
		disktest.Must(t, err)
		info, err := m.Stat(segments[3].Path)
		disktest.Must(t, err)
		s.RetainLog("reader", c.after, c.segments*info.Size)
		s.RetainLog("up to date", 80, 1<<30)
		p := &Purger{FS: m, SnapshotDir: purgeSnapshots, LogDir: purgeLogs, DatabaseID: disktest.DatabaseID}
		p.removable = (&diskSpace{store: s}).removable
		_, err = p.Run()
		disktest.Must(t, err)
		if start, err := s.LogResumes(0); start != c.start || err != nil {
			t.Errorf("%+v: the log starts after %d (%v)", c, start, err)
		}
	}
}
