package mailcodec

import (
	"math/bits"
	"reflect"

	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

// plan describes how the values of one type are encoded. It does not change after compile has returned it.
type plan struct {
	size  uintptr
	steps []step
}

// step encodes one value of variable length, or a run: a sequence of numbers, booleans and array headers, whose positions are fixed.
type step struct {
	kind     int
	offset   uintptr
	typ      reflect.Type
	elem     *plan          // of a slice or a pointer
	template msgpack.Buffer // the encoding of a run whose values are zero
	writes   []move         // from the Go value to the template
	reads    []move         // the reverse
}

// move copies a number or a boolean.
type move struct {
	from, to, width uintptr
	mask            byte // converts between a boolean and its type code; 0 for a number
}

// The kinds of steps. From kindSlice on, a value is nil if its first word is.
const (
	kindRun = iota
	kindString
	kindBytes
	kindSlice
	kindProposals
	kindPointer
	kindAny
	kindTxnBody
	kindHandle
)

var (
	anyType       = reflect.TypeFor[any]()
	txnBodyType   = reflect.TypeFor[messages.TxnBody]()
	proposalsType = reflect.TypeFor[[]messages.Proposal]()
	piecesType    = reflect.TypeFor[[]messages.Piece]()
)

// isHandle reports whether the values of a type are passed as they are.
func isHandle(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Func, reflect.Chan, reflect.Map, reflect.UnsafePointer:
		return true
	case reflect.Interface: // sockets and other objects with behavior, and errors, which errors.Is compares by identity
		return t != anyType && t != txnBodyType
	case reflect.Slice: // the output budget recognizes a shared reply buffer by its address
		return t == piecesType
	case reflect.Pointer: // it may be compared, as a PID is, or refer to state that changes
		return t != reflect.TypeFor[*string]() && (t.Elem().Kind() != reflect.Struct || t.Elem().PkgPath() != txnBodyType.PkgPath())
	}
	return false
}

// compiler has the plans that are complete or in progress, so that a type can refer to itself.
type compiler map[reflect.Type]*plan

func (c compiler) compile(t reflect.Type) *plan {
	if c[t] == nil {
		c[t] = &plan{size: t.Size()}
		c.add(c[t], t, 0)
	}
	return c[t]
}

// add appends the steps for a value at an offset. The parts of structs and arrays become steps of the same plan.
func (c compiler) add(p *plan, t reflect.Type, offset uintptr) {
	addStep := func(kind int, elem *plan) {
		p.steps = append(p.steps, step{kind: kind, offset: offset, typ: t, elem: elem})
	}
	switch kind := t.Kind(); {
	case isHandle(t):
		addStep(kindHandle, nil)
	case t == anyType:
		addStep(kindAny, nil)
	case t == txnBodyType:
		addStep(kindTxnBody, nil)
	case t == proposalsType:
		addStep(kindProposals, nil)
	case kind == reflect.String:
		addStep(kindString, nil)
	case kind == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		addStep(kindBytes, nil)
	case kind == reflect.Slice:
		addStep(kindSlice, c.compile(t.Elem()))
	case kind == reflect.Pointer:
		addStep(kindPointer, c.compile(t.Elem()))
	case kind == reflect.Complex128:
		c.add(p, reflect.TypeFor[[2]float64](), offset)
	case kind == reflect.Array:
		p.lastRun().addHeader(t.Len())
		for i := range uintptr(t.Len()) {
			c.add(p, t.Elem(), offset+i*t.Elem().Size())
		}
	case kind == reflect.Struct:
		p.lastRun().addHeader(t.NumField())
		for field := range t.Fields() {
			c.add(p, field.Type, offset+field.Offset)
		}
	default:
		p.lastRun().addScalar(t, offset)
	}
}

// lastRun returns the run at the end of the plan, and starts one if there is none.
func (p *plan) lastRun() *step {
	if len(p.steps) == 0 || p.steps[len(p.steps)-1].kind != kindRun {
		p.steps = append(p.steps, step{kind: kindRun})
	}
	return &p.steps[len(p.steps)-1]
}

func (s *step) addHeader(n int) { s.template = s.template.Array(n) }

func (s *step) addScalar(t reflect.Type, offset uintptr) {
	m := move{from: offset, width: t.Size()}
	sizeClass := byte(bits.TrailingZeros(uint(m.width))) // consecutive type codes double the width
	switch zero := reflect.Zero(t); {
	case t.Kind() == reflect.Bool:
		m.mask = msgpcode.False
	case zero.CanInt():
		s.template = append(s.template, msgpcode.Int8+sizeClass)
	case zero.CanFloat():
		s.template = append(s.template, msgpcode.Float+sizeClass-2)
	default:
		s.template = append(s.template, msgpcode.Uint8+sizeClass)
	}
	m.to = uintptr(len(s.template))
	s.template = append(s.template, make([]byte, m.width)...)
	s.writes = append(s.writes, m)
	m.from, m.to = m.to, m.from
	s.reads = append(s.reads, m)
}
