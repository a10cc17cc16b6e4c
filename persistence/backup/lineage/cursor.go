package lineage

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Cursor reads the records of a History in order, from whichever log has the next one.
type Cursor struct {
	h      *History
	at     messages.Zxid
	log    *Log
	reader *txnlog.Reader
	damage error
}

// Cursor returns a cursor at zxid 0. The caller must close it.
func (h *History) Cursor() *Cursor { return &Cursor{h: h} }

// At returns the position: the zxid of the last record read, or the zxid last passed to MoveTo.
func (c *Cursor) At() messages.Zxid { return c.at }

// MoveTo positions the cursor after a zxid.
func (c *Cursor) MoveTo(zxid messages.Zxid) {
	c.Close()
	c.at, c.damage = zxid, nil
}

// Damage returns the read error that stopped the cursor at its position, or nil.
func (c *Cursor) Damage() error { return c.damage }

// Next returns the record that directly follows the position, valid until the next call. It returns false at the end, at a restore
// and at a gap.
func (c *Cursor) Next() (txnlog.Record, bool) {
	if c.at >= c.h.o.Upto { // finding the end of the log would read all of its preallocated space
		return txnlog.Record{}, false
	}
	if c.reader != nil {
		rec, err := c.reader.Next()
		if err == nil && c.h.Usable(c.log, messages.Zxid(rec.Zxid)) {
			c.at = messages.Zxid(rec.Zxid)
			return rec, true
		}
		c.Close()
	}
	return c.enterAny(c.h.logsAt(c.at)...)
}

// logsAt returns the logs that may continue after a zxid: first the server's own, then those with the closest start of a segment.
func (h *History) logsAt(at messages.Zxid) []*Log {
	logs := slices.DeleteFunc(slices.Clone(h.logs()), func(l *Log) bool { return l.segmentAt(at) == nil })
	archived := logs[slices.Index(logs, h.Own)+1:]
	slices.SortStableFunc(archived, func(a, b *Log) int { return cmp.Compare(b.segmentAt(at).prev, a.segmentAt(at).prev) })
	return logs
}

// SkipSegments moves to the last of the finished segments that follow the position without a gap. It does not read their records.
func (c *Cursor) SkipSegments() {
	for at := c.h.segmentEnd(c.at); at != 0; {
		next := c.h.segmentEnd(at)
		if next != 0 {
			c.MoveTo(at)
		}
		at = next
	}
}

// segmentEnd returns the last zxid of a finished segment that continues after a zxid, or 0.
func (h *History) segmentEnd(at messages.Zxid) messages.Zxid {
	for _, l := range h.logsAt(at) {
		s := l.segmentAt(at)
		end := messages.Zxid(txnlog.ClosingZxid(l.fs, txnlog.Segment{Path: s.Path, First: uint64(s.First)}, uint64(l.Directory)))
		if end > at && h.Usable(l, s.First) && h.Usable(l, end) && (l != h.Own || len(l.skipped) == 0) { // see hideSkipped
			return end
		}
	}
	return 0
}

// LogTimeout is how long an operation waits for transactions that it needs and that the server has not logged yet.
const LogTimeout = 10 * time.Second

// ErrLogBehind reports that the logs end before the last transaction in the server's tree.
var ErrLogBehind = errors.New("the log ends before the last applied transaction; the server's disk is slow or full, or it keeps no log")

// The interval at which Await reads the log doubles between these limits, because each attempt reads a whole segment.
const (
	minAwaitInterval = 10 * time.Millisecond
	maxAwaitInterval = time.Second
)

// Await is like Next, but waits for a record that the server has applied and not logged yet. That is normal for as long as an fsync
// takes, because a quorum of other members can commit a transaction. It returns false after the timeout, and when ctx is done.
func (c *Cursor) Await(ctx context.Context, timeout time.Duration) (txnlog.Record, bool) {
	rec, ok := c.Next()
	if ok || timeout == 0 || !c.behind() {
		return rec, ok
	}
	deadline := time.Now().Add(timeout)
	var previous error
	for interval := minAwaitInterval; time.Now().Before(deadline); interval = min(2*interval, maxAwaitInterval) {
		select {
		case <-time.After(min(interval, time.Until(deadline))):
		case <-ctx.Done():
			return rec, false
		}
		// Records that are appended during a read look like damage, but only to that read.
		if rec, ok = c.enterAny(c.h.Own); ok || c.damage != nil && previous != nil {
			break
		}
		previous = c.damage
	}
	return rec, ok
}

// behind reports whether the server has applied transactions after the position, and nothing but its log can provide them.
func (c *Cursor) behind() bool {
	_, restored := c.h.RestoreAfter(c.at)
	_, more := c.Resume()
	return !restored && !more && c.h.o.Upto != Unlimited && c.at < c.h.o.Upto
}

// enterAny continues with the first of the logs that has the next record.
func (c *Cursor) enterAny(logs ...*Log) (txnlog.Record, bool) {
	c.damage = nil
	for _, l := range logs {
		rec, err := c.enter(l)
		if err == nil {
			c.at = messages.Zxid(rec.Zxid)
			return rec, true
		}
		c.Close()
		if c.damage == nil && !errors.Is(err, io.EOF) {
			c.damage = err
		}
	}
	return txnlog.Record{}, false
}

// enter opens a log and returns the record that follows the position, or io.EOF if the log has none.
func (c *Cursor) enter(l *Log) (rec txnlog.Record, err error) {
	c.log = l
	if c.reader, err = l.open(c.at); err != nil {
		return rec, err
	}
	atSegmentStart := messages.Zxid(c.reader.LastZxid()) == c.at
	if rec, err = c.reader.Next(); err != nil {
		return rec, err
	}
	zxid := messages.Zxid(rec.Zxid)
	if !c.h.Usable(l, zxid) || !zxid.Follows(c.at) {
		return rec, io.EOF
	}
	if zxid == c.at+1 || atSegmentStart {
		return rec, nil
	}
	// Judging by its zxid alone, the first record of an epoch could follow any record. It follows the position only if this log also
	// contains the record at the position.
	_, found, err := txnlog.Find(l.fs, l.Dir, uint64(l.Directory), uint64(c.at))
	if err == nil && !found {
		err = io.EOF
	}
	return rec, err
}

// Resume returns the first zxid after the cursor's position from which reading can continue, because a snapshot or backup exists at
// that zxid or a log continues after it. It returns false if nothing later is known.
func (c *Cursor) Resume() (messages.Zxid, bool) {
	next, points := Unlimited, c.h.Starts()
	for _, b := range c.h.Bases {
		points = append(points, b.Zxid)
	}
	for _, zxid := range points {
		if zxid > c.at {
			next = min(next, zxid)
		}
	}
	return next, next != Unlimited
}

// Close releases the open file. The cursor can still be used.
func (c *Cursor) Close() {
	if c.reader != nil {
		_ = c.reader.Close()
		c.reader = nil
	}
}
