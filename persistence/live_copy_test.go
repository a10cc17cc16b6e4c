package persistence

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// moment holds the files of a running server, and the zxids at which its log and its newest snapshot end.
type moment struct {
	files          *disk.MemFS
	last, snapshot uint64
}

// moments runs a server through writes, a new segment and a snapshot, and stops it. The last moment is after the stop.
func moments(t *testing.T) (l *life, all []moment) {
	m := disk.NewMemFS()
	l = newLife(23, m)
	l.o.LogDir = ""
	s, r, err := l.open()
	disktest.Must(t, err)
	var snapshot uint64
	for _, event := range []string{"writes", "writes", "roll", "snapshot", "writes"} {
		switch event {
		case "roll":
			disktest.Must(t, r.Log.Roll())
		case "snapshot":
			disktest.Must(t, l.snapshot(s, r))
			snapshot = l.last()
		}
		disktest.Must(t, l.run(s, r, 3))
		s.logEnd.Refresh()
		all = append(all, moment{m.CrashClone(nil), l.last(), snapshot})
	}
	disktest.Must(t, errors.Join(r.Log.Close(), s.Close()))
	return l, append(all, moment{m, l.last(), snapshot})
}

// copyAt returns a copy in dataDir that has read each directory at its own moment.
func copyAt(t *testing.T, dataDir string, log, snapshots, small moment) *disk.MemFS {
	m := disk.NewMemFS()
	for dir, at := range map[string]moment{"/troupe/log": log, "/troupe/snapshots": snapshots, "/troupe": small} {
		disktest.Must(t, disk.MkdirDurable(m, dataDir+dir))
		for line := range strings.Lines(disktest.Files(at.files)) {
			if name := strings.Fields(line)[0]; path.Dir(name) == "/data"+dir {
				disktest.Must(t, disk.WriteFileAtomic(m, path.Join(dataDir, dir, path.Base(name)), contentsOf(t, at.files, name)))
			}
		}
	}
	return m
}

func TestLiveCopyStartsInEveryOrder(t *testing.T) {
	l, all := moments(t)
	n := len(all) - 1
	for i := range n * n * n {
		log, snapshots, small := all[i%n], all[i/n%n], all[i/n/n]
		t.Run(fmt.Sprintf("log at %d, snapshots at %d, record at %d", log.last, snapshots.last, small.last), func(t *testing.T) {
			last := max(log.last, snapshots.snapshot)
			for _, dataDir := range []string{"/data", "/restored"} {
				m := copyAt(t, dataDir, log, snapshots, small)
				l.o.DataDir, l.o.FS = dataDir, m
				member := l.o
				member.FS, member.Repairable = m.CrashClone(nil), true
				if got := outcome(member); last < small.last && got != "refuses" {
					t.Errorf("%s: a member %s", dataDir, got)
				}
				for start := range 2 {
					s, r, err := l.open()
					disktest.Must(t, err)
					l.same(t, r, last)
					_, warnings := s.Repairs()
					if (start == 0 && last < small.last && warnings != 1) || ((start == 1 || log.last >= small.last) && warnings != 0) {
						t.Errorf("%s: start %d has %d warnings", dataDir, start, warnings)
					}
					if losses := s.UnconfirmedLosses(); (len(losses) == 1) != (last < small.last) {
						t.Errorf("%s: start %d reports the losses %q", dataDir, start, losses)
					}
					disktest.Must(t, s.Close())
				}
			}
		})
	}
}

func TestLossIsNotTakenForLiveCopy(t *testing.T) {
	l, all := moments(t)
	early, late, stopped := all[3], all[4], all[5]
	for name, change := range map[string]func(m *disk.MemFS){
		"the server had stopped": func(*disk.MemFS) { l.o.FS = copyAt(t, "/data", early, stopped, stopped) },
		"all segments are lost":  func(m *disk.MemFS) { moveLog(t, m, "/data/troupe/log", "/lost") },
		"the newest segment is lost": func(m *disk.MemFS) {
			segments, err := txnlog.ListSegments(m, "/data/troupe/log")
			disktest.Must(t, errors.Join(err, m.Remove(segments[len(segments)-1].Path)))
		},
		"dataLogDir has an older log": func(m *disk.MemFS) {
			moveLog(t, m, "/data/troupe/log", "/fast/troupe/log")
			l.o.LogDir = "/fast"
		},
		"the files are a member's": func(m *disk.MemFS) { disktest.Must(t, WriteEpoch(m, "/data/troupe", AcceptedEpochFile, 1)) },
	} {
		m := copyAt(t, "/data", early, late, late)
		l.o.FS, l.o.LogDir = m, ""
		change(m)
		wantMissing(t, l, name, "had reached")
	}
}

