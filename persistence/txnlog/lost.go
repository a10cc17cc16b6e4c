package txnlog

import "errors"

// Lost returns the path of the current segment if that file has been deleted, moved, replaced or truncated, and "" otherwise. Writes to
// such a file succeed, but no recovery would find them. The check costs one system call and no allocation.
func (l *Log) Lost() string {
	if l.cur == nil {
		return ""
	}
	if size, present := l.probe(); present && size >= l.alloc {
		return ""
	}
	return l.curPath
}

// SegmentStart returns the zxid with which the segment that was written last begins.
func (l *Log) SegmentStart() uint64 { return l.curFirst }

// Restart abandons a log that has lost files, removes the remaining segments, and starts an empty log after the given zxid. The
// snapshot at that zxid must be durable. Restart also resets a failed log, because it does not rely on any earlier write. Unlike Reset,
// it does not call Options.Ends. The recorded end of the log therefore stays at its old zxid, which reveals the missing records until
// the caller has appended them again.
func (l *Log) Restart(zxid uint64) error {
	if errors.Is(l.err, ErrClosed) {
		return l.err
	}
	if l.cur != nil {
		_ = l.cur.Close()
	}
	l.dropNext()
	l.cur, l.buf, l.empty, l.err, l.fullErr, l.told, l.chain = nil, nil, nil, nil, nil, 0, 0
	l.last.Store(zxid)
	l.synced.Store(zxid)
	segments, err := ListSegments(l.o.FS, l.o.Dir)
	if err != nil {
		return l.fail(err)
	}
	for i := len(segments) - 1; i >= 0; i-- {
		if err := RemoveSegment(l.o.FS, segments[i]); err != nil {
			return l.fail(err)
		}
	}
	return nil
}
