package archive

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

func TestGaps(t *testing.T) {
	for name, c := range map[string]struct {
		removed     []int
		laterBackup bool
		want        int
	}{
		"complete":                            {nil, true, 0},
		"a backup that is older than the log": {[]int{0, 1}, true, 0},
		"directly after the only backup":      {[]int{0}, false, 1},
		"after the newest backup":             {[]int{2}, false, 1},
		"two before the newest backup":        {[]int{1, 3}, true, 2},
	} {
		p := newPast(t, 1)
		p.write(1)
		p.backupOf(1)
		for range 80 {
			p.write(1)
		}
		disktest.Must(t, p.copyOn(p.fs, 0))
		if c.laterBackup {
			p.write(1) // a backup can be ahead of the archive
			p.backupOf(1)
		}
		segments := p.segments(logDir(backups, 1))
		for _, i := range c.removed {
			disktest.Must(t, p.fs.Remove(segments[i].Path))
		}
		if gaps, err := Gaps(t.Context(), p.fs, backups); err != nil || len(gaps) != c.want {
			t.Errorf("%s: got %v, %v", name, gaps, err)
		}
		if c.laterBackup { // the retained history starts with it if it is the oldest scheduled one
			later := fmt.Sprintf("%s/%x%s", backups, uint64(p.tree().LastZxid()), Suffix)
			disktest.Must(t, p.fs.Rename(later, backups+"/scheduled-1"+Suffix))
			wantNoGaps(t, p.fs)
		}
	}
}

func TestGapAfterTheOldestScheduledBackup(t *testing.T) {
	p := newPast(t, 1)
	p.write(1)
	p.backupOf(1)
	disktest.Must(t, p.fs.Rename(fmt.Sprintf("%s/%x%s", backups, uint64(p.tree().LastZxid()), Suffix), backups+"/scheduled-1"+Suffix))
	for range 80 {
		p.write(1)
	}
	disktest.Must(t, p.copyOn(p.fs, 0))
	p.backupOf(1)
	disktest.Must(t, p.fs.Remove(p.segments(logDir(backups, 1))[0].Path))
	if gaps, err := Gaps(t.Context(), p.fs, backups); err != nil || len(gaps) != 1 {
		t.Errorf("got %v, %v", gaps, err)
	}
	disktest.Must(t, disk.WriteFileAtomic(p.fs, backups+"/history-shortened-1", nil))
	wantNoGaps(t, p.fs)
}

func TestTermsOfOtherLeadersAreNoGapInAMembersOwnDirectory(t *testing.T) {
	fsys := disktest.New(t, backups)
	m := newMember(t, fsys, 1, 0xa)
	for i, epoch := range []uint32{1, 2, 3, 4, 5} {
		m.create(epoch, 1, i, fmt.Sprint("/", i), nil)
		m.archive(i)
	}
	disktest.Must(t, fsys.Remove(logDir(backups, 1)+"/log.0000000300000001"))
	wantNoGaps(t, fsys)
}

func TestGapIsNotFilledByAnotherEnsemble(t *testing.T) {
	fsys := disktest.New(t, backups)
	for _, m := range []*member{newMember(t, fsys, 1, 0xa), newMember(t, fsys, 2, 0xb)} {
		for i := range 5 {
			m.create(1, uint32(i+1), i, fmt.Sprint("/", i), nil)
			m.archive(i)
		}
	}
	wantNoGaps(t, fsys)
	disktest.Must(t, fsys.Remove(logDir(backups, 2)+"/log.0000000100000003"))
	if gaps, err := Gaps(t.Context(), fsys, backups); err != nil || len(gaps) != 1 {
		t.Errorf("got %v, %v", gaps, err)
	}
}

func wantNoGaps(t *testing.T, fsys disk.FS) {
	t.Helper()
	if gaps, err := Gaps(t.Context(), fsys, backups); err != nil || len(gaps) > 0 {
		t.Errorf("want no gaps; got %v, %v", gaps, err)
	}
}
