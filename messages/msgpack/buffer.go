package msgpack

import (
	"encoding/binary"
	"math"
)

// The type codes that start msgpack values.
const (
	maxFixInt   = 0x7f
	fixArray    = 0x90 // ORed with a length below 16
	fixStr      = 0xa0 // ORed with a length below 32
	codeNil     = 0xc0
	codeUnused  = 0xc1
	codeFalse   = 0xc2
	codeTrue    = 0xc3
	codeBin8    = 0xc4
	codeBin16   = 0xc5
	codeBin32   = 0xc6
	codeUint8   = 0xcc
	codeUint16  = 0xcd
	codeUint32  = 0xce
	codeUint64  = 0xcf
	codeInt8    = 0xd0
	codeInt16   = 0xd1
	codeInt32   = 0xd2
	codeInt64   = 0xd3
	codeStr8    = 0xd9
	codeStr16   = 0xda
	codeStr32   = 0xdb
	codeArray16 = 0xdc
	codeArray32 = 0xdd
	minNegative = 0xe0 // encodes -32; the codes from here to 0xff encode -32 to -1
)

// Buffer is a byte slice to which msgpack values are appended. As with append, the caller must use the buffer that a method returns.
type Buffer []byte

// Array appends the header of an array of n values, which the caller appends next.
func (b Buffer) Array(n int) Buffer {
	switch {
	case n < 16:
		return append(b, fixArray|byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, codeArray16), uint16(n))
	}
	return binary.BigEndian.AppendUint32(append(b, codeArray32), uint32(n))
}

// Nil appends nil.
func (b Buffer) Nil() Buffer { return append(b, codeNil) }

// Bool appends a boolean.
func (b Buffer) Bool(v bool) Buffer {
	if v {
		return append(b, codeTrue)
	}
	return append(b, codeFalse)
}

// Uint appends an unsigned integer.
func (b Buffer) Uint(v uint64) Buffer {
	switch {
	case v <= maxFixInt:
		return append(b, byte(v))
	case v <= math.MaxUint8:
		return append(b, codeUint8, byte(v))
	case v <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, codeUint16), uint16(v))
	case v <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, codeUint32), uint32(v))
	}
	return binary.BigEndian.AppendUint64(append(b, codeUint64), v)
}

// Int appends a signed integer. A nonnegative value is encoded exactly as by Uint.
func (b Buffer) Int(v int64) Buffer {
	switch {
	case v >= 0:
		return b.Uint(uint64(v))
	case v >= -32:
		return append(b, byte(v))
	case v >= math.MinInt8:
		return append(b, codeInt8, byte(v))
	case v >= math.MinInt16:
		return binary.BigEndian.AppendUint16(append(b, codeInt16), uint16(v))
	case v >= math.MinInt32:
		return binary.BigEndian.AppendUint32(append(b, codeInt32), uint32(v))
	}
	return binary.BigEndian.AppendUint64(append(b, codeInt64), uint64(v))
}

// Str appends a string, which need not be valid UTF-8.
func (b Buffer) Str(s string) Buffer {
	switch n := len(s); {
	case n < 32:
		b = append(b, fixStr|byte(n))
	case n <= math.MaxUint8:
		b = append(b, codeStr8, byte(n))
	case n <= math.MaxUint16:
		b = binary.BigEndian.AppendUint16(append(b, codeStr16), uint16(n))
	default:
		b = binary.BigEndian.AppendUint32(append(b, codeStr32), uint32(n))
	}
	return append(b, s...)
}

// Bin appends a byte string. Nil and empty slices are encoded differently.
func (b Buffer) Bin(data []byte) Buffer {
	switch n := len(data); {
	case data == nil:
		return b.Nil()
	case n <= math.MaxUint8:
		b = append(b, codeBin8, byte(n))
	case n <= math.MaxUint16:
		b = binary.BigEndian.AppendUint16(append(b, codeBin16), uint16(n))
	default:
		b = binary.BigEndian.AppendUint32(append(b, codeBin32), uint32(n))
	}
	return append(b, data...)
}
