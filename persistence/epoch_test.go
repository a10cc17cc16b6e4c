package persistence

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/internal/smallfile"
)

func TestEpochFiles(t *testing.T) {
	m := disktest.New(t, "/epochs")
	if _, ok, err := ReadEpoch(m, "/epochs", AcceptedEpochFile); ok || err != nil {
		t.Errorf("missing: %v, %v", ok, err)
	}
	disktest.Must(t, WriteEpoch(m, "/epochs", AcceptedEpochFile, 7))
	// A crash at any point leaves either the old epoch or the new one.
	for changes := 0; ; changes++ {
		base := m.CrashClone(nil)
		f := disktest.NewFaultFS(base)
		f.CutPower(changes)
		writeErr := WriteEpoch(f, "/epochs", AcceptedEpochFile, 4000000000)
		for seed := range uint64(10) {
			c := base.CrashClone(rand.New(rand.NewPCG(seed, 0)))
			got, ok, err := ReadEpoch(c, "/epochs", AcceptedEpochFile)
			if !ok || err != nil || !(got == 4000000000 || got == 7 && writeErr != nil) {
				t.Errorf("%d changes, seed %d: %d, %v, %v", changes, seed, got, ok, err)
			}
		}
		if writeErr == nil {
			break
		}
	}
	file := "/epochs/" + AcceptedEpochFile
	info, err := m.Stat(file)
	disktest.Must(t, err)
	for off := range info.Size {
		for _, bits := range []byte{1, 2, 0x20} {
			disktest.Flip(t, m, file, off, bits)
			if got, _, err := ReadEpoch(m, "/epochs", AcceptedEpochFile); !errors.Is(err, disk.ErrDamaged) {
				t.Errorf("byte %d: %d, %v", off, got, err)
			}
			disktest.Flip(t, m, file, off, bits)
		}
	}
	for _, text := range []string{
		"", "7", "7\n", checkedLine("07"), checkedLine("-1"), checkedLine("4294967296"), checkedLine("7") + "x",
		strings.Repeat("7", 100),
	} {
		disktest.Must(t, disk.WriteFileAtomic(m, file, []byte(text)))
		if got, _, err := ReadEpoch(m, "/epochs", AcceptedEpochFile); err == nil {
			t.Errorf("%q reads as %d", text, got)
		}
	}
	f := disktest.NewFaultFS(m)
	disktest.Must(t, WriteEpoch(f, "/epochs", CurrentEpochFile, 1))
	want := []string{"remove currentEpoch.tmp", "create currentEpoch.tmp", "write currentEpoch.tmp [0,18)", "sync currentEpoch.tmp",
		"rename currentEpoch.tmp currentEpoch", "syncdir epochs"}
	if got := f.TakeTrace(); !slices.Equal(got, want) {
		t.Errorf("trace %q", got)
	}
}

// TestEpochsOfTheHistory covers epoch files that were lost or replaced by an older copy.
func TestEpochsOfTheHistory(t *testing.T) {
	for _, c := range []struct {
		accepted, current, log         uint32 // 0 means that the file is missing
		wantAccepted, wantCurrent, say uint32
	}{
		{0, 0, 0, 0, 0, 0},
		{3, 3, 3, 3, 3, 0},
		{4, 2, 3, 4, 2, 0}, // power failure during synchronization
		{0, 0, 1, 1, 1, 1}, // the server was standalone before, or both files were lost
		{0, 4, 3, 4, 4, 1},
		{5, 0, 3, 5, 3, 0},
		{2, 2, 4, 4, 2, 1},
	} {
		l := newLife(41, disk.NewMemFS())
		s, _, err := l.open()
		disktest.Must(t, err)
		for name, epoch := range map[string]uint32{AcceptedEpochFile: c.accepted, CurrentEpochFile: c.current} {
			if epoch > 0 {
				disktest.Must(t, s.SetEpoch(name, epoch))
			}
		}
		for again := range 2 {
			accepted, current, err := s.Epochs(messages.MakeZxid(c.log, 7))
			if err != nil || accepted != c.wantAccepted || current != c.wantCurrent || len(l.notices) != int(c.say) {
				t.Errorf("%+v, time %d: %d, %d, %v, %q", c, again+1, accepted, current, err, l.notices)
			}
		}
	}
}

func checkedLine(text string) string { return string(smallfile.Encode(text)) }
