package persistence

import (
	"errors"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// storeInEpoch returns a store on a new disk, with both epochs set.
func storeInEpoch(t *testing.T, epoch uint32) (*Store, *disktest.FaultFS, *disk.MemFS) {
	m := disk.NewMemFS()
	f := disktest.NewFaultFS(m)
	s, _, err := newLife(1, f).open()
	disktest.Must(t, err)
	disktest.Must(t, errors.Join(s.SetEpoch(AcceptedEpochFile, epoch), s.SetEpoch(CurrentEpochFile, epoch)))
	f.TakeTrace()
	return s, f, m
}

// fsyncs returns the fsyncs of files and directories since the trace was last taken.
func fsyncs(f *disktest.FaultFS) []string {
	return slices.DeleteFunc(f.TakeTrace(), func(line string) bool { return !strings.HasPrefix(line, "sync") })
}

func preparedFiles(t *testing.T, s *Store) (paths []string) {
	names, err := s.o.FS.ReadDir(s.dir.EpochDir)
	disktest.Must(t, err)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !isPreparedEpoch(name) }) {
		paths = append(paths, path.Join(s.dir.EpochDir, name))
	}
	return paths
}

// A power failure at any step leaves each epoch file with its old or its new value, and never with a value that was only prepared. The new
// value has one more digit, so a torn write would be visible.
func TestPreparedEpochsSurvivePowerFailures(t *testing.T) {
	for changes, finished := 0, false; !finished; changes++ {
		s, f, m := storeInEpoch(t, 9)
		f.CutPower(changes)
		allowed := [][2]uint32{{9, 9}}
		if s.PrepareEpoch(10) == nil && s.PrepareEpoch(11) == nil {
			allowed = [][2]uint32{{9, 9}, {10, 9}}
			if s.SetEpoch(AcceptedEpochFile, 10) == nil {
				allowed = [][2]uint32{{10, 9}, {10, 10}}
				if finished = s.SetEpoch(CurrentEpochFile, 10) == nil; finished {
					allowed = allowed[1:]
				}
			}
		}
		for seed := range uint64(20) {
			after, err := OpenStore(newLife(1, m.CrashClone(rand.New(rand.NewPCG(seed, 0)))).o)
			disktest.Must(t, err)
			accepted, err1 := after.Epoch(AcceptedEpochFile)
			current, err2 := after.Epoch(CurrentEpochFile)
			if err := errors.Join(err1, err2); err != nil || !slices.Contains(allowed, [2]uint32{accepted, current}) {
				t.Fatalf("%d changes, seed %d: epochs %d and %d, error %v; want one of %v", changes, seed, accepted, current, err, allowed)
			}
			if left := preparedFiles(t, after); len(left) > 0 {
				t.Fatalf("%d changes, seed %d: the start has left %v", changes, seed, left)
			}
		}
	}
}

func TestSetEpochUsesOnlyIntactPreparedFiles(t *testing.T) {
	for name, c := range map[string]struct {
		fault  *disktest.Fault
		change func(t *testing.T, m *disk.MemFS, file string)
		epoch  uint32
		fsyncs int
	}{
		"prepared":      {epoch: 4, fsyncs: 1},
		"another epoch": {epoch: 5, fsyncs: 2},
		"failed fsync":  {fault: &disktest.Fault{Op: disktest.OpSync, Nth: 1, Err: disktest.ErrIO, Lose: true}, epoch: 4, fsyncs: 2},
		"full disk":     {fault: &disktest.Fault{Op: disktest.OpWrite, Nth: 1, Err: disk.ErrFull, Short: 3}, epoch: 4, fsyncs: 2},
		"deleted":       {change: func(t *testing.T, m *disk.MemFS, file string) { disktest.Must(t, m.Remove(file)) }, epoch: 4, fsyncs: 2},
		"damaged":       {change: func(t *testing.T, m *disk.MemFS, file string) { disktest.Flip(t, m, file, 0, 1) }, epoch: 4, fsyncs: 2},
	} {
		t.Run(name, func(t *testing.T) {
			s, f, m := storeInEpoch(t, 3)
			if c.fault != nil {
				f.Inject(*c.fault)
			}
			if err := s.PrepareEpoch(4); (err != nil) != (c.fault != nil) {
				t.Fatalf("PrepareEpoch returned %v", err)
			}
			if c.change != nil {
				c.change(t, m, preparedFiles(t, s)[0])
			}
			f.TakeTrace()
			disktest.Must(t, s.SetEpoch(AcceptedEpochFile, c.epoch))
			if got := fsyncs(f); len(got) != c.fsyncs {
				t.Errorf("got %q, want %d fsyncs", got, c.fsyncs)
			}
			if got, _, err := ReadEpoch(m.CrashClone(nil), s.dir.EpochDir, AcceptedEpochFile); got != c.epoch || err != nil {
				t.Errorf("the durable epoch is %d (error %v), want %d", got, err, c.epoch)
			}
		})
	}
}

func TestPreparedFilesDoNotAccumulate(t *testing.T) {
	s, _, _ := storeInEpoch(t, 1)
	for _, epoch := range []uint32{2, 3, 3, 4, 90, 7, 8, 9} {
		disktest.Must(t, s.PrepareEpoch(epoch))
		if files := preparedFiles(t, s); len(files) > 4 {
			t.Errorf("after epoch %d: %v", epoch, files)
		}
	}
	disktest.Must(t, s.Close())
	if files := preparedFiles(t, s); len(files) > 0 {
		t.Errorf("Close has left %v", files)
	}
}
