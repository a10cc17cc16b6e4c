package persistence

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	// truncatedInfix follows the number in the name of a kept file with records that a leader's history has replaced.
	truncatedInfix = "truncated."
	// The limits for kept files. The newest repair and the newest other number always stay, and their bytes do not count.
	maxKeptNumbers = 16
	maxKeptBytes   = 1 << 30
)

// keepFiles moves files aside in the given order under one new number, and returns a shell pattern for them. It skips missing files.
func (s *Store) keepFiles(infix string, files []string) (pattern string, err error) {
	prefix, err := s.dir.nextKeptPrefix()
	if err != nil {
		return "", err
	}
	var patterns []string
	for _, name := range files {
		if !exists(s.o.FS, name) {
			continue
		}
		if err := s.dir.moveAside(prefix+infix, name); err != nil {
			return "", err
		}
		patterns = append(patterns, path.Join(path.Dir(name), prefix+"*"))
	}
	return strings.Join(slices.Compact(patterns), " "), nil
}

// keepSegments is keepFiles for the segments that may have records after a zxid. It starts with the newest, so a crash leaves no gap.
func (s *Store) keepSegments(infix string, after uint64) (pattern string, err error) {
	segments, err := txnlog.ListSegments(s.o.FS, s.dir.LogDir)
	if err != nil {
		return "", err
	}
	var files []string
	for _, seg := range slices.Backward(segments) {
		files = append(files, seg.Path)
		if seg.First <= after+1 {
			break
		}
	}
	return s.keepFiles(infix, files)
}

// truncateLog removes the records after a zxid and keeps a copy of them. They are normally uncommitted, but if other members have lost
// data, they may be the last copy of acknowledged writes. A failure to keep them does not prevent the truncation.
func (s *Store) truncateLog(log *txnlog.Log, after messages.Zxid) error {
	last := messages.Zxid(log.LastZxid())
	note := Repair{
		Problem: fmt.Sprintf("the leader's history lacks the transactions after %v up to %v in %s", after, last, s.dir.LogDir),
		Action:  "removed them from the log", Routine: true,
	}
	if last > after {
		prefix, err := s.dir.nextKeptPrefix()
		if err == nil {
			note.Kept, err = log.SaveAfter(uint64(after), prefix+truncatedInfix)
		}
		if err != nil {
			note.Action += fmt.Sprintf(" without keeping a copy (%v)", err)
		}
	}
	_, err := log.TruncateAfter(uint64(after))
	if err == nil && last > after {
		s.noteRepair(note)
	}
	return err
}

// resetLog makes the log start after the leader's durable snapshot at a zxid. previous is the zxid of this server's own newest snapshot.
// If the log ends in an earlier epoch, the leader's history may lack some of its records, so the segments after previous are kept.
func (s *Store) resetLog(log *txnlog.Log, previous, zxid messages.Zxid) error {
	last := messages.Zxid(log.LastZxid())
	if last <= previous || last.Epoch() == zxid.Epoch() {
		return log.Reset(uint64(zxid))
	}
	if err := log.Roll(); err != nil {
		return err
	}
	if err := s.tryWriteLogEnd(txnlog.End{}); err != nil && !errors.Is(err, txnlog.ErrEndNotRecorded) {
		return err
	}
	kept, _ := s.keepSegments(truncatedInfix, uint64(previous)) // a rename may fail on a full disk; Reset removes what remains
	if err := log.Reset(uint64(zxid)); err != nil {
		return err
	}
	if kept != "" {
		s.noteRepair(Repair{
			Problem: fmt.Sprintf("the log in %s ended at %v, in an earlier epoch than the leader's snapshot", s.dir.LogDir, last),
			Action:  "replaced it with that snapshot", Kept: kept, Routine: true,
		})
		s.TrimKept(false)
	}
	return nil
}

type keptFile struct {
	path   string
	number int
	size   int64
}

// listKept returns the kept files in the order of their value: the newest repair's files, and then the others, newest first. A directory
// that was moved aside is not included, because the server never removes one.
func (d *DataDir) listKept() (files []keptFile) {
	repair := 0
	for _, dir := range d.keptDirs() {
		names, _ := d.fs.ReadDir(dir)
		for _, name := range names {
			number, ok := keptNumber(name)
			if !ok || strings.HasSuffix(name, disk.TempSuffix) {
				continue
			}
			if info, err := d.fs.Stat(path.Join(dir, name)); err == nil && !info.IsDir {
				files = append(files, keptFile{path.Join(dir, name), number, info.Size})
			}
			if !strings.Contains(name, truncatedInfix) {
				repair = max(repair, number)
			}
		}
	}
	for i := range files {
		if files[i].number == repair {
			files[i].number = math.MaxInt
		}
	}
	slices.SortStableFunc(files, func(a, b keptFile) int { return cmp.Compare(b.number, a.number) })
	return files
}

// TrimKept removes the kept files that exceed the limits, and those whose space the next log segment or snapshot needs. If full is true,
// the log has just failed to reserve space, and more is removed. Otherwise it does no I/O without kept files. Any goroutine may call it.
func (s *Store) TrimKept(full bool) {
	if full {
		s.trimKept(s.dir.LogDir)
	} else {
		s.trimKept("")
	}
}

