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
	wantNoGaps(t, p.fs)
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
		if archived { // the copier has repaired it
			disktest.Flip(t, p.fs, damaged.Path, 20, 1)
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
	const marks = 4 * 24 // each append overwrites the mark of the previous one
	if info, err := p.fs.Stat(p.currentCopy()); err != nil || info.Size+marks != int64(counter.bytes) {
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
		faulty := disktest.NewFaultFS(p.fs)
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

func (p *past) currentCopy() string { return p.segments(logDir(backups, 1) + currentSuffix)[0].Path }

func TestUpdateSyncsOnce(t *testing.T) {
	p := newPast(t, 1)
	p.write(1)
	p.write(1)
	disktest.Must(t, p.copyOn(p.fs, 0))
	for _, writes := range []int{1, 4, 2} {
		for range writes {
			p.write(1)
			disktest.Must(t, p.states[0].Log.Mark())
		}
		traced := disktest.NewFaultFS(p.fs)
		disktest.Must(t, p.copyOn(traced, 0))
		if trace := strings.Join(traced.TakeTrace(), "\n"); strings.Count(trace, "sync") != 1 {
			t.Errorf("want one fsync for %d writes:\n%s", writes, trace)
		}
	}
}

func TestDamageInTheLastUpdateIsNotATornEnd(t *testing.T) {
	p := newPast(t, 1)
	p.write(1)
	p.backupOf(1)
	for range 2 {
		p.write(1)
		disktest.Must(t, p.copyOn(p.fs, 0))
	}
	info, err := p.fs.Stat(p.currentCopy())
	disktest.Must(t, err)
	disktest.Flip(t, p.fs, p.currentCopy(), info.Size-40, 1)
	if _, err := TreeAt(t.Context(), Place{FS: p.fs, Backups: backups}, Latest(), nil); !errors.Is(err, ErrIncomplete) {
		t.Errorf("the restore returned %v", err)
	}
}

func TestCopyWithOtherContentsIsReplaced(t *testing.T) {
	for name, spoil := range map[string]func(p *past){
		"damage in a copy of the right size": func(p *past) { disktest.Flip(t, p.fs, p.currentCopy(), 100, 1) },
		"another history": func(p *past) {
			other := newPast(t, 1)
			other.now++
			other.write(1)
			disktest.Must(t, other.copyOn(other.fs, 0))
			data, err := disk.ReadSmallFile(other.fs, other.currentCopy(), 1<<20)
			disktest.Must(t, err)
			disktest.Must(t, disk.WriteFileAtomic(p.fs, p.currentCopy(), data))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPast(t, 1)
			p.backupOf(1)
			p.write(1)
			p.write(1)
			disktest.Must(t, p.copyOn(p.fs, 0))
			spoil(p)
			disktest.Must(t, p.copyOn(p.fs, 0))
			if s, err := TreeAt(t.Context(), Place{FS: p.fs, Backups: backups}, Latest(), nil); err != nil || s.Tree.Digest() != p.tree().Digest() {
				t.Errorf("the archive has another state: %v", err)
			}
		})
	}
}
