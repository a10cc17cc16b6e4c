package mailcodec

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// A record is a struct that consists only of bytes, so it has no padding, and its memory is a sequence of msgpack values. It is written
// and read in place.

// add appends a record, all of whose fields the caller must set before it appends anything else.
func add[Record any](m *Message) (r *Record) {
	n := len(m.data)
	if cap(m.data)-n < int(unsafe.Sizeof(*r)) {
		m.data = slices.Grow(m.data, int(unsafe.Sizeof(*r)))
	}
	m.data = m.data[:n+int(unsafe.Sizeof(*r))]
	return (*Record)(unsafe.Pointer(&m.data[n]))
}

// next consumes a record.
func next[Record any](d *decoder) (r *Record) {
	r = (*Record)(unsafe.Pointer(&d.data[d.position]))
	d.position += int(unsafe.Sizeof(*r))
	return r
}

// arrayField is the header of an array of at most 15 values.
type arrayField byte

func (f *arrayField) set(n byte) { *f = arrayField(msgpcode.FixedArrayLow | n) }

type boolField byte

func (f *boolField) set(v bool) {
	code := msgpcode.False
	if v {
		code = msgpcode.True
	}
	*f = boolField(code)
}

func (f *boolField) get() bool { return byte(*f) == msgpcode.True }

// field8, field32 and field64 are a type code and a number of that many bits. A field32 may also be a length or the index of a handle.
type (
	field8  struct{ code, value byte }
	field32 struct {
		code  byte
		value [4]byte
	}
	field64 struct {
		code  byte
		value [8]byte
	}
)

func (f *field8) set(v uint8) { *f = field8{msgpcode.Uint8, v} }

func (f *field32) set(code byte, v int) {
	f.code = code
	binary.BigEndian.PutUint32(f.value[:], uint32(v))
}

func (f *field32) get() uint32 { return binary.BigEndian.Uint32(f.value[:]) }

func (f *field64) set(code byte, v uint64) {
	f.code = code
	binary.BigEndian.PutUint64(f.value[:], v)
}

func (f *field64) get() uint64 { return binary.BigEndian.Uint64(f.value[:]) }

// typeRecord precedes the value in an interface.
type typeRecord struct {
	array  arrayField
	number field32
}

func (r *typeRecord) set(t *dynamicType) {
	r.array.set(2)
	r.number.set(msgpcode.Uint32, t.number)
}

func (r *typeRecord) get() *dynamicType { return knownTypes.Load().byNumber[r.number.get()] }
