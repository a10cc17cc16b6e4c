package history

import (
	"cmp"
	"iter"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// windows yields adjacent ranges (after, upto] of whole segments, from end back to the start of the logs. Older ranges are
// longer, because opening a log reads the headers of all later segments.
func windows(starts []messages.Zxid, end messages.Zxid) iter.Seq2[messages.Zxid, messages.Zxid] {
	return func(yield func(after, upto messages.Zxid) bool) {
		for i, upto := len(starts)-1, end; yield(starts[i], upto) && i > 0; {
			upto = starts[i]
			i = max(i-1-(len(starts)-i)/8, 0)
		}
	}
}

// startsBefore returns the positions from which a visit reaches a zxid. There is always at least one.
func (r *reader) startsBefore(zxid messages.Zxid) []messages.Zxid {
	n, _ := slices.BinarySearch(r.starts, zxid)
	return r.starts[:max(n, 1)]
}

// startAt returns a position that precedes a zxid and the transactions since a time in Unix milliseconds. Clocks can go back, so it
// precedes by a whole segment the first segment that starts after that time, or in which the clock went back from a later time.
func (r *reader) startAt(ms int64, zxid messages.Zxid) messages.Zxid {
	var before, previous messages.Zxid
	_, previousMs := r.firstAfter(0)
	for _, start := range r.startsBefore(zxid)[1:] {
		made := r.line.TimeAfter(start)
		latest := made
		if made < previousMs { // errors recur in the caller's visit, if they matter
			_, _ = r.visit(visitor{after: previous, upto: start, gap: func(gap) {}, txn: func(t *txn) error { latest = t.Seen; return nil }})
		}
		if latest >= ms {
			break
		}
		before, previous, previousMs = previous, start, cmp.Or(made, latest)
	}
	return before
}

// present returns the Stat of a user's node in the live tree, or zero. original reports that no earlier node had its path, because no
// ancestor has ever lost a child.
func (r *reader) present(path string) (stat messages.Stat, original bool) {
	if r.Tree == nil || messages.HasPathPrefix(path, messages.SystemPath) {
		return stat, false
	}
	r.Tree.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(path); ok {
			stat, original = n.Stat(), len(r.line.Timelines) == 0
		}
		for original && path != messages.RootPath {
			path = messages.ParentPath(path)
			n, _ := t.LookupString(path)
			lost := n.Creates() - int64(n.NumChildren())
			original = lost < 0 || (lost == 0 && path != messages.RootPath) // no transaction creates /zookeeper
		}
	})
	return stat, original
}

// firstAfter returns the zxid and the time of the first transaction after a position. Both are 0 if it cannot be read.
func (r *reader) firstAfter(start messages.Zxid) (zxid messages.Zxid, ms int64) {
	zxid, _ = r.visit(visitor{after: start, upto: r.Upto, gap: func(gap) {}, txn: func(t *txn) error { ms = t.Seen; return errDone }})
	return zxid, ms
}
