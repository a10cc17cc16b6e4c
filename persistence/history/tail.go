package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

const (
	markSpacing    = 256 << 10 // bytes of log between two marks
	maxMarks       = 4096
	maxCachedBytes = 8 << 20
	changeOverhead = 256 // approximate size of a Change without its path and text, in bytes
)

// Tail looks up recent transactions in one server's log, for any number of concurrent callers. It caches their changes and remembers
// positions in the log, so the cost of a lookup depends on the amount written since the previous lookup, and not on the size of the log
// or the number of callers.
type Tail struct {
	turn   chan struct{}   // held during a lookup; it guards the other fields
	marks  []txnlog.Record // positions without bodies, sorted by zxid
	cached map[messages.Zxid][]Change
	bytes  int // size of cached
}

// NewTail returns a Tail that has not read the log yet.
func NewTail() *Tail {
	return &Tail{turn: make(chan struct{}, 1), cached: map[messages.Zxid][]Change{}}
}

// Lookup calls emit with the changes of each of the given transactions, which must be applied and in ascending order. It skips
// transactions that are not in the log. The function emit must not block or modify the slice.
func (t *Tail) Lookup(ctx context.Context, s Source, zxids []messages.Zxid, emit func([]Change)) error {
	select {
	case t.turn <- struct{}{}:
		defer func() { <-t.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	defer s.Store.Hold()()
	log := tailReader{Source: s}
	defer log.close()
	for _, zxid := range zxids {
		changes, ok := t.cached[zxid]
		if !ok {
			var err error
			if changes, err = t.read(ctx, &log, zxid); errors.Is(err, io.EOF) {
				return nil // the log may briefly lag behind the tree
			} else if err != nil {
				return fmt.Errorf("read transaction %v from the log: %w", zxid, err)
			}
			t.cache(zxid, changes)
		}
		emit(changes)
	}
	return nil
}

// read returns the changes of one transaction, starting at the nearest mark before it.
func (t *Tail) read(ctx context.Context, log *tailReader, zxid messages.Zxid) ([]Change, error) {
	if ok, err := log.openSegmentOf(zxid); !ok {
		return nil, err
	}
	if i := t.markIndex(uint64(zxid)); i > 0 {
		log.reader.SkipPast(t.marks[i-1])
	}
	for unmarked := 0; ctx.Err() == nil; {
		rec, err := log.reader.Next()
		if err != nil {
			return nil, err
		}
		if rec.Zxid > uint64(zxid) {
			log.close() // a later lookup may need this record
			return nil, nil
		}
		if rec.Zxid == uint64(zxid) {
			t.mark(rec)
			return changesOf(rec.Body)
		}
		if unmarked += len(rec.Body); unmarked >= markSpacing {
			t.mark(rec)
			unmarked = 0
		}
	}
	return nil, ctx.Err()
}

// changesOf decodes a log record. The result shares no memory with the record.
func changesOf(record []byte) (changes []Change, err error) {
	t := txn{}
	if t.TxnHeader, t.Body, err = messages.ViewTxn(record); err != nil {
		return nil, err
	}
	t.Seen = t.Made()
	eachChange(&t, func(c Change, data []byte) {
		c.Path = strings.Clone(c.Path)
		c.complete(data)
		changes = append(changes, c)
	})
	return changes, nil
}

// markIndex returns the number of marks before a zxid.
func (t *Tail) markIndex(zxid uint64) int {
	i, _ := slices.BinarySearchFunc(t.marks, zxid, func(m txnlog.Record, zxid uint64) int { return cmp.Compare(m.Zxid, zxid) })
	return i
}

func (t *Tail) mark(rec txnlog.Record) {
	rec.Body = nil
	i := t.markIndex(rec.Zxid)
	if i < len(t.marks) && t.marks[i].Zxid == rec.Zxid {
		t.marks[i] = rec
		return
	}
	if t.marks = slices.Insert(t.marks, i, rec); len(t.marks) > maxMarks {
		t.marks = slices.Delete(t.marks, 0, maxMarks/4)
	}
}

// cache keeps a transaction's changes. A full cache is emptied, because callers need each entry within moments of each other.
func (t *Tail) cache(zxid messages.Zxid, changes []Change) {
	size := changeOverhead
	for i := range changes {
		size += changeOverhead + len(changes[i].Path) + len(changes[i].Text)
	}
	if t.bytes += size; t.bytes > maxCachedBytes {
		clear(t.cached)
		t.bytes = size
	}
	t.cached[zxid] = changes
}

// tailReader holds the open segment during one lookup.
type tailReader struct {
	Source
	segments []txnlog.Segment
	reader   *txnlog.Reader
	first    uint64 // first zxid of the open segment
}

// openSegmentOf opens the segment that would contain a zxid, unless it is already open. It reports whether there is such a segment.
func (r *tailReader) openSegmentOf(zxid messages.Zxid) (ok bool, err error) {
	dir := r.Store.Dir()
	if r.segments == nil {
		if r.segments, err = txnlog.ListSegments(r.FS, dir.LogDir); err != nil {
			return false, err
		}
	}
	for _, segment := range slices.Backward(r.segments) {
		if segment.First > uint64(zxid) {
			continue
		}
		if r.reader == nil || r.first != segment.First {
			r.close()
			r.first = segment.First
			r.reader, err = txnlog.OpenReader(txnlog.ReaderOptions{
				FS: r.FS, Dir: dir.LogDir, DatabaseID: dir.DatabaseID, After: segment.First - 1, AnyStart: true,
			})
		}
		return err == nil, err
	}
	return false, nil
}

func (r *tailReader) close() {
	if r.reader != nil {
		_ = r.reader.Close() // the file was only read
		r.reader = nil
	}
}
