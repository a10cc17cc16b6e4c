package txnlog

import (
	"bufio"
	"errors"
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// SaveAfter copies the records after a zxid, of which there must be at least one, into a separate segment. The file's name is the prefix
// followed by a segment's name, so readers of the log ignore it. SaveAfter returns its path. The contents are durable, and the name becomes
// durable with the next change to the log's directory. SaveAfter leaves enough disk space for TruncateAfter, and the log works after any
// error of the copy.
func (l *Log) SaveAfter(zxid uint64, prefix string) (string, error) {
	if err := l.Flush(); err != nil {
		return "", err
	}
	r, err := OpenReader(ReaderOptions{FS: l.o.FS, Dir: l.o.Dir, DatabaseID: l.o.DatabaseID, After: zxid, AnyStart: true})
	if err != nil {
		return "", err
	}
	defer r.Close()
	first, err := r.Next()
	if err != nil {
		return "", err
	}
	name := path.Join(l.o.Dir, prefix+segmentName(first.Zxid))
	temp := name + disk.TempSuffix
	f, err := disk.CreateFresh(l.o.FS, temp)
	if err != nil {
		return "", err
	}
	err = errors.Join(l.copyRecords(f, r, first), f.Close())
	if err == nil {
		err = l.o.FS.Rename(temp, name)
	}
	if err != nil {
		disk.Discard(l.o.FS, nil, temp)
		return "", fmt.Errorf("write %s: %w", name, err)
	}
	return name, nil
}

// copyRecords writes a segment that starts with rec and continues with the rest of the log.
func (l *Log) copyRecords(f disk.File, r *Reader, rec Record) error {
	free, err := l.o.FS.Free(l.o.Dir)
	if err != nil {
		return err
	}
	limit := min(free-rec.Offset-scanBuffer, MaxSegmentBytes) // the truncation copies the segment up to rec.Offset
	buf := encodeSegmentHeader(l.o.DatabaseID, rec.Zxid, rec.Zxid-1, 0)
	seed, off, w := segmentSeed(buf), int64(headerSize), bufio.NewWriterSize(f, 64<<10)
	for {
		buf = appendRecord(buf, seed, off, recordTxn, rec.Zxid, off, rec.Body)
		off += recordSize(len(rec.Body))
		if off > limit {
			return disk.ErrFull
		}
		if _, err := w.Write(buf); err != nil {
			return err
		}
		if rec.Zxid >= l.chain { // reading on would scan all of the reserved space
			return errors.Join(w.Flush(), f.Sync())
		}
		if rec, err = r.Next(); err != nil {
			return err
		}
		buf = buf[:0]
	}
}
