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
	"unsafe"

	library "github.com/vmihailenco/msgpack/v5"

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

// The test of package server covers the types of all messages. This one covers the kinds of Go types, and their extreme values.
func TestDecodeReturnsAnEqualMessage(t *testing.T) {
	shared, short := []string{"a", "b"}, bytes.Repeat([]byte{1}, blockSize/4)
	for _, message := range []any{
		[][]string{shared, shared, nil, shared, shared[:1], {}, {}, shared}, [][][]string{{shared}, {shared}},
		[][]byte{short, {}, short[1:], nil, short, short, {2, 3}, short},
		nil, struct{}{}, true, "", "\xff", 0, [2][]int{{}, nil}, [0]int{}, []struct{}{{}, {}},
		[]byte(nil), []byte{}, []string(nil), []string{}, make([]byte, 2*maxScratch), make([]int, 1<<16),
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
		Encode("a later message reuses the encoder")
		if got := m.Decode(); !reflect.DeepEqual(got, message) {
			t.Errorf("%.200s\nis decoded as %.200s", fmt.Sprintf("%#v", message), fmt.Sprintf("%#v", got))
		}
		rest := bytes.NewReader(m.data)
		if _, err := library.NewDecoder(rest).DecodeInterface(); err != nil || rest.Len() > 0 {
			t.Errorf("%T: the library leaves %d bytes, with the error %v", message, rest.Len(), err)
		}
	}
}

func TestLibraryReadsTheDocumentedLayout(t *testing.T) {
	shared := []bool{true, false}
	for want, message := range map[string]any{
		"[*messages.Proposals [[[[1099511627776 0 0 -2 0] 0 0 [1] [*messages.SetDataTxn [/a [] 0]]] [[0 0 0 0 0] 0 0 <nil> " +
			"[*messages.MultiTxn [[[0 [*messages.DeleteTxn [/b]]] [0 <nil>] [0 [*messages.CloseSessionTxn [<nil>]]]]]]]] 7]]": proposals(),
		"[[]error [0 <nil> 1]]": []error{io.EOF, nil, io.ErrClosedPipe},
		"[mailcodec.numbers [-1 -2 -3 -4 -5 6 200 60000 4000000000 10 0.5 -1.5 [0 0]]]": numbers{
			-1, -2, -3, -4, -5, 6, 200, 6e4, 4e9, 10, 0.5, -1.5, 0,
		},
		"[[][]bool [[true false] true <nil> true [true]]]": [][]bool{shared, shared, nil, shared, shared[:1]},
	} {
		var got any
		if err := library.Unmarshal(Encode(message).data, &got); err != nil || fmt.Sprint(got) != want {
			t.Errorf("the library reads\n%v, with the error %v; want\n%s", got, err, want)
		}
	}
}

func TestOnlyHandlesAreShared(t *testing.T) {
	type message struct {
		output  *messages.Output
		counter *atomic.Int64
		add     func(int64) int64
		err     error
	}
	counter := &atomic.Int64{}
	output := &messages.Output{Frames: []byte("frames"), Pieces: []messages.Piece{{Data: make([]byte, 1, 100)}}}
	piece := unsafe.SliceData(output.Pieces[0].Data)
	m := Encode(message{output, counter, counter.Add, io.EOF})
	clear(output.Frames)
	*output = messages.Output{}
	got := m.Decode().(message)
	clear(m.data)
	if string(got.output.Frames) != "frames" {
		t.Errorf("the frames are %q: they share memory with the original or with the encoding", got.output.Frames)
	}
	if data := got.output.Pieces[0].Data; unsafe.SliceData(data) != piece || cap(data) != 100 {
		t.Error("a shared reply buffer was copied")
	}
	got.add(1)
	if got.counter != counter || counter.Load() != 1 || got.err != io.EOF {
		t.Errorf("the handles are %+v", got)
	}
}

func TestAppendingToDecodedBytesChangesNoOthers(t *testing.T) {
	got := Encode([][]byte{{1}, {2}}).Decode().([][]byte)
	got[0] = append(got[0], 3)
	if got[1][0] != 2 {
		t.Errorf("the byte strings are %v", got)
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
