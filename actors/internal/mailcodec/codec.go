package mailcodec

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"sync"
	"unsafe"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/troupekeeper/troupe/messages"
)

const (
	maxScratch = 1 << 20 // the capacity of the largest buffer that an encoder keeps
	blockSize  = 4 << 10 // of the memory that short byte strings share; each of them keeps its whole block alive
)

// Message is an encoded message.
type Message struct {
	data    []byte
	handles []any
}

// sliceHeader is the layout of a slice of any type.
type sliceHeader struct {
	data     unsafe.Pointer
	len, cap int
}

// copyScalars converts between Go's byte order and msgpack's, which is the same operation in both directions.
func copyScalars(dst, src unsafe.Pointer, moves []move) {
	for i := range moves {
		m := &moves[i]
		from, to := unsafe.Add(src, m.from), unsafe.Add(dst, m.to)
		switch m.width {
		case 8:
			binary.BigEndian.PutUint64((*[8]byte)(to)[:], binary.NativeEndian.Uint64((*[8]byte)(from)[:]))
		case 4:
			binary.BigEndian.PutUint32((*[4]byte)(to)[:], binary.NativeEndian.Uint32((*[4]byte)(from)[:]))
		case 2:
			binary.BigEndian.PutUint16((*[2]byte)(to)[:], binary.NativeEndian.Uint16((*[2]byte)(from)[:]))
		default:
			*(*byte)(to) = *(*byte)(from) ^ m.mask
		}
	}
}

type encoder struct {
	Message
	lastType  *dynamicType // saves most lookups in a batch of transactions; may be nil
	lastSlice sliceHeader  // consecutive items often share a slice, as the requests of a connection share its identities
	lastStep  *step        // of lastSlice
}

var encoders = sync.Pool{New: func() any { return &encoder{} }}

// Encode returns the encoding of any message. It may be called on any goroutine.
func Encode(message any) Message {
	e := encoders.Get().(*encoder)
	m := Message{data: e.dynamic(e.data, message)}
	m.handles = e.handles
	if cap(m.data) <= maxScratch {
		*e = encoder{Message: Message{data: m.data[:0]}}
		m.data = bytes.Clone(m.data)
		encoders.Put(e)
	}
	return m
}

// appendHeader appends a type code and four bytes, which are a length or the index of a handle.
func appendHeader(b []byte, code byte, n int) []byte {
	return binary.BigEndian.AppendUint32(append(b, code), uint32(n))
}

// value appends the value at base, whose type the plan describes.
func (e *encoder) value(b []byte, plan *plan, base unsafe.Pointer) []byte {
	for i := range plan.steps {
		s := &plan.steps[i]
		p := unsafe.Add(base, s.offset)
		if s.kind >= kindBytes && *(*unsafe.Pointer)(p) == nil {
			b = append(b, msgpcode.Nil)
			continue
		}
		switch s.kind {
		case kindRun:
			b = append(b, s.template...)
			copyScalars(unsafe.Pointer(&b[len(b)-len(s.template)]), base, s.writes)
		case kindString:
			b = append(appendHeader(b, msgpcode.Str32, len(*(*string)(p))), *(*string)(p)...)
		case kindBytes:
			b = append(appendHeader(b, msgpcode.Bin32, len(*(*[]byte)(p))), *(*[]byte)(p)...)
		case kindSlice:
			b = e.slice(b, s, *(*sliceHeader)(p))
		case kindPointer:
			b = e.value(b, s.elem, *(*unsafe.Pointer)(p))
		case kindAny:
			b = e.dynamic(b, *(*any)(p))
		case kindTxnBody:
			b = e.dynamic(b, *(*messages.TxnBody)(p))
		case kindHandle:
			b = appendHeader(b, msgpcode.Uint32, len(e.handles))
			e.handles = append(e.handles, reflect.NewAt(s.typ, p).Elem().Interface())
		}
	}
	return b
}

func (e *encoder) slice(b []byte, s *step, slice sliceHeader) []byte {
	if s == e.lastStep && slice == e.lastSlice {
		return append(b, msgpcode.True)
	}
	b = appendHeader(b, msgpcode.Array32, slice.len)
	for i := range uintptr(slice.len) {
		b = e.value(b, s.elem, unsafe.Add(slice.data, i*s.elem.size))
	}
	e.lastStep, e.lastSlice = s, slice
	return b
}