// trimKept is TrimKept, and reports whether it has removed a file. failed is the directory in which a write has found no space, or "".
func (s *Store) trimKept(failed string) (removed bool) {
	if s.files.noneKept.Swap(true) && failed == "" {
		return false
	}
	defer s.operations.End(s.operations.Begin(false)) // the log's owner may be waiting
	files := s.dir.listKept()
	if len(files) == 0 {
		return false
	}
	s.files.noneKept.Store(false)
	remove := func(f keptFile) bool {
		if s.o.FS.Remove(f.path) != nil {
			return false
		}
		s.o.Notice(fmt.Sprintf("removed %s to limit the disk space of kept files", f.path))
		removed = true
		return true
	}
	var staying []keptFile
	numbers, bytes := 0, int64(0)
	for i, f := range files {
		if i == 0 || f.number != files[i-1].number {
			numbers++
		}
		if numbers > 2 {
			if numbers > maxKeptNumbers || bytes+f.size > maxKeptBytes {
				remove(f)
				continue
			}
			bytes += f.size
		}
		staying = append(staying, f)
	}
	forLog, forData := s.spaceNeeded(failed)
	for _, f := range slices.Backward(staying) {
		short := forData
		if path.Dir(f.path) == s.dir.LogDir {
			short = forLog
		}
		if *short > 0 && f.size >= min(*short/100, minSpaceGain) && remove(f) { // a tiny file would not help, and may be a last copy
			*short -= f.size
		}
	}
	return removed
}

// OnFullLog sets the function that FreeSpace calls, or removes it if f is nil. It should delete files that matter less than writes.
func (s *Store) OnFullLog(f func()) { s.freeSpace.Store(&f) }

// FreeSpace removes what can be spared. The log's owner calls it before it starts to reject writes for lack of space.
func (s *Store) FreeSpace() {
	s.TrimKept(true)
	if f := s.freeSpace.Load(); f != nil && *f != nil {
		defer s.operations.End(s.operations.Begin(false))
		(*f)()
	}
}

// SpareBytes returns how many bytes other files may take on a disk before the next log reservation or snapshot lacks space there, and
// before the reservation alone does. A result is negative if space is lacking already. free returns the free bytes on that disk, by which
// it is recognized: mounts and subvolumes can share their space without sharing a device number. shared is false if the store does not use
// the disk. Any goroutine may call it.
func (s *Store) SpareBytes(free func() (int64, error)) (bytes, logOnly int64, shared bool) {
	for _, dir := range []string{s.dir.LogDir, s.dir.SnapshotDir} {
		before, beforeErr := s.cached.Free(dir)
		other, otherErr := free()
		after, afterErr := s.cached.Free(dir)
		if cmp.Or(beforeErr, otherErr, afterErr) != nil || other < min(before, after) || other > max(before, after) {
			continue
		}
		forLog, forData := s.spaceNeeded("")
		_, size := s.NewestSnapshot()
		written := min(s.unfinishedSnapshotBytes(), size) // it already occupies this part of the reserve
		switch {
		case forLog == forData:
			return written - *forLog, size - *forLog, true
		case dir == s.dir.LogDir:
			return -*forLog, -*forLog, true
		}
		return written - *forData, math.MaxInt64, true
	}
	return 0, 0, false
}

func (s *Store) unfinishedSnapshotBytes() (bytes int64) {
	names, _ := s.cached.ReadDir(s.dir.SnapshotDir)
	for _, name := range names {
		if strings.HasSuffix(name, disk.TempSuffix) {
			info, _ := s.cached.Stat(path.Join(s.dir.SnapshotDir, name)) // empty if the snapshot has been finished
			bytes += info.Size
		}
	}
	return bytes
}

// spaceNeeded returns how many more bytes must be free on the log's disk for its next reservation, and on the data disk for another
// snapshot. If they are the same disk, both results point to one number.
//
// A write that has failed may need more than that, for example for the leader's snapshot. The free space in its directory must therefore at
// least double, which bounds the number of failed transfers.
func (s *Store) spaceNeeded(failed string) (forLog, forData *int64) {
	forLog, forData = new(int64), new(int64)
	o, err := s.logOptions()
	logFree, logErr := s.o.FS.Free(s.dir.LogDir)
	dataFree, dataErr := s.o.FS.Free(s.dir.SnapshotDir)
	if cmp.Or(err, logErr, dataErr) != nil {
		return forLog, forData
	}
	_, size := s.NewestSnapshot()
	*forLog, *forData = o.GrowBytes+o.MinFreeBytes-logFree, size-dataFree
	if logFree == dataFree || cmp.Or(s.o.LogDir, s.o.DataDir) == s.o.DataDir {
		*forLog += size
		forData = forLog
	}
	switch failed {
	case s.dir.LogDir:
		*forLog = max(*forLog, logFree, 1)
	case s.dir.SnapshotDir:
		*forData = max(*forData, dataFree, 1)
	}
	return forLog, forData
}
