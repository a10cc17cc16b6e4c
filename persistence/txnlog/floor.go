package txnlog

import (
	"errors"
	"io/fs"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// Floor finds the last place in a log at or before a zxid from which the log can be read on to its end: the zxid of a
// record, or the one after which a segment begins. ok is false when the log begins later, or jumps later to where a snapshot
// had brought the tree (see StartAfter). The log may be written meanwhile; what was durable before the call is seen.
func Floor(fsys disk.FS, dir string, databaseID, zxid uint64) (floor uint64, ok bool, err error) {
	segments, err := ListSegments(fsys, dir)
	if err != nil {
		return 0, false, err
	}
	chain := uint64(0) // the last zxid of segment i according to the next segment
	for i := len(segments) - 1; i >= 0; i-- {
		s, err := openSegment(fsys, segments[i], databaseID)
		if err != nil {
			return 0, false, err
		}
		if s.head.first <= zxid {
			floor, err = s.floor(zxid, i == len(segments)-1)
			if err == nil && s.last < zxid { // missing records must not look like records that the leader never had
				err = s.endsAt(chain)
			}
			s.close()
			return floor, err == nil, err
		}
		prev, jump := s.head.prev, s.head.prev != s.head.chain
		chain = s.head.chain
		s.close()
		if prev <= zxid {
			return prev, true, nil
		}
		if jump {
			return 0, false, nil
		}
	}
	return 0, false, nil
}

// floor reads the segment up to the last record that is not beyond zxid.
func (s *segmentScanner) floor(zxid uint64, isLast bool) (uint64, error) {
	last := s.head.prev
	for {
		r, ok, what, err := s.next()
		if err != nil {
			return 0, err
		}
		if !ok {
			v, err := s.classifyCovered(what, isLast, 0)
			if err == nil && v.again {
				continue
			}
			if err == nil && v.damage != nil {
				err = v.damage
			}
			return last, err
		}
		if r.zxid > zxid {
			return last, nil
		}
		if r.zxid == zxid {
			return zxid, nil // if this is the last record, reading on would scan all of the preallocated space after it
		}
		last = r.zxid
	}
}

// LastZxid finds the last transaction of a log that nobody writes; 0 if it has none or doesn't exist. Where the log is damaged it ends.
func LastZxid(fsys disk.FS, dir string, databaseID uint64) (uint64, error) {
	segments, err := ListSegments(fsys, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil || len(segments) == 0 {
		return 0, err
	}
	s, err := openSegment(fsys, segments[len(segments)-1], databaseID)
	if errors.Is(err, disk.ErrDamaged) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer s.close()
	last := s.head.chain
	for {
		r, ok, _, err := s.next()
		if !ok {
			return last, err
		}
		last = r.zxid
	}
}

// Find reads the transaction of a zxid. ok is false when the log doesn't have it, or can't be read up to it. The log may be written
// meanwhile; what was durable before the call is seen.
func Find(fsys disk.FS, dir string, databaseID, zxid uint64) (body []byte, ok bool, err error) {
	segments, err := ListSegments(fsys, dir)
	if err != nil {
		return nil, false, err
	}
	i := len(segments) - 1
	for i >= 0 && segments[i].First > zxid {
		i--
	}
	if i < 0 {
		return nil, false, nil
	}
	s, err := openSegment(fsys, segments[i], databaseID)
	if errors.Is(err, disk.ErrDamaged) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	defer s.close()
	for {
		r, ok, _, err := s.next()
		if !ok || r.zxid > zxid {
			return nil, false, err
		}
		if r.zxid == zxid && r.kind == recordTxn {
			return r.body, true, nil
		}
	}
}
