package history

import (
	"iter"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// windows yields adjacent ranges (after, upto] of whole segments, from the present back to the start of the logs. Older ranges are
// longer, because opening a log reads the headers of all later segments.
func (r *reader) windows() iter.Seq2[messages.Zxid, messages.Zxid] {
	return func(yield func(after, upto messages.Zxid) bool) {
		for i, upto := len(r.starts)-1, r.Upto; yield(r.starts[i], upto) && i > 0; {
			upto = r.starts[i]
			i = max(i-1-(len(r.starts)-i)/8, 0)
		}
	}
}

// startsBefore returns the positions from which a visit reaches a zxid. There is always at least one.
func (r *reader) startsBefore(zxid messages.Zxid) []messages.Zxid {
	n, _ := slices.BinarySearch(r.starts, zxid)
	return r.starts[:max(n, 1)]
}

// startAt returns a position that precedes a zxid and the transactions since a time in Unix milliseconds. Clocks can go back, so it
// requires two consecutive segments that start before that time, and no earlier snapshot or backup that is dated after it.
func (r *reader) startAt(ms int64, zxid messages.Zxid) messages.Zxid {
	if i := slices.IndexFunc(r.line.Bases, func(b lineage.Base) bool { return b.Time.UnixMilli() >= ms }); i >= 0 {
		zxid = min(zxid, r.line.Bases[i].Zxid+1)
	}
	var next int64 // the time at which the following segment starts
	for _, start := range slices.Backward(r.startsBefore(zxid)) {
		_, made := r.firstAfter(start)
		if 0 < made && made <= next && next < ms {
			return start
		}
		next = made
	}
	return 0
}

// firstAfter returns the zxid and the time of the first transaction after a position. Both are 0 if it cannot be read.
func (r *reader) firstAfter(start messages.Zxid) (zxid messages.Zxid, ms int64) {
	zxid, _ = r.visit(visitor{after: start, upto: r.Upto, gap: func(gap) {}, txn: func(t *txn) error { ms = t.Seen; return errDone }})
	return zxid, ms
}
