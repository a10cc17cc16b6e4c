package zookeeper

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

const (
	logMagic   = 0x5a4b4c47 // ZKLG
	logHeader  = 16
	recordHead = 12  // checksum and length of the body
	recordEnd  = 'B' // terminator after the body
	minBody    = 32  // size of a transaction header

	cutRemedy = otherMemberRemedy + "; or, if you know that the server lost power during this write, " +
		"make a copy and truncate the log: "
	missingFileRemedy = "restore the missing file, or " + otherMemberRemedy
)

// logFile reads the records of one ZooKeeper log. The preallocated space after the last record contains zeros.
type logFile struct {
	file
	in   disk.File
	size int64
	s    source
	last bool // this is the newest log
	// notice describes a torn tail, which was never acknowledged to a client.
	notice string
	unread bool // there are bytes after the zeros that end the log
}

func openLog(fsys disk.FS, f file, last bool) (*logFile, error) {
	in, err := fsys.Open(f.path)
	if err != nil {
		return nil, err
	}
	l := &logFile{file: f, in: in, last: last}
	if l.size, err = in.Size(); err == nil {
		l.s.r = buffered(in, l.size)
		err = l.header()
	}
	if err != nil {
		_ = in.Close()
		return nil, err
	}
	return l, nil
}

func (l *logFile) header() error {
	if l.size < logHeader {
		l.notice = fmt.Sprintf("%s has only %d bytes: the server stopped while it was creating this log", l.path, l.size)
		l.size = 0
		return nil
	}
	b, err := l.s.take(logHeader)
	if err != nil {
		return fmt.Errorf("read %s: %w", l.path, err)
	}
	if binary.BigEndian.Uint32(b) != logMagic {
		return &disk.DamageError{File: l.path, What: fmt.Sprintf("a ZooKeeper log starts with %x, but this file starts with %x", logMagic, b[:4]),
			Lost: "the transactions in this file", Remedy: missingFileRemedy}
	}
	return nil
}

// next returns the body and the offset of the next record. The body is valid until the next call, and is nil at the end of the log.
func (l *logFile) next() (body []byte, at int64, err error) {
	at = l.s.at
	left := l.size - at - recordHead
	if left < 0 {
		return nil, at, l.end(at, nil, 0)
	}
	head, err := l.s.take(recordHead)
	if err != nil {
		return nil, at, fmt.Errorf("read %s: %w", l.path, err)
	}
	sum, n := binary.BigEndian.Uint64(head), int32(binary.BigEndian.Uint32(head[8:]))
	if n <= 0 || int64(n) >= left {
		return nil, at, l.end(at, &sum, n)
	}
	b, err := l.s.take(int(n) + 1)
	if err != nil {
		return nil, at, fmt.Errorf("read %s: %w", l.path, err)
	}
	if b[n] != recordEnd {
		return nil, at, l.end(at, &sum, n)
	}
	if body = b[:n]; uint64(adler32.Checksum(body)) != sum {
		return nil, at, l.damage(at, "transaction checksum mismatch")
	}
	return body, at, nil
}

func (l *logFile) damage(at int64, what string) error {
	return &disk.DamageError{File: l.path, Offset: at, What: what, Lost: "this transaction and all later ones",
		Remedy: fmt.Sprintf("%struncate -s %d %s", cutRemedy, at, l.path)}
}

// end classifies an offset that has no intact record. The offset holds either preallocated space, a partially written record, or a
// complete record with a damaged length or terminator. ZooKeeper treats all three as the end of the log, and would silently lose the
// records that follow.
func (l *logFile) end(at int64, sum *uint64, n int32) error {
	if sum == nil || *sum == 0 && n == 0 {
		return l.checkTail(at)
	}
	whole, err := l.search(at+recordHead, uint32(*sum), n)
	if err != nil {
		return err
	}
	if whole {
		return l.damage(at, fmt.Sprintf("the transaction's length (%d) or its end marker is invalid", n))
	}
	l.notice = fmt.Sprintf("%s ends at byte %d in a partially written transaction, which was never acknowledged", l.path, at)
	return nil
}

// search reports whether a record body with the given checksum starts at the given offset, regardless of the declared length.
func (l *logFile) search(from int64, sum uint32, declared int32) (bool, error) {
	const mod = 65521 // Adler-32 has two running sums; the second accumulates the first
	r := buffered(io.NewSectionReader(l.in, from, l.size-from), l.size-from)
	first, second := uint32(1), uint32(0)
	for n := int64(1); ; n++ {
		c, err := r.ReadByte()
		if errors.Is(err, io.EOF) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("read %s: %w", l.path, err)
		}
		if first += uint32(c); first >= mod {
			first -= mod
		}
		if second += first; second >= mod {
			second -= mod
		}
		if n < minBody || second<<16|first != sum {
			continue
		}
		mark, err := r.Peek(1)
		if err == nil && (mark[0] == recordEnd || n == int64(declared) && mark[0] != 0) && l.isTxn(from, n) {
			return true, nil
		}
	}
}

func (l *logFile) isTxn(from, n int64) bool {
	body := make([]byte, n)
	if _, err := l.in.ReadAt(body, from); err != nil && !errors.Is(err, io.EOF) {
		return false
	}
	_, err := txn.Decode(body)
	return err == nil
}

// checkTail inspects the bytes after the end of the newest log. ZooKeeper never writes there, so nonzero bytes are reported.
func (l *logFile) checkTail(at int64) error {
	if !l.last {
		return nil // the next log shows whether transactions are missing
	}
	buf := make([]byte, min(readAhead, l.size-at))
	for from := at; from < l.size; from += int64(len(buf)) {
		n, err := l.in.ReadAt(buf, from)
		if err != nil && !errors.Is(err, io.EOF) {
			return fmt.Errorf("read %s: %w", l.path, err)
		}
		for i, c := range buf[:n] {
			if c != 0 {
				l.unread = true
				l.notice = fmt.Sprintf("%s ends at byte %d, but has more data from byte %d; ignoring that data, as ZooKeeper does",
					l.path, at, from+int64(i))
				return nil
			}
		}
	}
	return nil
}
