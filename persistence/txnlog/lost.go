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

// Restart abandons a log that has lost files, removes the remaining segments, and begins an empty log after a zxid, whose snapshot must be
// durable. It also revives a log that has failed, because no earlier write is relied on. Unlike Reset it does not call Options.Ends: until
// the caller has appended the later records again, the recorded end shows that they are missing.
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
