package persistence

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/quarantine"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// diskSpace decides which files give way when a disk runs out of space. It is safe for concurrent use.
type diskSpace struct {
	store      *Store
	afterPurge atomic.Int64           // bytes of the files that the last purge has left
	onFull     atomic.Pointer[func()] // see OnFullLog
}

// TrimKept removes the kept files that exceed the limits, and those whose space the next log segment or snapshot needs. If full is true,
// the log has just failed to reserve space, and more is removed. Otherwise it does no I/O without kept files. Any goroutine may call it.
func (s *Store) TrimKept(full bool) {
	if full {
		s.space.trim(s.dir.LogDir)
	} else {
		s.space.trim("")
	}
}

// trim is TrimKept, and reports whether it has removed a file. failed is the directory in which a write has found no space, or "".
func (d *diskSpace) trim(failed string) (removed bool) {
	s := d.store
	if s.files.noQuarantine.Swap(true) && failed == "" {
		return false
	}
	defer s.operations.End(s.operations.Begin(false)) // the log's owner may be waiting
	files := s.dir.quarantine.List()
	if len(files) == 0 {
		return false
	}
	s.files.noQuarantine.Store(false)
	remove := func(f quarantine.File) bool {
		if s.o.FS.Remove(f.Path) != nil {
			return false
		}
		s.o.Notice(fmt.Sprintf("removed %s to limit the disk space of kept files", f.Path))
		removed = true
		return true
	}
	staying, excess := quarantine.Limit(files)
	for _, f := range excess {
		remove(f)
	}
	forLog, forData := d.needed(failed)
	for _, f := range slices.Backward(staying) {
		short := forData
		if path.Dir(f.Path) == s.dir.LogDir {
			short = forLog
		}
		if *short > 0 && f.Size >= min(*short/100, minSpaceGain) && remove(f) { // a tiny file would not help, and may be a last copy
			*short -= f.Size
		}
	}
	return removed
}

// OnFullLog sets the function that FreeSpace calls, or removes it if f is nil. It should delete files that matter less than writes.
func (s *Store) OnFullLog(f func()) { s.space.onFull.Store(&f) }

// FreeSpace removes what can be spared. The log's owner calls it before it starts to reject writes for lack of space.
func (s *Store) FreeSpace() {
	s.TrimKept(true)
	if f := s.space.onFull.Load(); f != nil && *f != nil {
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
		forLog, forData := s.space.needed("")
		_, size := s.NewestSnapshot()
		written := min(unfinishedBytes(s.cached, s.dir.SnapshotDir), size) // it already occupies this part of the reserve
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

func unfinishedBytes(fsys disk.FS, dir string) (bytes int64) {
	names, _ := fsys.ReadDir(dir)
	for _, name := range names {
		if strings.HasSuffix(name, disk.TempSuffix) {
			info, _ := fsys.Stat(path.Join(dir, name)) // empty if the snapshot has been finished
			bytes += info.Size
		}
	}
	return bytes
}

// needed returns how many more bytes must be free on the log's disk for its next reservation, and on the data disk for another
// snapshot. If they are the same disk, both results point to one number.
//
// A write that has failed may need more than that, for example for the leader's snapshot. The free space in its directory must therefore at
// least double, which bounds the number of failed transfers.
func (d *diskSpace) needed(failed string) (forLog, forData *int64) {
	s := d.store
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

// HasRoomFor reports whether the snapshots' disk has that many bytes free, in addition to as many as snapshots and log already use.
func (s *Store) HasRoomFor(bytes int64) bool {
	snapshots, logs := s.Sizes()
	free, err := s.o.FS.Free(s.dir.SnapshotDir)
	return err == nil && !crowded(snapshots+logs+bytes, 0, free)
}

// RemoveSnapshot removes a snapshot that a newer one replaces, unless the files are held. It reports whether the file is gone.
func (s *Store) RemoveSnapshot(name string) bool {
	return !s.Held() && s.purger.carryOut(PurgePlan{Snapshots: []snapshot.File{{Path: name}}}) == nil
}

// crowdedAfter returns the result of Crowded if the last purge has kept the given number of bytes. With 0, only the free space counts.
func (d *diskSpace) crowdedAfter(kept int64) (used int64, tooMuch bool) {
	s := d.store
	snapshots, logs := s.Sizes()
	used = snapshots + logs
	for _, dir := range []string{s.dir.SnapshotDir, s.dir.LogDir} {
		free, err := s.o.FS.Free(dir)
		tooMuch = tooMuch || (err == nil && crowded(used, kept, free))
	}
	return used, tooMuch
}

// short reports whether the next role may need the disk space that the log has reserved, which closing the log releases.
func (d *diskSpace) short() bool {
	o, err := d.store.logOptions()
	if err != nil {
		return true
	}
	free, err := d.store.o.FS.Free(d.store.dir.LogDir)
	return err != nil || free < min(o.GrowBytes, o.SegmentBytes)+o.MinFreeBytes
}

// removable returns how many of the n oldest segments no reader needs. There are more than n segments.
func (d *diskSpace) removable(segments []txnlog.Segment, n int) int {
	room, err := d.store.Room()
	var bytes int64
	for ; n > 0; n-- {
		if info, err := d.store.o.FS.Stat(segments[n-1].Path); err == nil {
			bytes += info.Size
		}
		if (err == nil && bytes > room/2) || bytes > d.store.RetainLimit(messages.Zxid(segments[n].First-1)) {
			break
		}
	}
	return n
}
