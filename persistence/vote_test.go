package persistence

import (
	"errors"
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// TestEmptyDirectoryVotes checks how db.autocreate and the "initialize" file affect voting, for directories with and without data.
func TestEmptyDirectoryVotes(t *testing.T) {
	votes := func(l *life) bool {
		t.Helper()
		s, r, err := l.open()
		disktest.Must(t, err)
		defer s.Close()
		disktest.Must(t, r.Log.Close())
		return s.MayVote()
	}
	permit := func(l *life, dir string) {
		t.Helper()
		disktest.Must(t, l.o.FS.MkdirAll(dir))
		disktest.Must(t, disk.WriteFileAtomic(l.o.FS, path.Join(dir, permitName), nil))
	}
	l := newLife(31, disk.NewMemFS())
	if !votes(l) {
		t.Error("an empty folder doesn't vote, and nobody has said that it shouldn't")
	}
	l.o.DistrustEmpty = true
	if !votes(l) {
		t.Error("the folder has been in use, and lost its vote")
	}
	for _, dir := range []string{"/data", "/txlog"} {
		l = newLife(32, disk.NewMemFS())
		l.o.DistrustEmpty = true
		for range 2 {
			if votes(l) {
				t.Error("an empty folder votes")
			}
		}
		permit(l, dir)
		for range 2 {
			if !votes(l) {
				t.Errorf("%s/initialize has no effect", dir)
			}
		}
		if exists(l.o.FS, path.Join(dir, permitName)) {
			t.Errorf("%s/initialize is still there, and would permit the next loss", dir)
		}
	}
	l = newLife(33, disk.NewMemFS())
	l.o.DistrustEmpty = true
	permit(l, "/data")
	if !votes(l) {
		t.Error("a first start with the file initialize doesn't vote")
	}
	l = newLife(34, disk.NewMemFS())
	l.o.DistrustEmpty = true
	if votes(l) {
		t.Error("an empty folder votes")
	}
	l.o.DistrustEmpty = false
	if !votes(l) {
		t.Error("still empty, and trusted now: it should vote")
	}
	l = newLife(35, disk.NewMemFS())
	l.o.DistrustEmpty = true
	l.live(t, 5) // part of a leader's history
	l.o.DistrustEmpty = false
	if votes(l) {
		t.Error("it has a part of a leader's history, and votes")
	}
}

func TestDirectoriesMustExist(t *testing.T) {
	l := newLife(36, disk.NewMemFS())
	l.o.MustExist = true
	for _, dir := range []string{"/data", "/txlog"} {
		_, _, err := l.open()
		if !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), dir) || disktest.Files(l.o.FS.(*disk.MemFS)) != "" {
			t.Errorf("without %s: %v", dir, err)
		}
		disktest.Must(t, l.o.FS.MkdirAll(dir))
	}
	l.check(t)
}

// The file "initialize" remains until a start has completed. It must not restore a vote that was withdrawn before then.
func TestWithdrawnVoteSpendsThePermit(t *testing.T) {
	for _, dir := range []string{"/data", "/txlog"} {
		l := newLife(37, disk.NewMemFS())
		l.o.DistrustEmpty = true
		disktest.Must(t, l.o.FS.MkdirAll(dir))
		disktest.Must(t, disk.WriteFileAtomic(l.o.FS, path.Join(dir, permitName), nil))
		for start, want := range []bool{true, false} {
			s, err := OpenStore(l.o)
			disktest.Must(t, err)
			if s.MayVote() != want {
				t.Errorf("start %d with %s/initialize: MayVote is %v, want %v", start+1, dir, s.MayVote(), want)
			}
			disktest.Must(t, s.Dir().WithdrawVote())
			disktest.Must(t, s.Close())
		}
	}
}
