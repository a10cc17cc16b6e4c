package mailcodec

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// hotTypes contain every type that has a handwritten encoder.
var hotTypes = []reflect.Type{
	reflect.TypeFor[messages.Requests](), reflect.TypeFor[messages.Deliveries](), reflect.TypeFor[messages.Output](),
	reflect.TypeFor[messages.Proposals](), reflect.TypeFor[messages.Committed](), reflect.TypeFor[messages.Propose](),
}

// bodyTypes starts with the only type that can contain the others.
var bodyTypes = []reflect.Type{
	reflect.TypeFor[messages.MultiTxn](), reflect.TypeFor[messages.CreateTxn](), reflect.TypeFor[messages.DeleteTxn](),
	reflect.TypeFor[messages.SetDataTxn](), reflect.TypeFor[messages.SetACLTxn](), reflect.TypeFor[messages.CreateSessionTxn](),
	reflect.TypeFor[messages.CloseSessionTxn](),
}

// fill gives every field of v a random value. It panics on an unexported field that it does not know.
func fill(r *rand.Rand, v reflect.Value, bodies []reflect.Type) {
	switch typ := v.Type(); {
	case typ.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			if field.Name != "recycled" {
				fill(r, value, bodies)
			}
		}
		if items := v.FieldByName("Items"); items.IsValid() && items.IsNil() { // a batch from the pool always has a list
			items.Set(reflect.MakeSlice(items.Type(), 0, 0))
		}
	case r.IntN(5) == 0: // stays zero
	case typ == reflect.TypeFor[[]messages.ACL]() && r.IntN(2) == 0:
		v.Set(reflect.ValueOf(messages.WorldACL(messages.PermAll)))
	case typ.Kind() == reflect.Slice:
		n := r.IntN(6)
		v.Set(reflect.MakeSlice(typ, n, n))
		for i := range n {
			fill(r, v.Index(i), bodies)
		}
	case typ.Kind() == reflect.Pointer:
		v.Set(reflect.New(typ.Elem()))
		fill(r, v.Elem(), bodies)
	case typ == txnBodyType:
		body := reflect.New(bodies[r.IntN(len(bodies))])
		fill(r, body.Elem(), bodyTypes[1:])
		v.Set(body)
	case typ.Kind() == reflect.String:
		v.SetString(fmt.Sprint(r.Uint32()))
	case typ.Kind() == reflect.Bool:
		v.SetBool(r.IntN(2) == 0)
	default:
		v.Set(reflect.ValueOf(r.Uint64()).Convert(typ))
	}
}

func randomMessage(typ reflect.Type, seed uint64) any {
	v := reflect.New(typ)
	fill(rand.New(rand.NewPCG(seed, 0)), v.Elem(), bodyTypes)
	return v.Interface()
}

// layout derives the documented encoding from a Go value, without the encoders.
type layout struct {
	handles map[reflect.Type]int // the number of handles so far
	lastACL []messages.ACL
}

func (l *layout) of(v reflect.Value) any {
	switch typ := v.Type(); {
	case typ == reflect.TypeFor[[]messages.Identity](), typ == piecesType && !v.IsNil():
		l.handles[typ]++
		return l.handles[typ] - 1
	case typ == reflect.TypeFor[[]byte]():
		return v.Bytes()
	case typ.Kind() == reflect.Struct:
		return l.ofStruct(v)
	case typ.Kind() == reflect.String:
		return v.String()
	case typ.Kind() == reflect.Bool:
		return v.Bool()
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		return v.Uint()
	case v.IsNil():
		return nil
	case typ.Kind() == reflect.Pointer:
		return l.of(v.Elem())
	case typ.Kind() == reflect.Interface:
		return []any{dynamicTypeOf(v.Interface()).number, l.of(v.Elem())}
	}
	var items []any
	for _, item := range v.Seq2() {
		items = append(items, l.of(item))
	}
	return items
}

func (l *layout) ofStruct(v reflect.Value) (fields []any) {
	for field, value := range v.Fields() {
		if field.Name != "recycled" {
			fields = append(fields, l.of(value))
		}
	}
	if t, ok := v.Interface().(messages.CreateTxn); ok {
		if len(t.ACL) > 0 && slices.Equal(t.ACL, l.lastACL) {
			fields[2] = true
		}
		l.lastACL = t.ACL
	}
	return fields
}

// This test fails if a field is added to a type with a handwritten encoder, whatever its tags are.
func TestLibraryReadsEveryFieldOfHotTypes(t *testing.T) {
	for _, typ := range hotTypes {
		for seed := range uint64(200) {
			message := randomMessage(typ, seed)
			l := layout{handles: map[reflect.Type]int{}}
			want := fmt.Sprint(l.of(reflect.ValueOf(&message).Elem()))
			if got := fmt.Sprint(readByLibrary(t, Encode(message))); got != want {
				t.Fatalf("%v, seed %d: the library reads\n%s; want\n%s", typ, seed, got, want)
			}
		}
	}
}

// withoutPoolMark returns a message that can be compared with one that does not come from a pool.
func withoutPoolMark(message any) any {
	switch m := message.(type) {
	case *messages.Requests:
		return &messages.Requests{Items: m.Items, Sent: m.Sent}
	case *messages.Deliveries:
		return &messages.Deliveries{Items: m.Items}
	}
	return message
}

// The messages are compared at the end, so none of them may depend on a buffer that a later one has reused.
func TestEveryFieldOfHotTypesSurvives(t *testing.T) {
	for _, typ := range hotTypes {
		var received []any
		for seed := range uint64(200) {
			first := Encode(randomMessage(typ, seed)).Decode()
			received = append(received, Encode(first).Decode()) // returns the first one to its pool, if it has one
		}
		for seed, got := range received {
			if want := randomMessage(typ, uint64(seed)); !reflect.DeepEqual(withoutPoolMark(got), want) {
				t.Fatalf("%v, seed %d: sent\n%+v, received\n%+v", typ, seed, want, got)
			}
		}
	}
}

func TestEncodeRecyclesOnlyBatchesFromThePool(t *testing.T) {
	pooled := messages.NewRequests(1)
	pooled.Items = append(pooled.Items, messages.Request{Xid: 1})
	own := &messages.Requests{Items: []messages.Request{{Xid: 1}}}
	Encode(own)
	Encode(pooled)
	if len(own.Items) != 1 || len(pooled.Items) != 0 {
		t.Errorf("the sender's batch is %+v, and the one from the pool is %+v", own, pooled)
	}
}
