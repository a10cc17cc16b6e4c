package msgpack

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/vmihailenco/msgpack/v5"
)

// byLibrary returns the library's encoding of a value.
func byLibrary(t *testing.T, v any) []byte {
	var b bytes.Buffer
	enc := msgpack.NewEncoder(&b)
	enc.UseCompactInts(true)
	if err := enc.Encode(v); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// check compares the encoding of a value with the library's, and verifies that reading it consumes all bytes.
func check(t *testing.T, v any, got []byte, reads func(*Reader) bool) {
	t.Helper()
	if want := byLibrary(t, v); !bytes.Equal(got, want) {
		t.Errorf("%.20v is % x, the library writes % x", v, got[:min(20, len(got))], want[:min(20, len(want))])
	}
	if r := NewReader(got); !reads(&r) || r.End() != nil {
		t.Errorf("%.20v reads as something else: %v", v, r.End())
	}
	for cut := range min(len(got), 10) {
		if r := NewReader(got[:cut]); reads(&r) || !errors.Is(r.End(), io.ErrUnexpectedEOF) {
			t.Errorf("%.20v: %d of %d bytes say %v", v, cut, len(got), r.End())
		}
	}
}

func TestValuesAreTheLibrarys(t *testing.T) {
	for shift := range 64 {
		for _, v := range []uint64{1 << shift, 1<<shift - 1, 1<<shift + 1, -(1 << shift), -(1 << shift) - 1, -(1 << shift) + 1} {
			check(t, v, Buffer(nil).Uint(v), func(r *Reader) bool { return r.Uint() == v && r.err == nil })
			check(t, int64(v), Buffer(nil).Int(int64(v)), func(r *Reader) bool { return r.Int() == int64(v) && r.err == nil })
		}
	}
	for _, n := range []int{0, 1, 15, 16, 31, 32, 255, 256, 65535, 65536} {
		data := bytes.Repeat([]byte{7}, n)
		check(t, data, Buffer(nil).Bin(data), func(r *Reader) bool { got := r.Bin(); return got != nil && bytes.Equal(got, data) })
		check(t, string(data), Buffer(nil).Str(string(data)), func(r *Reader) bool { return bytes.Equal(r.Str(), data) && r.err == nil })
		array := Buffer(nil).Array(n)
		if want := byLibrary(t, make([]bool, n)); !bytes.HasPrefix(want, array) || len(want) != len(array)+n {
			t.Errorf("an array of %d begins with % x", n, array)
		}
		r := NewReader(append(array, data...))
		if got := r.List(1); got != n || r.err != nil || len(r.left) != n {
			t.Errorf("an array of %d has %d values: %v", n, got, r.err)
		}
		r = NewReader(array)
		if r.Array(n); r.End() != nil {
			t.Errorf("an array of %d: %v", n, r.End())
		}
	}
	check(t, true, Buffer(nil).Bool(true), func(r *Reader) bool { return r.Bool() })
	check(t, false, Buffer(nil).Bool(false), func(r *Reader) bool { return !r.Bool() && r.err == nil })
	check(t, []byte(nil), Buffer(nil).Bin(nil), func(r *Reader) bool { return r.Bin() == nil && r.err == nil })
	if r := NewReader(Buffer(nil).Nil()); !bytes.Equal(r.left, byLibrary(t, nil)) || !r.Nil() || r.Nil() || r.End() != nil {
		t.Errorf("nil reads as something else: %v", r.End())
	}
}

func TestReaderRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		data  []byte
		read  func(*Reader)
		wants string
	}{
		"4 GB": {[]byte{0xdb, 0xff, 0xff, 0xff, 0xff, 1}, func(r *Reader) { r.Str() },
			"need 4294967295 bytes at byte 5, but only 1 remain"},
		"4 G values": {[]byte{0xdd, 0xff, 0xff, 0xff, 0xff, 1}, func(r *Reader) { r.List(1) },
			"a list of 4294967295 items does not fit into the remaining 1 bytes"},
		"a float":           {[]byte{1, 0xca, 0, 0, 0, 0}, func(r *Reader) { r.Int(); r.Int() }, "0xca, expected an integer at byte 1"},
		"unsigned -1":       {[]byte{0xff}, func(r *Reader) { r.Uint() }, "code 0xff, expected an unsigned integer at byte 0"},
		"unsigned nil":      {[]byte{0xc0}, func(r *Reader) { r.Uint() }, "an unsigned integer"},
		"beyond 63 bits":    {Buffer(nil).Uint(1 << 63), func(r *Reader) { r.Int() }, "overflows int64, before byte 9"},
		"beyond 32 bits":    {Buffer(nil).Int(1 << 31), func(r *Reader) { r.Int32() }, "2147483648 overflows int32"},
		"below 32 bits":     {Buffer(nil).Int(math.MinInt32 - 1), func(r *Reader) { r.Int32() }, "overflows int32"},
		"above a limit":     {Buffer(nil).Uint(256), func(r *Reader) { r.UintUpTo(255) }, "256 exceeds the maximum of 255"},
		"a boolean of 1":    {[]byte{1}, func(r *Reader) { r.Bool() }, "a boolean"},
		"a string of nil":   {[]byte{0xc0}, func(r *Reader) { r.Str() }, "a string"},
		"a string of bytes": {Buffer(nil).Bin([]byte{1}), func(r *Reader) { r.Str() }, "a string"},
		"bytes of a string": {Buffer(nil).Str("a"), func(r *Reader) { r.Bin() }, "a byte string"},
		"a map":             {[]byte{0x80}, func(r *Reader) { r.Array(0) }, "expected an array"},
		"a longer array":    {[]byte{0x92, 1, 2}, func(r *Reader) { r.Array(1) }, "array has 2 elements, expected 1"},
		"values without room": {[]byte{0x92, 1, 2, 3}, func(r *Reader) { r.List(2) },
			"a list of 2 items does not fit into the remaining 3 bytes"},
		"a byte too much":       {[]byte{1, 2}, func(r *Reader) { r.Uint() }, "1 trailing bytes"},
		"what the caller knows": {[]byte{1, 2}, func(r *Reader) { r.Fail(errors.New("mine")); r.Fail(io.EOF) }, "mine"},
	} {
		r := NewReader(c.data)
		c.read(&r)
		if err := r.End(); err == nil || !strings.Contains(err.Error(), c.wants) {
			t.Errorf("%s: %v", name, err)
		}
		if r.Uint() != 0 || r.Int() != 0 || r.Str() != nil || r.Bin() != nil || r.List(1) != 0 || r.Nil() || r.Bool() {
			t.Errorf("%s: something was read behind the error", name)
		}
	}
}
