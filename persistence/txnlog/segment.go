package txnlog

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// nextName is the file that holds the reserved space of the next segment. It has
// no header yet, because its first zxid is not known.
const nextName = "next" + disk.TempSuffix

// advance makes room for a record of need bytes: it finishes the current segment
// and begins the next. When there is no space it changes nothing.
func (l *Log) advance(zxid uint64, need int64) error {
	need += headerSize + recordSize(0)
	if err := l.checkNext(); err != nil {
		return err
	}
	if l.next == nil || l.nextAlloc < need {
		if err := l.reserve(max(l.step(), need)); err != nil {
			return fmt.Errorf("append zxid %s: %w", messages.Zxid(zxid), err)
		}
	}
	if err := l.Roll(); err != nil {
		return err
	}
	return l.beginSegment(zxid)
}

// checkNext forgets the reserved file if it was removed; it may be untouched for weeks. It returns an error if permissions would keep
// that file from becoming a segment, so that the current segment stays open.
func (l *Log) checkNext() error {
	if l.next == nil {
		return nil
	}
	_, err := l.o.FS.Stat(path.Join(l.o.Dir, nextName))
	if disk.Denied(err) {
		return err
	}
	if errors.Is(err, fs.ErrNotExist) {
		_ = l.next.Close()
		l.next, l.nextAlloc = nil, 0
	}
	return nil
}

// Roll finishes the current segment; the next record begins a new one. Everything
// appended is durable when it returns.
func (l *Log) Roll() error {
	if err := l.syncBatch(); err != nil || l.cur == nil {
		return err
	}
	if err := l.finishSegment(); err != nil {
		return err
	}
	err := l.cur.Close()
	l.cur = nil
	if err != nil {
		return l.fail(fmt.Errorf("close log segment %s: %w", l.curPath, err))
	}
	return nil
}

// finishSegment syncs the current segment, attests that it is durable as a whole
// and cuts off the unused part of its preallocation.
func (l *Log) finishSegment() error {
	if l.err != nil || l.cur == nil {
		return l.err
	}
	if err := l.syncSegment(); err != nil {
		return err
	}
	if err := l.Mark(); err != nil {
		return err
	}
	if err := l.cur.Truncate(l.off); err != nil {
		return l.fail(fmt.Errorf("truncate log segment %s to %d bytes: %w", l.curPath, l.off, err))
	}
	l.alloc = l.off
	if err := l.cur.Sync(); err != nil {
		return l.fail(fmt.Errorf("sync log segment %s: %w", l.curPath, err))
	}
	l.durable = l.off
	l.o.Written.set(l.curFirst, l.off)
	return nil
}

// beginSegment turns the reserved file into the segment that begins with zxid. The
// header is durable before the name is, so a named segment always has one.
func (l *Log) beginSegment(zxid uint64) error {
	header := encodeSegmentHeader(l.o.DatabaseID, zxid, l.last.Load(), l.chain)
	temp, name := path.Join(l.o.Dir, nextName), path.Join(l.o.Dir, segmentName(zxid))
	if _, err := l.next.WriteAt(header, 0); err != nil {
		return l.fail(fmt.Errorf("write header of log segment %s: %w", name, err))
	}
	if err := l.next.Sync(); err != nil {
		return l.fail(fmt.Errorf("sync header of log segment %s: %w", name, err))
	}
	// An empty segment of another name must go first, since it could come to stand
	// behind the new one. One of the same name is replaced by the rename.
	if l.empty != nil && l.empty.First != zxid {
		if err := RemoveSegment(l.o.FS, *l.empty); err != nil {
			return l.fail(err)
		}
	}
	l.empty = nil
	l.o.Written.set(0, 0)
	if err := disk.Publish(l.o.FS, temp, name); err != nil {
		return l.fail(err)
	}
	l.cur, l.alloc = l.next, l.nextAlloc
	l.next, l.nextAlloc = nil, 0
	l.curPath, l.curFirst, l.seed, l.probe = name, zxid, segmentSeed(header), disk.NewProbe(l.o.FS, name)
	l.off, l.durable, l.zeroed, l.moved, l.marked = headerSize, headerSize, headerSize, 0, false
	return nil
}

