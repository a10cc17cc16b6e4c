package mailcodec

import (
	"encoding/binary"
	"reflect"
	"unsafe"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/troupekeeper/troupe/messages"
)

// maxReused is the capacity, in bytes, of the largest buffer that is reused.
const maxReused = 256 << 10

// Message is an encoded message.
type Message struct {
	// Items is for the mailbox, which notes the number of requests or transactions here, so that an inspection decodes nothing.
	Items int

	data     []byte   // the msgpack, without the payloads
	payloads [][]byte // one for each header of a string or a byte string in data
	handles  []any
	// identities are the handles of requests. They have a list of their own, because a slice in an interface needs an allocation.
	identities [][]messages.Identity
	lastACL    []messages.ACL // of the last transaction that the encoder has seen
	home       *dynamicType   // has the pool to which the message returns; nil for a nil message
}

// sliceHeader is the layout of a slice of any type.
type sliceHeader struct {
	data     unsafe.Pointer
	len, cap int
}

// interfaceWords is the layout of the type any. Package reflect would copy the value, at the cost of two allocations for a message.
type interfaceWords struct{ typ, value unsafe.Pointer }

func wordsOf(value any) interfaceWords { return *(*interfaceWords)(unsafe.Pointer(&value)) }

// Encode returns the encoding of any message. It may be called on any goroutine. The receiver gets a batch of its own, so Encode calls
// Done on a batch of requests or deliveries, as the receiver otherwise would.
func Encode(message any) *Message {
	if message == nil {
		return &Message{data: []byte{msgpcode.Nil}}
	}
	t := dynamicTypeOf(message)
	m := t.pool.Get().(*Message)
	m.typed(t, message)
	return m
}

// Decode returns a copy of the message that was passed to Encode. The caller must not use m afterward.
func (m *Message) Decode() any {
	d := decoder{Message: m}
	message := d.dynamic()
	if m.home != nil && cap(m.data) <= maxReused {
		m.data = m.data[:0]
		m.payloads = emptied(m.payloads)
		m.handles = emptied(m.handles)
		m.identities = emptied(m.identities)
		m.lastACL = nil
		m.home.pool.Put(m)
	}
	return message
}

