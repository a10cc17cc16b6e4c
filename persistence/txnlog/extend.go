package txnlog

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// ExtendCopy appends the records that a copy lacks of the first size bytes of a segment, with one fsync, and reads them back. The copy must
// not be longer than size. If it is damaged or has other records, ExtendCopy returns an error and changes nothing.
//
// The records are encoded as one batch, because a crash can keep any of their sectors. With their original synced fields, they would
// state that such a hole was durable, and readers would take it for damage. A mark follows the fsync, as in Log.Mark.
func ExtendCopy(fsys disk.FS, seg Segment, size int64, name string) error {
	batch, mark, err := missingRecords(fsys, seg, size, name)
	if err != nil {
		return err
	}
	out, err := fsys.OpenRW(name)
	if err != nil {
		return err
	}
	_, err = out.WriteAt(batch, size-int64(len(batch)))
	if err == nil {
		err = out.Sync()
	}
	if err == nil {
		_, err = out.WriteAt(mark, size)
	}
	if err := errors.Join(err, out.Close()); err != nil {
		return err
	}
	batch, _, err = missingRecords(fsys, seg, size, name)
	if len(batch) > 0 {
		return fmt.Errorf("%s lacks the records that were appended to it", name)
	}
	return err
}

// missingRecords verifies a copy, and returns the batch that extends it to size bytes and the mark for that batch.
func missingRecords(fsys disk.FS, seg Segment, size int64, name string) (batch, mark []byte, err error) {
	source, err := openSegment(fsys, seg, 0)
	if err != nil {
		return nil, nil, err
	}
	defer source.close()
	copied, err := openSegment(fsys, Segment{Path: name, First: seg.First}, 0)
	if err != nil {
		return nil, nil, err
	}
	defer copied.close()
	source.size = size
	same := source.head == copied.head
	for same && source.off < size {
		r, ok, what, err := source.next()
		if !ok {
			return nil, nil, cmp.Or(err, fmt.Errorf("read %s at byte %d: %s", seg.Path, source.off, what))
		}
		if copied.size-copied.off <= recordSize(0) { // the batch overwrites the previous mark
			batch = appendRecord(batch, source.head.seed, r.off, r.kind, r.zxid, copied.off, r.body)
			continue
		}
		c, ok, _, err := copied.next()
		if err != nil {
			return nil, nil, err
		}
		same = ok && c.kind == r.kind && c.zxid == r.zxid && bytes.Equal(c.body, r.body)
	}
	if !same {
		return nil, nil, fmt.Errorf("%s differs from the start of %s", name, seg.Path)
	}
	return batch, appendRecord(nil, source.head.seed, size, recordMark, source.last, size, nil), nil
}