func TestLiveCopyEndsOnlyInCutOffRecord(t *testing.T) {
	l, all := moments(t)
	early, late := all[0], all[1]
	segments, err := txnlog.ListSegments(early.files, "/data/troupe/log")
	disktest.Must(t, err)
	file := segments[len(segments)-1].Path
	log, offset := contentsOf(t, early.files, file), 64
	var record []byte // the last one, which starts at offset
	for at := offset; binary.BigEndian.Uint32(log[at+4:]) != 0; at += (len(record) + 7) &^ 7 {
		offset, record = at, log[at:][:binary.BigEndian.Uint32(log[at+4:])]
	}
	zeros, garbage := make([]byte, 1024), bytes.Repeat([]byte{0xff}, len(record))
	for name, tail := range map[string][]byte{
		"truncated before a record":  nil,
		"truncated in the header":    record[:16],
		"truncated in the body":      record[:25],
		"copy: zeros in the header":  slices.Concat(record[:16], zeros),
		"copy: zeros in the body":    slices.Concat(record[:25], zeros),
		"copy: overtaken by a write": slices.Concat(zeros[offset%512:], record[8:], zeros),
		"overwritten record":         slices.Concat(garbage, zeros),
		"overwritten body":           slices.Concat(record[:24], garbage[24:], zeros),
		"overwritten up to EOF":      garbage,
	} {
		t.Run(name, func(t *testing.T) {
			m, contents := copyAt(t, "/data", early, early, late), slices.Concat(log[:offset], tail)
			disktest.Must(t, disk.WriteFileAtomic(m, file, contents))
			l.o.FS = m
			l.o.Notice = func(text string) {
				if strings.Contains(text, "none of it was acknowledged") {
					t.Error(text)
				}
			}
			if !strings.HasPrefix(name, "copy") {
				wantMissing(t, l, name, "had reached")
				if !bytes.Equal(contentsOf(t, m, file), contents) {
					t.Error("the segment was changed")
				}
				return
			}
			s, _, err := l.open()
			disktest.Must(t, err)
			if kept := s.dir.quarantine.List(); len(kept) != 1 || !bytes.Equal(contentsOf(t, m, kept[0].Path), bytes.TrimRight(tail, "\x00")) {
				t.Errorf("the truncated bytes are not in %v", kept)
			}
			disktest.Must(t, s.Close())
		})
	}
}

func TestLiveCopyWithLongerLogElsewhere(t *testing.T) {
	l, all := moments(t)
	early, late := all[3], all[4]
	for name, c := range map[string]struct {
		recorded moment // the state of the recorded log directory
		dirs     string
		refused  bool
	}{
		"dataLogDir has changed":         {late, "/data/troupe/log", true},
		"the other log is not longer":    {early, "/data/troupe/log", false},
		"a copy is next to its original": {late, "/data/troupe/log /data/troupe", false},
	} {
		m := copyAt(t, "/restored", early, late, late)
		disktest.Must(t, disk.MkdirDurable(m, "/data/troupe/log"))
		for line := range strings.Lines(disktest.Files(c.recorded.files)) {
			if file := strings.Fields(line)[0]; slices.Contains(strings.Fields(c.dirs), path.Dir(file)) {
				disktest.Must(t, disk.WriteFileAtomic(m, file, contentsOf(t, c.recorded.files, file)))
			}
		}
		l.o.FS, l.o.DataDir = m, "/restored"
		if c.refused {
			wantMissing(t, l, name, "the log was in /data/troupe/log")
			continue
		}
		s, _, err := l.open()
		disktest.Must(t, err)
		disktest.Must(t, s.Close())
	}
}
