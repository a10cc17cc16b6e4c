package persistence

import (
	"cmp"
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
	// The limits for kept files. They do not apply to the newest number or to the newest repair.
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
	if err := s.writeLogEnd(txnlog.End{}); err != nil {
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

// TrimKept removes the kept files that exceed the limits, and those whose space the next log segment or snapshot needs. If full is true, an
// operation is waiting for space, and at least one file is removed. Any goroutine may call it. It does no I/O if there are no kept files.
func (s *Store) TrimKept(full bool) {
	if s.files.noneKept.Swap(true) {
		return
	}
	defer s.operations.End(s.operations.Begin(false)) // the log's owner may be waiting
	files := s.dir.listKept()
	if len(files) == 0 {
		return
	}
	s.files.noneKept.Store(false)
	keep, numbers, bytes := 0, 0, int64(0)
	for i, f := range files {
		if i == 0 || f.number != files[i-1].number {
			numbers++
		}
		bytes += f.size
		if numbers <= 2 || (numbers <= maxKeptNumbers && bytes <= maxKeptBytes) {
			keep++
		}
	}
	if full {
		keep = min(keep, len(files)-1)
	}
	short := s.spaceNeeded()
	for i, f := range slices.Backward(files) {
		if (i >= keep || short > 0) && s.o.FS.Remove(f.path) == nil {
			short -= f.size
			s.o.Notice(fmt.Sprintf("removed %s to limit the disk space of kept files", f.path))
		}
	}
}

// spaceNeeded returns how many more bytes must be free for the log's next reservation and for another snapshot.
func (s *Store) spaceNeeded() (bytes int64) {
	o, err := s.logOptions()
	if err != nil {
		return 0
	}
	_, size := s.NewestSnapshot()
	for _, dir := range []string{s.dir.LogDir, s.dir.SnapshotDir} {
		if free, err := s.o.FS.Free(dir); err == nil {
			bytes = max(bytes, o.GrowBytes+o.MinFreeBytes+size-free)
		}
	}
	return bytes
}
