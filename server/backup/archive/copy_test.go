package archive

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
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

// writeCounter counts the bytes that are written to log segments.
type writeCounter struct {
	disk.FS
	bytes int
}

type countedFile struct {
	disk.File
	bytes *int
}

func (c *writeCounter) Create(name string) (disk.File, error) {
	f, err := c.FS.Create(name)
	if !strings.Contains(name, "/log.") {
		return f, err
	}
	return countedFile{f, &c.bytes}, err
}

func (c *writeCounter) OpenRW(name string) (disk.File, error) {
	f, err := c.FS.OpenRW(name)
	return countedFile{f, &c.bytes}, err
}

func (f countedFile) Write(b []byte) (int, error) {
	*f.bytes += len(b)
	return f.File.Write(b)
}

func (f countedFile) WriteAt(b []byte, offset int64) (int, error) {
	*f.bytes += len(b)
	return f.File.WriteAt(b, offset)
}

func (p *past) copyOn(fsys disk.FS, server int) error {
	place := p.place(server)
	place.FS = fsys
	_, err := new(Copier).Copy(place, 1)
	return err
}

func TestCurrentSegmentIsWrittenOnce(t *testing.T) {
	p := newPast(t, 1)
	counter := &writeCounter{FS: p.fs}
	for range 6 {
		p.write(1)
		disktest.Must(t, p.copyOn(counter, 0))
	}
	if info, err := p.fs.Stat(p.segments(logDir(backups, 1) + currentSuffix)[0].Path); err != nil || info.Size != int64(counter.bytes) {
		t.Errorf("%d bytes were written for a copy of %d: %v", counter.bytes, info.Size, err)
	}
}

// A crash keeps any of the sectors of an append. The earlier state must stay restorable, and any leader must continue the archive.
func TestCrashWhileTheCopyIsExtended(t *testing.T) {
	for seed := range uint64(8) {
		p := newPast(t, 2)
		p.write(1)
		p.backupOf(1)
		p.write(1)
		disktest.Must(t, p.copyOn(p.fs, 0))
		before := p.tree().LastZxid()
		for range 5 {
			p.write(1)
		}
		faulty := disk.NewFaultFS(p.fs)
		faulty.CutPower(1 + int(seed/2%4))
		if p.copyOn(faulty, 0) == nil && seed == 0 {
			t.Fatal("the copy was not interrupted")
		}
		p.write(2)
		crashed := Place{FS: p.fs.(*disk.MemFS).CrashClone(rand.New(rand.NewPCG(seed, 0))), Backups: backups}
		for outcome := range uint64(24) {
			torn := Place{FS: p.fs.(*disk.MemFS).CrashClone(rand.New(rand.NewPCG(seed, outcome))), Backups: backups}
			for _, when := range []When{{Zxid: before}, Latest(), {Time: time.UnixMilli(p.now + 1000)}} {
				if s, err := TreeAt(t.Context(), torn, when, nil); err != nil || s.Tree.LastZxid() < before {
					t.Fatalf("seed %d, %v: %v", seed, when, err)
				}
			}
		}
		disktest.Must(t, p.copyOn(crashed.FS, int(seed%2)))
		if s, err := TreeAt(t.Context(), crashed, Latest(), nil); err != nil || s.Tree.Digest() != p.tree().Digest() {
			t.Errorf("seed %d: the archive was not continued: %v", seed, err)
		}
	}
}

func TestCopyWithOtherContentsIsNotExtended(t *testing.T) {
	counter := &writeCounter{FS: disktest.New(t, backups)}
	disktest.Must(t, disk.WriteFileAtomic(counter, backups+"/copy", []byte("theirs")))
	if err := extendFile(counter, strings.NewReader("our history"), 6, 11, backups+"/copy"); err == nil || counter.bytes != 0 {
		t.Errorf("%d bytes were appended: %v", counter.bytes, err)
	}
}
