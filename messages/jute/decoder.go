package jute

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"
)

// ErrMalformed tells that bytes are not the record that they should be.
var ErrMalformed = errors.New("malformed record")

// Decoder reads the fields of one record. After an error all reads give zero values.
type Decoder struct {
	buf []byte
	pos int
	err error
	// frozen says that nobody writes to buf again.
	frozen  bool
	borrows bool // see NewBorrowingDecoder
}

// NewDecoder reads from buf, which must not change while results that share it (Buffer, View) are in use.
func NewDecoder(buf []byte) Decoder { return Decoder{buf: buf} }

// NewFrozenDecoder reads from buf, which never changes any more. So a large buffer that is most of it isn't copied.
func NewFrozenDecoder(buf []byte) Decoder { return Decoder{buf: buf, frozen: true} }

// NewBorrowingDecoder is like NewFrozenDecoder, but copies no buffer, and returns the same list for every open ACL. The caller must not
// modify the results.
func NewBorrowingDecoder(buf []byte) Decoder { return Decoder{buf: buf, borrows: true} }

// PeekPath is the string at the beginning of a request's record, where operations on a node have their path; "" if there is none. It is
// not validated, and shares the record's memory.
func PeekPath(record []byte) string {
	if len(record) <= 4 {
		return ""
	}
	n := binary.BigEndian.Uint32(record)
	if uint64(n) > uint64(len(record)-4) {
		return ""
	}
	return unsafe.String(&record[4], n)
}

// Err is the first error, which wraps ErrMalformed, or nil.
func (d *Decoder) Err() error { return d.err }

// Rest is what has not been read.
func (d *Decoder) Rest() []byte { return d.buf[d.pos:] }

func (d *Decoder) fail(format string, args ...any) {
	if d.err == nil {
		d.err = fmt.Errorf("%w: %s at byte %d", ErrMalformed, fmt.Sprintf(format, args...), d.pos)
	}
}

// truncatedError reports that a record ends within a field. It is formatted only on demand, so that the compiler can inline take.
type truncatedError struct{ need, have, at int }

func (e truncatedError) Error() string {
	return fmt.Sprintf("%v: need %d bytes, but only %d remain at byte %d", ErrMalformed, e.need, e.have, e.at)
}

func (truncatedError) Unwrap() error { return ErrMalformed }

// take returns the next n bytes, or nil after an error.
func (d *Decoder) take(n int) []byte {
	if d.err != nil {
		return nil
	}
	rest := d.buf[d.pos:]
	if n > len(rest) {
		d.err = truncatedError{n, len(rest), d.pos}
		return nil
	}
	d.pos += n
	return rest[:n:n]
}

// Int reads a 32-bit integer.
func (d *Decoder) Int() int32 {
	if b := d.take(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// Long reads a 64-bit integer.
func (d *Decoder) Long() int64 {
	if b := d.take(8); b != nil {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

// Bool reads one byte; anything but 0 is true.
func (d *Decoder) Bool() bool {
	b := d.take(1)
	return b != nil && b[0] != 0
}

// View reads a buffer or string without copying. ok is false when it is null (or broken).
func (d *Decoder) View() (b []byte, ok bool) {
	n := d.Int()
	if d.err != nil || n == -1 {
		return nil, false
	}
	if n < 0 {
		d.fail("invalid length %d", n)
		return nil, false
	}
	b = d.take(int(n))
	return b, d.err == nil
}

// Buffer reads a buffer and copies it, see NewFrozenDecoder; null gives nil, an empty one an empty slice.
func (d *Decoder) Buffer() []byte {
	b, ok := d.View()
	if !ok {
		return nil
	}
	if d.borrows || d.frozen && len(b) >= keepChunk && 2*len(b) >= len(d.buf) {
		return b
	}
	return append(make([]byte, 0, len(b)), b...)
}

// String reads a string that may not be null.
func (d *Decoder) String() string {
	b, ok := d.View()
	if !ok && d.err == nil {
		d.fail("unexpected null string")
	}
	return string(b)
}

// NullableString reads a string; ok is false when it is null.
func (d *Decoder) NullableString() (s string, ok bool) {
	b, ok := d.View()
	return string(b), ok
}

// Count reads the length of a vector whose elements take at least size bytes each. null is true for the null
// vector, whose length is 0.
func (d *Decoder) Count(size int) (n int, null bool) {
	c := d.Int()
	if d.err != nil {
		return 0, true
	}
	if c == -1 {
		return 0, true
	}
	if c < 0 || int(c) > (len(d.buf)-d.pos)/size {
		d.fail("invalid vector length %d", c)
		return 0, true
	}
	return int(c), false
}

// Strings reads a vector of strings that may not be null themselves; the null vector gives nil.
func (d *Decoder) Strings() []string {
	n, null := d.Count(4)
	if null {
		return nil
	}
	list := make([]string, 0, n)
	for range n {
		list = append(list, d.String())
	}
	if d.err != nil {
		return nil
	}
	return list
}
