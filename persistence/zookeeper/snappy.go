package zookeeper

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/snappy"

	"github.com/troupekeeper/troupe/persistence/zookeeper/txn"
)

// snappyReader reads the stream format of snappy-java: a header followed by length-prefixed blocks.
type snappyReader struct {
	s     source
	plain []byte
	buf   []byte // the unread part of the block
}

const (
	snappyMagic  = "\x82SNAPPY\x00"
	snappyHeader = len(snappyMagic) + 8 // magic and two version numbers
	// maxSnappyRatio is the maximum expansion in the format: a copy of 64 bytes is encoded in 3.
	maxSnappyRatio = 22
)

func newSnappyReader(r io.Reader) (*snappyReader, error) {
	s := &snappyReader{s: source{r: r}}
	head, err := s.s.take(snappyHeader)
	if err != nil {
		return nil, err
	}
	if string(head[:len(snappyMagic)]) != snappyMagic {
		return nil, fmt.Errorf("%w: invalid snappy stream header %x", txn.ErrFormat, head)
	}
	return s, nil
}

func (s *snappyReader) Read(b []byte) (int, error) {
	for len(s.buf) == 0 {
		if err := s.block(); err != nil {
			return 0, err
		}
	}
	n := copy(b, s.buf)
	s.buf = s.buf[n:]
	return n, nil
}

func (s *snappyReader) block() error {
	var length [lengthSize]byte
	if _, err := io.ReadFull(s.s.r, length[:]); err != nil {
		if errors.Is(err, io.EOF) {
			return io.EOF // normal end of the stream
		}
		return err
	}
	n := int32(binary.BigEndian.Uint32(length[:]))
	if n < 0 {
		return s.s.invalid("invalid snappy block length %d", n)
	}
	block, err := s.s.take(int(n))
	if err != nil {
		return err
	}
	if size, err := snappy.DecodedLen(block); err != nil || size > maxSnappyRatio*len(block) {
		return orInvalid(err, &s.s, "snappy block of %d bytes has an invalid decoded length of %d", n, size)
	}
	s.plain, err = snappy.Decode(s.plain[:cap(s.plain)], block)
	s.buf = s.plain
	return err
}
