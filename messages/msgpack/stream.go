package msgpack

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// maxItems limits the length of each list and map in a Stream, and maxDepth their nesting.
const maxItems, maxDepth = 1 << 16, 32

// Stream decodes consecutive values by the library's rules, under which a struct may be a map with unknown or missing keys. The library
// allocates whatever length a list claims, so it receives a value only after all its parts have arrived.
type Stream struct {
	Tag string // the struct tag with the keys of the fields, such as "json"; without one, the keys are their names

	limit   int64
	offset  int64
	limited io.LimitedReader
	read    bytes.Buffer  // the bytes from offset on that have passed limited
	in      *bufio.Reader // holds the end of those bytes, which belongs to later values
}

// NewStream returns a Stream that reads values of up to limit bytes each from r.
func NewStream(r io.Reader, limit int64) *Stream {
	s := &Stream{limit: limit, limited: io.LimitedReader{R: r}}
	s.in = bufio.NewReader(io.TeeReader(&s.limited, &s.read))
	return s
}

// Offset returns the position of the next value, in bytes.
func (s *Stream) Offset() int64 { return s.offset }

// Decode decodes the next value into v. It returns io.EOF only between values. The Stream is unusable after any error.
func (s *Stream) Decode(v any) error {
	s.limited.N = s.limit - int64(s.read.Len())
	d := msgpack.NewDecoder(s.in)
	switch err := skip(d, 0); {
	case err != nil && s.limited.N <= 0:
		return fmt.Errorf("the value at byte %d is damaged, or larger than the maximum of %d bytes", s.offset, s.limit)
	case err == io.EOF && s.read.Len() > 0:
		return io.ErrUnexpectedEOF
	case err != nil:
		return err
	}
	value := s.read.Next(s.read.Len() - s.in.Buffered())
	s.offset += int64(len(value))
	d.Reset(bytes.NewReader(value))
	d.SetCustomStructTag(s.Tag)
	return d.Decode(v)
}

// skip reads one value. The library's Skip grows its buffer only as the bytes of a string arrive, but does not limit its recursion.
func skip(d *msgpack.Decoder, depth int) error {
	c, err := d.PeekCode()
	var items int
	valuesPerItem := 1
	switch {
	case err != nil:
	case msgpcode.IsExt(c): // the library would look for a map inside it
		return fmt.Errorf("unexpected extension type %#x", c)
	case msgpcode.IsFixedArray(c) || c == msgpcode.Array16 || c == msgpcode.Array32:
		items, err = d.DecodeArrayLen()
	case msgpcode.IsFixedMap(c) || c == msgpcode.Map16 || c == msgpcode.Map32:
		items, err = d.DecodeMapLen()
		valuesPerItem = 2
	default:
		return d.Skip()
	}
	if uint(items) > maxItems || depth >= maxDepth {
		return fmt.Errorf("a list or map of %d items at depth %d exceeds the maximum of %d items or %d levels", items, depth, maxItems, maxDepth)
	}
	for i := 0; i < items*valuesPerItem && err == nil; i++ {
		err = skip(d, depth+1)
	}
	return err
}
