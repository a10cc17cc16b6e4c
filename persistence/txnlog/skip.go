package txnlog

import "github.com/troupekeeper/troupe/persistence/disk"

// SkipPast moves the reader forward to just after a record that another reader of the same log has returned, without reading the records
// in between. It does nothing unless the record is in the open segment, is ahead of the reader, and is still intact at its offset.
func (r *Reader) SkipPast(rec Record) {
	s := r.scan
	if s == nil || s.path != rec.File || rec.Offset < s.off || rec.Offset >= s.size {
		return
	}
	found, size, problem, err := s.recordAt(rec.Offset)
	if err != nil || problem != "" || found.kind != recordTxn || found.zxid != rec.Zxid {
		return
	}
	s.off, s.last, r.last = rec.Offset+size, rec.Zxid, rec.Zxid
	s.count++ // the next record is not the first of the segment
}

// ClosingZxid returns the last zxid of a finished segment, from the mark at its end. It returns 0 if it cannot read such a mark.
func ClosingZxid(fsys disk.FS, seg Segment, databaseID uint64) uint64 {
	s, err := openSegment(fsys, seg, databaseID)
	if err != nil {
		return 0
	}
	defer s.close()
	mark, _, _, _ := s.recordAt(s.size - recordSize(0)) // zero unless it is intact
	return mark.zxid
}
