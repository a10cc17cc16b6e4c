package persistence

import (
	"fmt"
	"io/fs"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// The first start loses power after each of its changes, with and without space for new files.
func TestLossIsReportedUntilConfirmed(t *testing.T) {
	l, all := moments(t)
	early, late := all[3], all[4]
	marker := fmt.Sprintf("/data/troupe/lostWrites.%#x-%#x", early.last+1, late.last)
	for _, full := range []bool{false, true} {
		for changes, interrupted := 0, true; interrupted; changes++ {
			expect := func(s *Store, want ...string) {
				t.Helper()
				if got := s.UnconfirmedLosses(); !slices.Equal(got, want) || changes > 1000 {
					t.Fatalf("full disk %t, power cut after %d changes: losses %q, want %q", full, changes, got, want)
				}
			}
			m := copyAt(t, "/data", early, late, late)
			faulty := disktest.NewFaultFS(m)
			if full {
				faulty.Inject(disktest.Fault{Op: disktest.OpCreate, Pattern: "*" + disk.TempSuffix, Err: disk.ErrFull})
			}
			faulty.CutPower(changes)
			l.o.FS = faulty
			_, _, err := l.open()
			interrupted = err != nil

			m = m.CrashClone(nil)
			faulty = disktest.NewFaultFS(m)
			l.o.FS = faulty
			s, _, err := l.open()
			disktest.Must(t, err)
			s.Maintain(0)
			expect(s, marker)
			faulty.Inject(disktest.Fault{Op: disktest.OpReadDir, Nth: 1, Err: fs.ErrPermission})
			s.Maintain(0)
			expect(s, marker)

			disktest.Must(t, m.Remove(marker))
			s.Maintain(0)
			expect(s)
			if s.files.smallFiles()[marker] != nil {
				t.Fatal("a repair would restore the marker")
			}
			disktest.Must(t, s.Close())
			s, r, err := l.open()
			disktest.Must(t, err)
			expect(s)
			l.same(t, r, early.last)
			disktest.Must(t, s.Close())
		}
	}
}
