package lineage

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Reach returns the newest state that the backup directory alone provides: the newest backup, followed by the archived segments up to the
// first gap. It does not verify every record. The result is 0 if there is no backup.
func (h *History) Reach() messages.Zxid { return h.reach(h.o.Upto) }

// reach is like Reach, but may stop once it has reached a zxid.
func (h *History) reach(enough messages.Zxid) (at messages.Zxid) {
	if len(h.Backups) == 0 {
		return 0
	}
	at = h.Backups[len(h.Backups)-1].Info.Zxid
	for before := Unlimited; at != before && at < enough; {
		before = at
		for _, l := range h.Archived {
			if s := l.segmentAt(at); s != nil && (s != l.Segments[len(l.Segments)-1] || l.Last(len(l.Segments)-1) > at) {
				if end := l.end(s); h.Usable(l, end) {
					at = max(at, end)
				}
			}
		}
	}
	return at
}

// end returns the last zxid that a segment has, whether or not it is finished and the next one exists.
func (l *Log) end(s *Segment) messages.Zxid {
	if s.last != 0 {
		return s.last
	}
	stat, err := l.fs.Stat(s.Path)
	if err != nil {
		return 0
	}
	s.size = stat.Size
	s.last = messages.Zxid(txnlog.ClosingZxid(l.fs, txnlog.Segment{Path: s.Path, First: uint64(s.First)}, uint64(l.Directory)))
	if s.last != 0 {
		return s.last
	}
	r, err := l.open(s.prev)
	if err != nil {
		return 0
	}
	defer r.Close()
	for {
		rec, err := r.Next()
		if err != nil || rec.File != s.Path {
			return s.last
		}
		s.last = messages.Zxid(rec.Zxid)
	}
}

// Detached reports whether only a new backup can make the present state restorable from the backup directory. The server's log then lacks
// transactions after Reach, because it has purged them or has caught up from a snapshot, or a segment after the newest backup is
// unreadable.
func (h *History) Detached() bool {
	if h.Own == nil || len(h.Backups) == 0 {
		return false
	}
	if len(h.UnreadableSegments(h.Backups[len(h.Backups)-1].Info.Zxid)) > 0 {
		return true
	}
	start := h.ownStart()
	return h.reach(start) < start
}

// LostHistory reports whether the transactions that make the server Detached should have been in this backup directory. If a member has a
// directory of its own, the terms of other leaders are in their directories instead. The files do not show who led a term, so a share
// counts as such a directory until a second member has archived its log there.
func (h *History) LostHistory() bool {
	shared := slices.ContainsFunc(h.Archived, func(l *Log) bool { return l.Directory != h.Own.Directory })
	return shared || h.ownStart().Epoch() <= h.Reach().Epoch()
}

// ownStart returns the zxid after which the server's log is contiguous up to the present state.
func (h *History) ownStart() (start messages.Zxid) {
	var first messages.Zxid // of the newest segment
	for i, s := range h.Own.Segments {
		afterSkipped := slices.ContainsFunc(h.Own.skipped, func(k skippedSegment) bool { return k.last+1 == s.First })
		if i == 0 || s.prev != s.chain || afterSkipped {
			start = s.prev
		}
		first = s.First
	}
	// Until a record is logged after a snapshot from a leader, no segment header shows that the log lacks its transactions.
	newest := h.Bases[len(h.Bases)-1]
	unarchived := !newest.Backup && newest.Zxid >= first && newest.Zxid.Counter() != 0 && h.reach(newest.Zxid) < newest.Zxid
	if unarchived && (first == 0 || h.Own.Last(len(h.Own.Segments)-1) < newest.Zxid) {
		return newest.Zxid
	}
	return start
}
