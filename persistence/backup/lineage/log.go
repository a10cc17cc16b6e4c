package lineage

import (
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Log is the transaction log of one data directory, or an archived copy of a part of it.
type Log struct {
	Dir       string
	Directory messages.DirectoryID
	Segments  []*Segment // oldest first

	fs          disk.FS
	label       label
	limit       messages.Zxid // later records are on another branch
	unconfirmed []span
	skipped     []skippedSegment
}

// skippedSegment is a segment whose header is unreadable, or that was removed during the scan.
type skippedSegment struct {
	path   string
	first  messages.Zxid
	last   messages.Zxid // the zxid before the next segment or, without one, its own first zxid
	newest bool
	err    error
}

// hideSkipped makes the unreadable segments look missing. A reader opens all segments after its position, so one of them would otherwise
// block the earlier ones too.
func (l *Log) hideSkipped() {
	var names []string
	for _, s := range l.skipped {
		if !errors.Is(s.err, fs.ErrNotExist) {
			names = append(names, path.Base(s.path))
		}
	}
	l.fs = hidingFS{l.fs, names}
}

// hidingFS omits some names from its listings.
type hidingFS struct {
	disk.FS
	hidden []string
}

// ReadDir implements disk.FS.
func (h hidingFS) ReadDir(dir string) ([]string, error) {
	names, err := h.FS.ReadDir(dir)
	return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(h.hidden, name) }), err
}

// Segment is one file of a Log.
type Segment struct {
	Path  string
	First messages.Zxid

	// from the header: the zxid of the state before First, and the zxid of the last record in the preceding file
	prev, chain      messages.Zxid
	last             messages.Zxid // cached for a log's newest file, and by end
	size             int64         // of the file, when last was cached
	compared, shared bool          // the result of endsInOwnLog
}

// span is the range of zxids (after, upto].
type span struct{ after, upto messages.Zxid }

// Last returns the last zxid of segment i. If the next segment is missing, the result may be higher than that. It is 0 if the file
// cannot be read.
func (l *Log) Last(i int) messages.Zxid {
	if i+1 < len(l.Segments) {
		return l.Segments[i+1].chain
	}
	s := l.Segments[i]
	if s.last == 0 {
		if last, err := txnlog.LastZxid(l.fs, l.Dir, uint64(l.Directory)); err == nil {
			s.last = messages.Zxid(last)
		}
	}
	return s.last
}

// segmentAt returns the only segment that can have the record after a zxid, or nil.
func (l *Log) segmentAt(zxid messages.Zxid) *Segment {
	for _, s := range slices.Backward(l.Segments) {
		if s.prev <= zxid {
			return s
		}
	}
	return nil
}

// SegmentsAfter returns the segments of a log that a reader opens in order to continue after a zxid, including those whose header is
// damaged. That always includes the newest one, because only its contents show where the log ends.
func (h *History) SegmentsAfter(l *Log, zxid messages.Zxid) (segments []*Segment) {
	for i, s := range l.Segments {
		if (i+1 == len(l.Segments) || l.Last(i) > zxid) && h.Usable(l, s.First) {
			segments = append(segments, s)
		}
	}
	for _, s := range l.skipped {
		if (s.newest || s.last > zxid) && errors.Is(s.err, disk.ErrDamaged) && h.Usable(l, s.first) {
			segments = append(segments, &Segment{Path: s.path, First: s.first})
		}
	}
	return segments
}

// Starts returns the zxids after which a usable segment starts, in ascending order.
func (h *History) Starts() (starts []messages.Zxid) {
	for _, l := range h.logs() {
		for _, s := range l.Segments {
			if h.Usable(l, s.First) {
				starts = append(starts, s.prev)
			}
		}
	}
	slices.Sort(starts)
	return slices.Compact(starts)
}

// TimeAfter returns the txnlog.OpeningTime of the segment after one of the Starts.
func (h *History) TimeAfter(start messages.Zxid) int64 {
	for _, l := range h.logs() {
		if s := l.segmentAt(start); s != nil && s.prev == start && h.Usable(l, s.First) {
			return txnlog.OpeningTime(l.fs, s.Path)
		}
	}
	return 0
}

func (l *Log) open(after messages.Zxid) (*txnlog.Reader, error) {
	return txnlog.OpenReader(txnlog.ReaderOptions{FS: l.fs, Dir: l.Dir, DatabaseID: uint64(l.Directory), After: uint64(after)})
}

// Usable reports whether the record with a zxid in a log is an ancestor of the present state.
func (h *History) Usable(l *Log, zxid messages.Zxid) bool {
	return zxid <= l.limit && h.Contains(zxid) &&
		!slices.ContainsFunc(l.unconfirmed, func(s span) bool { return s.after < zxid && zxid <= s.upto })
}

// Committed returns the length of the start of a segment of the server's log that has only ancestors of the present state, and the last
// zxid in it. Both are 0 if there is no such record. The server may be appending to the segment.
func (h *History) Committed(s *Segment) (size int64, last messages.Zxid) {
	r, err := h.Own.open(s.prev)
	if err != nil {
		return 0, 0
	}
	defer r.Close()
	for last < h.o.Upto {
		rec, err := r.Next()
		if err != nil || rec.File != s.Path || !h.Usable(h.Own, messages.Zxid(rec.Zxid)) {
			break
		}
		size, _ = r.Progress() // the reader started in this segment
		last = messages.Zxid(rec.Zxid)
	}
	return size, last
}

// UnreadableSegments returns an error for each segment that has an unreadable header and may have ancestors of the present state after a
// zxid.
func (h *History) UnreadableSegments(after messages.Zxid) (problems []error) {
	for _, l := range h.logs() {
		for _, s := range l.skipped {
			if s.last > after && s.last <= h.o.Upto && !errors.Is(s.err, fs.ErrNotExist) {
				problems = append(problems, s.err)
			}
		}
	}
	return problems
}

// findUnconfirmed finds the records that may never have been committed. A member that catches up from a snapshot can keep its old log,
// including the uncommitted proposals at the end. Records in the last epoch of that log count as committed only if a later state of the
// same epoch is known to be committed. Records of earlier epochs were committed before the last epoch started.
func (h *History) findUnconfirmed(l *Log) {
	jump := func(from, to messages.Zxid) {
		confirmed := messages.MakeZxid(from.Epoch(), 0)
		confirm := func(zxid messages.Zxid) {
			if zxid.Epoch() == from.Epoch() && !isRestore(zxid) {
				confirmed = max(confirmed, zxid)
			}
		}
		confirm(to)
		for _, b := range h.Bases {
			confirm(b.Zxid)
		}
		for _, t := range h.Timelines {
			confirm(t.Fork)
		}
		if confirmed < from {
			l.unconfirmed = append(l.unconfirmed, span{confirmed, from})
		}
	}
	for _, s := range l.Segments {
		if s.prev != s.chain {
			jump(s.chain, s.prev)
		}
	}
	// Until a record is logged after the snapshot, no segment header shows that the zxids jumped.
	if n := len(l.Segments); l == h.Own && n > 0 && len(h.Bases) > 0 {
		newest := h.Bases[len(h.Bases)-1].Zxid
		if (isRestore(newest) || newest.Epoch() > l.Segments[n-1].First.Epoch()) && l.Last(n-1) < newest {
			jump(l.Last(n-1), newest)
		}
	}
}
