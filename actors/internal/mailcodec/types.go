package mailcodec

import (
	"maps"
	"reflect"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

// dynamicType is a type that has occurred in an interface value.
type dynamicType struct {
	typ    reflect.Type
	word   unsafe.Pointer // the first word of such an interface value
	number int
	plan   *plan
	// target is the type that plan describes. It is typ, unless that is a pointer to data.
	target reflect.Type
	// inWord reports whether the second word of the interface value is the target itself. Otherwise it points to the target.
	inWord bool
	// pool has empty Messages. With one pool for all types, short messages would hold the large buffers of batches.
	pool sync.Pool
}

// typeTable is immutable. It is bounded by the number of types in the binary.
type typeTable struct {
	byWord   map[unsafe.Pointer]*dynamicType
	byNumber []*dynamicType
}

var knownTypes = func() *atomic.Pointer[typeTable] {
	var table atomic.Pointer[typeTable]
	table.Store(&typeTable{byWord: map[unsafe.Pointer]*dynamicType{}})
	return &table
}()

// dataPointer matches the names of the pointers that are data if they are a whole message. Most of their packages import this one.
var dataPointer = regexp.MustCompile(`^\*((messages|failover|zab)\.\w+|stage\.Validation|actor\.MessageEnvelope)$`)

// dynamicTypeOf returns the type of a value that is not nil.
func dynamicTypeOf(value any) *dynamicType {
	for {
		table := knownTypes.Load()
		if t := table.byWord[wordsOf(value).typ]; t != nil {
			return t
		}
		knownTypes.CompareAndSwap(table, table.with(reflect.TypeOf(value)))
	}
}

// with returns a copy of the table that has one more type.
func (table *typeTable) with(typ reflect.Type) *typeTable {
	zero := wordsOf(reflect.Zero(typ).Interface())
	t := &dynamicType{typ: typ, word: zero.typ, number: len(table.byNumber), target: typ, inWord: zero.value == nil}
	if dataPointer.MatchString(typ.String()) && typ.Elem().Kind() == reflect.Struct {
		t.target = typ.Elem()
		t.inWord = false
	}
	t.plan = compiler{}.compile(t.target)
	t.pool.New = func() any { return &Message{home: t} }
	larger := &typeTable{byWord: maps.Clone(table.byWord), byNumber: append(slices.Clip(table.byNumber), t)}
	larger.byWord[t.word] = t
	return larger
}