func emptied[T any](list []T) []T {
	clear(list)
	return list[:0]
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

func (m *Message) code(code byte) { m.data = append(m.data, code) }

// value appends the value at base, whose type the plan describes.
func (m *Message) value(plan *plan, base unsafe.Pointer) {
	for i := range plan.steps {
		s := &plan.steps[i]
		p := unsafe.Add(base, s.offset)
		if s.kind >= kindSlice && *(*unsafe.Pointer)(p) == nil {
			m.code(msgpcode.Nil)
			continue
		}
		switch s.kind {
		case kindRun:
			m.data = append(m.data, s.template...)
			copyScalars(unsafe.Pointer(&m.data[len(m.data)-len(s.template)]), base, s.writes)
		case kindString:
			m.string(add[field32](m), *(*string)(p))
		case kindBytes:
			m.bytes(add[field32](m), *(*[]byte)(p))
		case kindSlice:
			m.slice(s, *(*sliceHeader)(p))
		case kindProposals:
			m.proposals(*(*[]messages.Proposal)(p))
		case kindPointer:
			m.value(s.elem, *(*unsafe.Pointer)(p))
		case kindAny:
			m.dynamic(*(*any)(p))
		case kindTxnBody:
			m.txnBody(*(*messages.TxnBody)(p))
		case kindHandle:
			m.handle(reflect.NewAt(s.typ, p).Elem().Interface())
		}
	}
}

func (m *Message) string(header *field32, s string) {
	header.set(msgpcode.Str32, len(s))
	m.payloads = append(m.payloads, unsafe.Slice(unsafe.StringData(s), len(s)))
}

func (m *Message) bytes(header *field32, b []byte) {
	header.set(msgpcode.Bin32, len(b))
	m.payloads = append(m.payloads, b)
}

func (m *Message) handle(value any) {
	add[field32](m).set(msgpcode.Uint32, len(m.handles))
	m.handles = append(m.handles, value)
}

func (m *Message) slice(s *step, slice sliceHeader) {
	add[field32](m).set(msgpcode.Array32, slice.len)
	for i := range uintptr(slice.len) {
		m.value(s.elem, unsafe.Add(slice.data, i*s.elem.size))
	}
}

func (m *Message) dynamic(value any) {
	if value == nil {
		m.code(msgpcode.Nil)
		return
	}
	m.typed(dynamicTypeOf(value), value)
}

// typed appends a value together with its type t.
func (m *Message) typed(t *dynamicType, value any) {
	add[typeRecord](m).set(t)
	switch p := wordsOf(value).value; {
	case p == nil:
		m.code(msgpcode.Nil)
	case t == requestsType:
		m.requests((*messages.Requests)(p))
	case t == deliveriesType:
		m.deliveries((*messages.Deliveries)(p))
	case t == outputType:
		m.output((*messages.Output)(p))
	case t.inWord:
		word := p // escapes, so only this case allocates
		m.value(t.plan, unsafe.Pointer(&word))
	default:
		m.value(t.plan, p)
	}
}

// decoder reads only what Encode writes, so it does not check type codes.
type decoder struct {
	*Message
	position int // in data
	payload  int // index of the next one
	bodies   bodies
}

// skip reports whether the next value consists of this type code, and consumes it if so.
func (d *decoder) skip(code byte) bool {
	if d.data[d.position] != code {
		return false
	}
	d.position++
	return true
}

// value reads into the zero value at base, whose type the plan describes.
func (d *decoder) value(plan *plan, base unsafe.Pointer) {
	for i := range plan.steps {
		s := &plan.steps[i]
		if s.kind >= kindSlice && d.skip(msgpcode.Nil) {
			continue
		}
		switch p := unsafe.Add(base, s.offset); s.kind {
		case kindRun:
			copyScalars(base, unsafe.Pointer(&d.data[d.position]), s.reads)
			d.position += len(s.template)
		case kindString:
			*(*string)(p) = d.string(next[field32](d))
		case kindBytes:
			*(*[]byte)(p) = d.bytes(next[field32](d))
		case kindSlice:
			*(*sliceHeader)(p) = d.slice(s)
		case kindProposals:
			*(*[]messages.Proposal)(p) = d.proposals()
		case kindPointer:
			*(*unsafe.Pointer)(p) = reflect.New(s.typ.Elem()).UnsafePointer()
			d.value(s.elem, *(*unsafe.Pointer)(p))
		case kindAny:
			*(*any)(p) = d.dynamic()
		case kindTxnBody:
			*(*messages.TxnBody)(p) = d.txnBody()
		case kindHandle:
			reflect.NewAt(s.typ, p).Elem().Set(reflect.ValueOf(d.handle()))
		}
	}
}

func (d *decoder) string(header *field32) string {
	b := d.bytes(header)
	return unsafe.String(unsafe.SliceData(b), len(b))
}

// bytes keeps the capacity of the payload, by which the pools and the output budget know their buffers.
func (d *decoder) bytes(header *field32) []byte {
	d.payload++
	return d.payloads[d.payload-1][:header.get()]
}

func (d *decoder) handle() any { return d.handles[next[field32](d).get()] }

func (d *decoder) slice(s *step) sliceHeader {
	n := int(next[field32](d).get())
	first := reflect.MakeSlice(s.typ, n, n).UnsafePointer()
	for i := range uintptr(n) {
		d.value(s.elem, unsafe.Add(first, i*s.elem.size))
	}
	return sliceHeader{data: first, len: n, cap: n}
}

func (d *decoder) dynamic() any {
	if d.skip(msgpcode.Nil) {
		return nil
	}
	return d.typed(next[typeRecord](d).get())
}

// typed reads a value of the type t.
func (d *decoder) typed(t *dynamicType) any {
	switch {
	case d.skip(msgpcode.Nil): // a nil pointer, slice or handle keeps its type
		return reflect.Zero(t.typ).Interface()
	case t == requestsType:
		return d.requests()
	case t == deliveriesType:
		return d.deliveries()
	case t == outputType:
		return d.output()
	}
	words := interfaceWords{typ: t.word, value: reflect.New(t.target).UnsafePointer()}
	d.value(t.plan, words.value)
	if t.inWord {
		words.value = *(*unsafe.Pointer)(words.value)
	}
	return *(*any)(unsafe.Pointer(&words))
}