func (e *encoder) dynamic(b []byte, value any) []byte {
	if value == nil {
		return append(b, msgpcode.Nil)
	}
	v := reflect.ValueOf(value)
	if e.lastType == nil || e.lastType.typ != v.Type() {
		e.lastType = dynamicTypeOf(v.Type())
	}
	t := e.lastType
	b = append(appendHeader(append(b, msgpcode.FixedArrayLow|2), msgpcode.Str32, len(t.name)), t.name...)
	if t.target == t.typ { // the value in an interface has no address
		v = reflect.New(t.typ)
		v.Elem().Set(reflect.ValueOf(value))
	} else if v.IsNil() {
		return append(b, msgpcode.Nil)
	}
	return e.value(b, t.plan, v.UnsafePointer())
}

// decoder reads only what encoder writes, so it does not check type codes.
type decoder struct {
	Message
	position  int
	lastType  *dynamicType
	lastSlice sliceHeader
	block     []byte // the unused rest of the current block
}

// Decode returns a copy of the message that was passed to Encode.
func (m Message) Decode() any { return (&decoder{Message: m}).dynamic() }

func (d *decoder) take(n int) []byte {
	d.position += n
	return d.data[d.position-n : d.position]
}

// skip reports whether the next value consists of this type code, and consumes it if so.
func (d *decoder) skip(code byte) bool {
	if d.data[d.position] != code {
		return false
	}
	d.position++
	return true
}

// header reads what appendHeader has written, and returns the number.
func (d *decoder) header() int { return int(binary.BigEndian.Uint32(d.take(5)[1:])) }

// value reads into the zero value at base, whose type the plan describes.
func (d *decoder) value(plan *plan, base unsafe.Pointer) {
	for i := range plan.steps {
		s := &plan.steps[i]
		if s.kind >= kindBytes && d.skip(msgpcode.Nil) {
			continue
		}
		switch p := unsafe.Add(base, s.offset); s.kind {
		case kindRun:
			copyScalars(base, unsafe.Pointer(&d.take(len(s.template))[0]), s.reads)
		case kindString:
			*(*string)(p) = string(d.take(d.header()))
		case kindBytes:
			*(*[]byte)(p) = d.bytes(d.header())
		case kindSlice:
			*(*sliceHeader)(p) = d.slice(s)
		case kindPointer:
			*(*unsafe.Pointer)(p) = reflect.New(s.typ.Elem()).UnsafePointer()
			d.value(s.elem, *(*unsafe.Pointer)(p))
		case kindAny:
			*(*any)(p) = d.dynamic()
		case kindTxnBody:
			*(*messages.TxnBody)(p) = d.dynamic().(messages.TxnBody)
		case kindHandle:
			reflect.NewAt(s.typ, p).Elem().Set(reflect.ValueOf(d.handles[d.header()]))
		}
	}
}

func (d *decoder) bytes(n int) []byte {
	if n == 0 || n > blockSize/4 {
		return append([]byte{}, d.take(n)...)
	}
	if n > len(d.block) {
		d.block = make([]byte, min(blockSize, len(d.data)-d.position))
	}
	b := d.block[:n:n]
	d.block = d.block[copy(b, d.take(n)):]
	return b
}

func (d *decoder) slice(s *step) sliceHeader {
	if !d.skip(msgpcode.True) {
		n := d.header()
		first := reflect.MakeSlice(s.typ, n, n).UnsafePointer()
		for i := range uintptr(n) {
			d.value(s.elem, unsafe.Add(first, i*s.elem.size))
		}
		d.lastSlice = sliceHeader{data: first, len: n, cap: n}
	}
	return d.lastSlice
}

func (d *decoder) dynamic() any {
	if !d.skip(msgpcode.FixedArrayLow | 2) {
		return nil // the whole message is nil
	}
	if name := d.take(d.header()); d.lastType == nil || d.lastType.name != string(name) {
		known, _ := byName.Load(string(name))
		d.lastType = known.(*dynamicType)
	}
	t := d.lastType
	if d.skip(msgpcode.Nil) { // a nil pointer, slice or handle keeps its type
		return reflect.Zero(t.typ).Interface()
	}
	v := reflect.New(t.target)
	d.value(t.plan, v.UnsafePointer())
	if t.target == t.typ {
		v = v.Elem()
	}
	return v.Interface()
}
