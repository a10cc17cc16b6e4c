package zookeeper

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// source reads from a stream without reading ahead.
type source struct {
	r   io.Reader
	buf []byte
	at  int64       // bytes read so far
	sum hash.Hash32 // checksum of those bytes; nil if it is not needed
}

// initialRead is the initial buffer size for a large value, in bytes. The buffer grows only after it has been filled, so a damaged
// length cannot cause an allocation much larger than the stream.
const initialRead = 64 << 10

// take reads n bytes. The result is valid until the next call.
func (s *source) take(n int) ([]byte, error) {
	if n <= cap(s.buf) {
		s.buf = s.buf[:n]
		return s.buf, s.read(s.buf)
	}
	s.buf = s.buf[:0]
	for step := max(initialRead, cap(s.buf)); len(s.buf) < n; step *= 2 {
		have := len(s.buf)
		step = min(step, n-have)
		if cap(s.buf)-have < step {
			s.buf = append(make([]byte, 0, have+step), s.buf...)
		}
		s.buf = s.buf[:have+step]
		if err := s.read(s.buf[have:]); err != nil {
			return nil, err
		}
	}
	return s.buf, nil
}

func (s *source) read(b []byte) error {
	n, err := io.ReadFull(s.r, b)
	s.at += int64(n)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return fmt.Errorf("after %d bytes: %w", s.at, err)
	}
	if s.sum != nil {
		s.sum.Write(b)
	}
	return nil
}

func (s *source) int32() (int32, error) {
	b, err := s.take(4)
	if err != nil {
		return 0, err
	}
	return int32(binary.BigEndian.Uint32(b)), nil
}

// invalid returns a format error for the value that was just read.
func (s *source) invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s, before byte %d", txn.ErrFormat, fmt.Sprintf(format, args...), s.at)
}

// text reads a string. A null string, which ZooKeeper never writes in a snapshot, is read as "".
func (s *source) text() (string, error) {
	n, err := s.int32()
	if err != nil || n < -1 {
		return "", orInvalid(err, s, "invalid string length %d", n)
	}
	b, err := s.take(int(max(n, 0)))
	return string(b), err
}

// orInvalid returns err if it is not nil, and a format error otherwise.
func orInvalid(err error, s *source, format string, args ...any) error {
	if err != nil {
		return err
	}
	return s.invalid(format, args...)
}
