package msgpack

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math"
)

// Reader reads msgpack values from a record. The first error is sticky, and all later reads return zero values, so it is enough to
// check for errors by calling End after the last value. Lengths are also zero after an error, so they can safely be used to allocate
// memory.
type Reader struct {
	left []byte
	size int // size of the whole record
	err  error
}

// NewReader returns a Reader for the record in data.
func NewReader(data []byte) Reader { return Reader{left: data, size: len(data)} }

// Err returns the first error.
func (r *Reader) Err() error { return r.err }

// Fail records err, unless there already is an error.
func (r *Reader) Fail(err error) {
	if r.err == nil {
		r.err = err
	}
	r.left = nil
}

// End returns the first error, or an error if the record has unread bytes.
func (r *Reader) End() error {
	if r.err == nil && len(r.left) > 0 {
		r.Fail(fmt.Errorf("%d trailing bytes", len(r.left)))
	}
	return r.err
}

// Array reads the header of an array, and fails unless the array has exactly `want` values.
func (r *Reader) Array(want int) {
	if n := r.arrayLen(); n != uint64(want) && r.err == nil {
		r.Fail(fmt.Errorf("array has %d elements, expected %d, before byte %d", n, want, r.offset()))
	}
}

// List reads the header of an array of any length and returns the length. Each element must occupy at least minSize bytes.
func (r *Reader) List(minSize int) int {
	n := r.arrayLen()
	if n > uint64(len(r.left)/minSize) {
		r.Fail(fmt.Errorf("a list of %d items does not fit into the remaining %d bytes, before byte %d: "+
			"%w", n, len(r.left), r.offset(), io.ErrUnexpectedEOF))
		return 0
	}
	return int(n)
}

func (r *Reader) arrayLen() uint64 {
	switch c := r.code(); {
	case c&0xf0 == fixArray:
		return uint64(c & 0x0f)
	case c == codeArray16:
		return r.number(2)
	case c == codeArray32:
		return r.number(4)
	default:
		r.wrong(c, "an array")
		return 0
	}
}

// Nil reports whether the next value is nil, and skips it if so.
func (r *Reader) Nil() bool {
	if len(r.left) == 0 || r.left[0] != codeNil {
		return false
	}
	r.left = r.left[1:]
	return true
}

// Passes reports whether the next bytes equal the given encoding, and skips them if so.
func (r *Reader) Passes(encoding []byte) bool {
	if !bytes.HasPrefix(r.left, encoding) {
		return false
	}
	r.left = r.left[len(encoding):]
	return true
}

// Bool reads a boolean.
func (r *Reader) Bool() bool {
	c := r.code()
	if c != codeTrue && c != codeFalse {
		r.wrong(c, "a boolean")
	}
	return c == codeTrue
}

// Uint reads an unsigned integer.
func (r *Reader) Uint() uint64 {
	switch c := r.code(); {
	case c <= maxFixInt:
		return uint64(c)
	case c >= codeUint8 && c <= codeUint64:
		return r.number(1 << (c - codeUint8))
	default:
		r.wrong(c, "an unsigned integer")
		return 0
	}
}

// UintUpTo is like Uint, but fails if the value exceeds limit.
func (r *Reader) UintUpTo(limit uint64) uint64 {
	v := r.Uint()
	if v > limit {
		r.Fail(fmt.Errorf("%d exceeds the maximum of %d, before byte %d", v, limit, r.offset()))
		return 0
	}
	return v
}

// Int reads a signed integer.
func (r *Reader) Int() int64 {
	switch c := r.code(); {
	case c <= maxFixInt:
		return int64(c)
	case c >= minNegative:
		return int64(int8(c))
	case c >= codeUint8 && c <= codeUint64:
		v := r.number(1 << (c - codeUint8))
		if v > math.MaxInt64 {
			r.Fail(fmt.Errorf("%d overflows int64, before byte %d", v, r.offset()))
			return 0
		}
		return int64(v)
	case c == codeInt8:
		return int64(int8(r.number(1)))
	case c == codeInt16:
		return int64(int16(r.number(2)))
	case c == codeInt32:
		return int64(int32(r.number(4)))
	case c == codeInt64:
		return int64(r.number(8))
	default:
		r.wrong(c, "an integer")
		return 0
	}
}

// Int32 is like Int, but fails if the value does not fit into an int32.
func (r *Reader) Int32() int32 {
	v := r.Int()
	if v != int64(int32(v)) {
		r.Fail(fmt.Errorf("%d overflows int32, before byte %d", v, r.offset()))
		return 0
	}
	return int32(v)
}

// IntFrom reads a signed integer that must be at least minimum.
func (r *Reader) IntFrom(minimum int64) int64 {
	v := r.Int()
	if v < minimum {
		r.Fail(fmt.Errorf("%d is below the minimum of %d, before byte %d", v, minimum, r.offset()))
		return 0
	}
	return v
}

// Str reads a string. The result shares memory with the record.
func (r *Reader) Str() []byte {
	switch c := r.code(); {
	case c&0xe0 == fixStr:
		return r.take(uint64(c & 0x1f))
	case c >= codeStr8 && c <= codeStr32:
		return r.take(r.number(1 << (c - codeStr8)))
	default:
		r.wrong(c, "a string")
		return nil
	}
}

// Bin reads a byte string, distinguishing nil from empty. The result shares memory with the record.
func (r *Reader) Bin() []byte {
	switch c := r.code(); {
	case c == codeNil:
		return nil
	case c >= codeBin8 && c <= codeBin32:
		return r.take(r.number(1 << (c - codeBin8)))
	default:
		r.wrong(c, "a byte string")
		return nil
	}
}

// `code` consumes the type code of the next value. At the end of the record it returns an invalid code without recording an
// error. The `wrong` method records the error later, which keeps this method small enough to be inlined.
func (r *Reader) code() byte {
	if len(r.left) == 0 {
		return codeUnused
	}
	c := r.left[0]
	r.left = r.left[1:]
	return c
}

// number consumes the next 1, 2, 4 or 8 bytes as a big-endian integer.
func (r *Reader) number(width int) uint64 {
	b := r.left
	if len(b) < width {
		r.short(uint64(width))
		return 0
	}
	r.left = b[width:]
	switch width {
	case 1:
		return uint64(b[0])
	case 2:
		return uint64(binary.BigEndian.Uint16(b))
	case 4:
		return uint64(binary.BigEndian.Uint32(b))
	}
	return binary.BigEndian.Uint64(b)
}

// take consumes the next n bytes. The capacity of the result is clipped, so appending to it cannot overwrite the record.
func (r *Reader) take(n uint64) []byte {
	if n > uint64(len(r.left)) {
		r.short(n)
		return nil
	}
	b := r.left[:n:n]
	r.left = r.left[n:]
	return b
}

func (r *Reader) offset() int { return r.size - len(r.left) }

func (r *Reader) short(n uint64) {
	if r.err == nil {
		r.Fail(fmt.Errorf("need %d bytes at byte %d, but only %d remain: %w", n, r.offset(), len(r.left), io.ErrUnexpectedEOF))
	}
}

// `wrong` records an error for the unexpected type code c, which has just been read.
func (r *Reader) wrong(c byte, want string) {
	switch {
	case r.err != nil:
	case c == codeUnused && len(r.left) == 0:
		r.short(1)
	default:
		r.Fail(fmt.Errorf("found code %#x, expected %s at byte %d", c, want, r.offset()-1))
	}
}
