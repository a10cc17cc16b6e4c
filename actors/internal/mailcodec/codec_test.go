package mailcodec

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"

	library "github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/troupekeeper/troupe/messages"
)

type numbers struct {
	i   int
	i8  int8
	i16 int16
	i32 int32
	i64 int64
	u   uint
	u8  uint8
	u16 uint16
	u32 uint32
	u64 uint64
	f32 float32
	f64 float64
	c   complex128
}

type node struct {
	children []node
	value    any
}

func proposals() *messages.Proposals {
	return &messages.Proposals{Sent: 7, Items: []messages.Proposal{
		{Header: messages.TxnHeader{Zxid: 1 << 40, Xid: -2}, Encoded: []byte{1}, Body: &messages.SetDataTxn{Path: "/a", Data: []byte{}}},
		{Body: &messages.MultiTxn{Ops: []messages.MultiOp{{Body: &messages.DeleteTxn{Path: "/b"}}, {}, {Body: &messages.CloseSessionTxn{}}}}},
	}}
}

// joined returns the msgpack of a message in one piece, with each payload after its header.
func joined(m *Message) (all []byte) {
	payloads := m.payloads
	for rest := m.data; len(rest) > 0; {
		size := 1
		switch rest[0] {
		case msgpcode.Uint8, msgpcode.Int8:
			size = 2
		case msgpcode.Uint16, msgpcode.Int16, msgpcode.Array16:
			size = 3
		case msgpcode.Uint32, msgpcode.Int32, msgpcode.Float, msgpcode.Array32, msgpcode.Str32, msgpcode.Bin32:
			size = 5
		case msgpcode.Uint64, msgpcode.Int64, msgpcode.Double:
			size = 9
		}
		all = append(all, rest[:size]...)
		if rest[0] == msgpcode.Str32 || rest[0] == msgpcode.Bin32 {
			all = append(all, payloads[0]...)
			payloads = payloads[1:]
		}
		rest = rest[size:]
	}
	return all
}

// readByLibrary returns what the library decodes from a message. It must consume all bytes.
func readByLibrary(t *testing.T, m *Message) any {
	t.Helper()
	rest := bytes.NewReader(joined(m))
	value, err := library.NewDecoder(rest).DecodeInterface()
	if err != nil || rest.Len() > 0 {
		t.Fatalf("the library leaves %d bytes, with the error %v", rest.Len(), err)
	}
	return value
}

// The test of package server covers the types of all messages. This one covers the kinds of Go types, and their extreme values.
func TestDecodeReturnsAnEqualMessage(t *testing.T) {
	type onePointer struct{ ack *messages.Ack } // an interface holds it without a copy
	for _, message := range []any{
		[][]string{{"a", "b"}, nil, {}, {""}}, [][]byte{{1}, {}, nil, {2, 3}}, onePointer{}, onePointer{&messages.Ack{Zxid: 1}},
		nil, struct{}{}, true, "", "\xff", 0, [2][]int{{}, nil}, [0]int{}, []struct{}{{}, {}},
		[]byte(nil), []byte{}, []string(nil), []string{}, make([]byte, 2*maxReused), make([]int, 1<<16),
		(*messages.Ack)(nil), (*int)(nil), map[int]int(nil), map[int]int{1: 2}, io.EOF,
		numbers{
			math.MaxInt, math.MaxInt8, math.MaxInt16, math.MaxInt32, math.MaxInt64,
			math.MaxUint, math.MaxUint8, math.MaxUint16, math.MaxUint32, math.MaxUint64, math.MaxFloat32, math.Inf(1), 1i,
		},
		numbers{i: math.MinInt, i8: math.MinInt8, i16: math.MinInt16, i32: math.MinInt32, i64: math.MinInt64, f32: -0.1, f64: -0.1},
		node{children: []node{{value: node{value: 1}}, {children: []node{}, value: (*messages.Ack)(nil)}}},
		messages.MembershipChange{}, messages.MembershipChange{Members: new("")},
		messages.Request{Body: []byte{}, Identities: []messages.Identity{}}, messages.Request{},
		&messages.Output{Pieces: []messages.Piece{}}, proposals(),
	} {
		m := Encode(message)
		readByLibrary(t, m)
		if got := m.Decode(); !reflect.DeepEqual(got, message) {
			t.Errorf("%.200s\nis decoded as %.200s", fmt.Sprintf("%#v", message), fmt.Sprintf("%#v", got))
		}
	}
}

func TestLibraryReadsTheDocumentedLayout(t *testing.T) {
	for want, message := range map[string]any{
		"[0 <nil> 1]": []error{io.EOF, nil, io.ErrClosedPipe},
		"[-1 -2 -3 -4 -5 6 200 60000 4000000000 10 0.5 -1.5 [0 0]]": numbers{-1, -2, -3, -4, -5, 6, 200, 6e4, 4e9, 10, 0.5, -1.5, 0},
		"[[true false] <nil> []]":                                   [][]bool{{true, false}, nil, {}},
		"[text [1 2] []]": struct {
			s       string
			b, none []byte
		}{"text", []byte{1, 2}, nil},
	} {
		want = fmt.Sprintf("[%d %s]", dynamicTypeOf(message).number, want)
		if got := fmt.Sprint(readByLibrary(t, Encode(message))); got != want {
			t.Errorf("the library reads %s, want %s", got, want)
		}
	}
}

func TestOnlyPayloadsAndHandlesAreShared(t *testing.T) {
	type message struct {
		output  *messages.Output
		counter *atomic.Int64
		add     func(int64) int64
		err     error
	}
	counter := &atomic.Int64{}
	frames := make([]byte, 6, 50)
	piece := make([]byte, 1, 100)
	output := &messages.Output{Conn: 7, Frames: frames, Pieces: []messages.Piece{{Data: piece}}}
	m := Encode(message{output, counter, counter.Add, io.EOF})
	*output = messages.Output{}
	data := m.data
	got := m.Decode().(message)
	clear(data)
	if got.output.Conn != 7 {
		t.Errorf("the output is %+v: it shares memory with the original or with the encoding", got.output)
	}
	if &got.output.Frames[0] != &frames[0] || cap(got.output.Frames) != cap(frames) {
		t.Error("the frames were copied or clipped, so their buffer cannot return to its pool")
	}
	if data := got.output.Pieces[0].Data; &data[0] != &piece[0] || cap(data) != cap(piece) {
		t.Error("a shared reply buffer was copied")
	}
	got.add(1)
	if got.counter != counter || counter.Load() != 1 || got.err != io.EOF {
		t.Errorf("the handles are %+v", got)
	}
}

func TestTypesWithTheSameName(t *testing.T) {
	type twin struct{ n int }
	twins := []any{twin{1}}
	{
		type twin struct{ s string }
		twins = append(twins, twin{"a"})
	}
	var group sync.WaitGroup
	for i := range 8 { // the first uses of a type may be concurrent
		group.Go(func() {
			message := []any{twins[i%2], twins[1-i%2]}
			if got := Encode(message).Decode(); !reflect.DeepEqual(got, message) {
				t.Errorf("%#v is decoded as %#v", message, got)
			}
		})
	}
	group.Wait()
}