// reserve preallocates the next segment, or enlarges the reserved one, so that a full disk is met here, where it
// harms nothing, and not in the middle of a record.
func (l *Log) reserve(size int64) error {
	if l.next == nil {
		l.fullErr = l.tryReserve(size)
		return l.fullErr
	}
	if err := l.next.Preallocate(l.nextAlloc, size-l.nextAlloc); err != nil {
		return fmt.Errorf("reserve %d bytes for the next log segment: %w", size, err)
	}
	l.nextAlloc = size
	return nil
}

func (l *Log) tryReserve(size int64) error {
	if err := l.checkFree(size, l.o.MinFreeBytes); err != nil {
		return err
	}
	temp := path.Join(l.o.Dir, nextName)
	f, err := disk.CreateFresh(l.o.FS, temp)
	if err != nil {
		return err
	}
	if err := f.Preallocate(0, size); err != nil {
		disk.Discard(l.o.FS, f, temp)
		return fmt.Errorf("reserve %d bytes for the next log segment: %w", size, err)
	}
	l.next, l.nextAlloc = f, size
	return nil
}

// Reserve sees to it that the next segment has its space. Whoever wants to Roll calls it before: a log that has
// rolled without it finds out with its next record that the disk is full, when nothing can be refused any more.
func (l *Log) Reserve() error {
	if err := cmp.Or(l.err, l.checkNext()); err != nil || l.next != nil {
		return err
	}
	return l.reserve(l.step())
}

// dropNext gives the reserved space back.
func (l *Log) dropNext() {
	if l.next == nil {
		return
	}
	disk.Discard(l.o.FS, l.next, path.Join(l.o.Dir, nextName))
	l.next, l.nextAlloc = nil, 0
}

// low reports that half of what was reserved last is used and nothing behind it is
// reserved: the time to do that, and if it fails the time to refuse writes, while
// the other half is left for those already under way.
func (l *Log) low() bool {
	if l.next != nil {
		return false
	}
	return l.cur == nil || 2*(l.end()-l.Size()) < min(l.step(), l.alloc)
}

// reserveWhenLow reserves ahead of need. Its failure is kept for Headroom. It does
// not try again by itself after a failure: that would add a failing system call to
// each batch.
func (l *Log) reserveWhenLow() {
	if l.cur != nil && l.low() && l.fullErr == nil {
		_ = l.reserveAhead()
	}
}

// Headroom returns how many bytes of records, each with 32 bytes of overhead at
// most, are sure to find reserved space. When that is running out and the next
// segment cannot be reserved, the error says why; it is disk.ErrFull when the disk
// is full. The server must then refuse new writes; those it has already accepted
// still fit if they are within the bytes returned.
//
// Each call in that state tries again, so an owner that calls it now and then
// finds out by itself that there is space again.
func (l *Log) Headroom() (bytes int64, err error) {
	if l.err != nil {
		return 0, l.err
	}
	if l.low() {
		err = l.reserveAhead()
	}
	if l.cur != nil {
		bytes = l.alloc - l.Size() - recordSize(0)
	}
	if l.next != nil {
		bytes += l.nextAlloc - headerSize - recordSize(0)
	}
	return max(0, bytes), err
}

// RemoveSegment deletes a segment and makes that durable.
func RemoveSegment(fsys disk.FS, seg Segment) error {
	if err := fsys.Remove(seg.Path); err != nil {
		return fmt.Errorf("remove log segment %s: %w", seg.Path, err)
	}
	if err := fsys.SyncDir(path.Dir(seg.Path)); err != nil {
		return fmt.Errorf("sync log directory %s: %w", path.Dir(seg.Path), err)
	}
	return nil
}
