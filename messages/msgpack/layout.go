package msgpack

import (
	"fmt"
	"reflect"
	"sync"
)

// layout says how a type is laid out in msgpack: what Decode expects, and how few bytes it can take.
type layout struct {
	typ    reflect.Type
	kind   reflect.Kind
	fields []field // of a struct
	elem   *layout // of a slice or pointer; nil for []byte
	least  int     // bytes
}

type field struct {
	index  int
	layout *layout
}

var layouts sync.Map // reflect.Type → *layout

// layoutOf panics for types that Decode has no rule for.
func layoutOf(t reflect.Type) *layout {
	if l, ok := layouts.Load(t); ok {
		return l.(*layout)
	}
	l := newLayout(t)
	layouts.Store(t, l)
	return l
}

func newLayout(t reflect.Type) *layout {
	l := &layout{typ: t, kind: t.Kind(), least: 1}
	switch t.Kind() {
	case reflect.Bool, reflect.String, reflect.Int32, reflect.Int64, reflect.Uint8, reflect.Uint32, reflect.Uint64:
	case reflect.Pointer:
		l.elem = layoutOf(t.Elem())
	case reflect.Slice:
		if t.Elem().Kind() != reflect.Uint8 {
			l.elem = layoutOf(t.Elem())
		}
	case reflect.Struct:
		for i := range t.NumField() {
			if f := t.Field(i); f.IsExported() && f.Tag.Get("msgpack") != "-" {
				part := layoutOf(f.Type)
				l.fields = append(l.fields, field{index: i, layout: part})
				l.least += part.least
			}
		}
	default:
		panic(fmt.Sprintf("msgpack: unsupported type %v", t))
	}
	return l
}
