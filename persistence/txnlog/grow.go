package txnlog

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// step returns the number of bytes to reserve at a time.
func (l *Log) step() int64 { return min(cmp.Or(l.o.GrowBytes, l.o.SegmentBytes), l.o.SegmentBytes) }

// end returns the current size limit of the segment. More space may be reserved if the segment was created with different options.
func (l *Log) end() int64 { return min(l.alloc, l.o.SegmentBytes) }

// makeRoom ensures that there is space for a record of the given size in bytes, by growing the current segment or starting the next
// segment.
func (l *Log) makeRoom(zxid uint64, need int64) error {
	end := l.Size() + need + recordSize(0)
	if l.cur == nil || end > l.o.SegmentBytes || l.alloc >= l.o.SegmentBytes {
		err := l.advance(zxid, need)
		if errors.Is(err, disk.ErrFull) && l.err == nil && l.cur != nil && end <= l.alloc {
			return nil
		}
		return err
	}
	err := l.grow(end, l.o.MinFreeBytes)
	if errors.Is(err, disk.ErrFull) && l.err == nil {
		// This record was accepted before the log reported a full disk. Such records may use the space that MinFreeBytes keeps free.
		l.fullErr, err = err, l.extend(end, 0)
	}
	return err
}

// grow reserves the next part of the current segment, at least up to the offset minEnd.
func (l *Log) grow(minEnd, keepFree int64) error {
	l.fullErr = l.extend(min(max(l.alloc+l.step(), minEnd), l.o.SegmentBytes), keepFree)
	return l.fullErr
}

func (l *Log) extend(size, keepFree int64) error {
	more := size - l.alloc
	if err := l.checkFree(more, keepFree); err != nil {
		return err
	}
	err := l.cur.Preallocate(l.alloc, more)
	if errors.Is(err, disk.ErrFull) {
		return fmt.Errorf("reserve %d bytes for log segment %s: %w", more, l.curPath, err)
	}
	if err != nil {
		return l.fail(fmt.Errorf("reserve space in log segment %s: %w", l.curPath, err))
	}
	l.alloc = size
	return nil
}

// reserveAhead reserves more of the current segment or, if that is fully reserved, the next segment.
func (l *Log) reserveAhead() error {
	if l.cur != nil && l.alloc < l.o.SegmentBytes {
		return l.grow(0, l.o.MinFreeBytes)
	}
	return l.reserve(l.step())
}

func (l *Log) checkFree(size, keepFree int64) error {
	free, err := l.o.FS.Free(l.o.Dir)
	if err == nil && free < size+keepFree {
		err = fmt.Errorf("%s: %d bytes are free, but the log needs %d more and %d must remain free: %w",
			l.o.Dir, free, size, keepFree, disk.ErrFull)
	}
	return err
}
