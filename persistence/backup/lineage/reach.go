package lineage

import (
	"errors"
	"io"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// Reach returns the newest state that the backup directory alone provides: the newest backup, followed by the archived segments up to the
// first gap. It may stop once it has reached the zxid enough, and does not verify every record. The result is 0 if there is no backup.
func (h *History) Reach(enough messages.Zxid) (at messages.Zxid) {
	if len(h.Backups) == 0 {
		return 0
	}
	at = h.Backups[len(h.Backups)-1].Info.Zxid
	for at < enough {
		next := h.archivedAfter(at, false)
		if next == 0 { // the server's own copies come last, because the newest one grows, and would be read again at every call
			next = h.archivedAfter(at, true)
		}
		if next == 0 {
			break
		}
		at = next
	}
	return at
}

// archivedAfter returns the end of a segment that continues after a zxid, among the copies of the server's own log or the others, or 0.
func (h *History) archivedAfter(at messages.Zxid, own bool) messages.Zxid {
	for _, l := range h.Archived {
		s := l.segmentAt(at)
		if s == nil || own != (h.Own != nil && l.Directory == h.Own.Directory) {
			continue
		}
		if end := l.end(s); end > at && h.Usable(l, end) {
			return end
		}
	}
	return 0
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
	var last messages.Zxid
	rec, err := r.Next()
	for ; err == nil && rec.File == s.Path; rec, err = r.Next() {
		last = messages.Zxid(rec.Zxid)
	}
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, disk.ErrDamaged) { // another error may be temporary
		s.last = last
	}
	return last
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
	return h.Reach(start) < start
}

// LostHistory reports whether the transactions that make the server Detached should have been in this backup directory. If a member has a
// directory of its own, the terms of other leaders are in their directories instead. The files do not show who led a term, so a share
// counts as such a directory until another member has archived its log there.
func (h *History) LostHistory() bool {
	for _, member := range h.o.Store.Identity().Roster.Entries { // a former member may have been this server with an earlier disk
		archived := slices.ContainsFunc(h.Archived, func(l *Log) bool { return l.Directory == member.Directory })
		if archived && member.Directory != h.Own.Directory {
			return true
		}
	}
	start := h.ownStart()
	return start.Epoch() <= h.Reach(start).Epoch()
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
	unarchived := !newest.Backup && newest.Zxid >= first && newest.Zxid.Counter() != 0 && h.Reach(newest.Zxid) < newest.Zxid
	if unarchived && (first == 0 || h.Own.Last(len(h.Own.Segments)-1) < newest.Zxid) {
		return newest.Zxid
	}
	return start
}
