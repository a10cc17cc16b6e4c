package archive

import (
	"errors"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

func (p *past) segments(dir string) []txnlog.Segment {
	list, err := txnlog.ListSegments(p.fs, dir)
	disktest.Must(p.t, err)
	return list
}

// The last write of each round is logged but not committed.
func TestDirectoryGetsTheCommittedPartOfTheCurrentSegment(t *testing.T) {
	p := newPast(t, 2)
	p.write(1)
	p.backupOf(1)
	var copiers [2]Copier
	for n := range 90 {
		leader := n / 30 % 2
		place := p.place(leader)
		p.write(uint32(1 + n/30))
		_, err := copiers[leader].Copy(place, 1)
		disktest.Must(t, err)
		s, err := TreeAt(t.Context(), Place{FS: p.fs, Backups: backups}, Latest(), nil)
		disktest.Must(t, err)
		if s.Tree.LastZxid() != place.Upto {
			t.Fatalf("the archive ends at %v, want %v", s.Tree.LastZxid(), place.Upto)
		}
	}
	partial, finished := p.segments(logDir(backups, 1)+currentSuffix), p.segments(logDir(backups, 1))
	if len(partial) > 2 || finished[len(finished)-1].First >= partial[len(partial)-1].First {
		t.Errorf("want one partial copy for each term, apart from the finished ones; got %v and %v", partial, finished)
	}
}

func TestUnreadableHeaderIsAGap(t *testing.T) {
	for _, archived := range []bool{false, true} {
		p := newPast(t, 1)
		p.write(1)
		p.backupOf(1)
		for range 60 {
			p.write(1)
		}
		reportsGap := func() (gap bool) {
			_, err := (&Copier{OnGap: func(messages.Zxid) { gap = true }}).Copy(p.place(0), 1)
			disktest.Must(t, err)
			return gap
		}
		damaged := p.segments(p.stores[0].Dir().LogDir)[1]
		if archived {
			if reportsGap() {
				t.Fatal("an intact log has a gap")
			}
			damaged = p.segments(logDir(backups, 1) + currentSuffix)[0]
		}
		disktest.Flip(t, p.fs, damaged.Path, 20, 1)
		if c, err := p.place(0).Catalog(t.Context(), true); err != nil || len(c.Problems) != 1 || !reportsGap() {
			t.Errorf("%s is not reported: %+v, %v", damaged.Path, c, err)
		}
		_, err := TreeAt(t.Context(), Place{FS: p.fs, Backups: backups}, When{Time: time.UnixMilli(p.now + 1000)}, nil)
		if !errors.Is(err, ErrIncomplete) && !errors.As(err, new(*gapError)) {
			t.Errorf("a restore across %s: %v", damaged.Path, err)
		}
		p.backupOf(1)
		if reportsGap() {
			t.Errorf("a backup does not bridge %s", damaged.Path)
		}
	}
}
