package msgpack

import (
	"errors"
	"io"
	"math"
	"reflect"
	"strings"
	"testing"
)

type inner struct{ Word string }

type outer struct {
	Flag  bool
	Small uint8
	Sign  int32
	Large uint64
	Data  []byte
	List  []inner
	Maybe *inner
	Local chan int `msgpack:"-"`
}

func TestStructsRoundTrip(t *testing.T) {
	for _, want := range []outer{
		{},
		{Data: []byte{}, List: []inner{}, Maybe: &inner{}},
		{Flag: true, Small: 255, Sign: math.MinInt32, Large: math.MaxUint64, Data: []byte{1}, List: []inner{{Word: "a"}, {Word: "\xff"}},
			Maybe: &inner{Word: strings.Repeat("a", 70000)}},
	} {
		data := Append([]byte("before"), &want)
		record, ok := strings.CutPrefix(string(data), "before")
		var got outer
		if err := Decode([]byte(record), &got); !ok || err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%.200v became %.200v, %v", want, got, err)
		}
		for cut := range min(len(record), 50) {
			if err := Decode([]byte(record[:cut]), &outer{}); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%d of %d bytes say %v", cut, len(record), err)
			}
		}
	}
}

func TestDecodeRefuses(t *testing.T) {
	begin := Buffer(nil).Array(7).Bool(true).Uint(1).Int(-1).Uint(1)
	for want, data := range map[string]Buffer{
		"outer has 2 fields, expected 7":                                     Buffer(nil).Array(2),
		"code 0x80, expected an array at byte 0":                             {0x80},
		"nil, expected an array":                                             Buffer(nil).Nil(),
		"code 0x1, expected a boolean at byte 1":                             {0x97, 1},
		"256 overflows uint8 before byte 5":                                  Buffer(nil).Array(7).Bool(true).Uint(256),
		"code 0xff, expected an unsigned integer":                            Buffer(nil).Array(7).Bool(true).Int(-1),
		"code 0xca, expected an integer":                                     {0x97, 0xc2, 1, 0xca, 0, 0, 0, 0},
		"overflows int32":                                                    Buffer(nil).Array(7).Bool(true).Uint(1).Uint(1 << 63),
		"code 0xa1, expected a byte string":                                  begin.Str("a"),
		"need 4294967295 bytes at byte 10, but only 1 remain":                append(begin[:5:5], 0xc6, 0xff, 0xff, 0xff, 0xff, 1),
		"a list of 4294967295 items does not fit into the remaining 1 bytes": append(begin[:5:5], 0xc0, 0xdd, 0xff, 0xff, 0xff, 0xff, 1),
		"nil, expected a string at byte 8":                                   begin[:5:5].Nil().Array(1).Array(1).Nil(),
		"code 0xc4, expected a string at byte 8":                             begin[:5:5].Nil().Array(1).Array(1).Bin([]byte{}),
		"1 trailing bytes":                                                   begin[:5:5].Nil().Nil().Nil().Nil(),
		"a list of 2 items does not fit into the remaining 2 bytes":          begin[:5:5].Nil().Array(2).Array(1).Str(""),
		"inner has 0 fields, expected 1":                                     begin[:5:5].Nil().Nil().Array(0),
		"code 0xa0, expected an array at byte 7":                             begin[:5:5].Nil().Nil().Str(""),
		"code 0xc1, expected an array at byte 6":                             append(begin[:5:5], 0xc0, 0xc1),
	} {
		if err := Decode(data, &outer{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("% x: %v, want %s", data, err, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte{})
	f.Add(Append(nil, &outer{}))
	f.Add(Append(nil, &outer{Sign: -1, Data: []byte{1}, List: []inner{{Word: "a"}, {}}, Maybe: &inner{Word: "b"}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		var got, again outer
		if Decode(data, &got) != nil {
			return
		}
		if err := Decode(Append(nil, &got), &again); err != nil || !reflect.DeepEqual(again, got) {
			t.Fatalf("%+v became %+v, %v", got, again, err)
		}
	})
}
