package msgpack

import (
	"bytes"
	"errors"
	"io"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/vmihailenco/msgpack/v5"
)

type streamed struct {
	Name  string
	Data  []byte
	Lists [][]struct{ A, B int64 }
	Map   map[string]any
}

func streamedSample(t testing.TB) (v streamed, encoded []byte) {
	v = streamed{Name: "name", Data: []byte{1}, Lists: [][]struct{ A, B int64 }{{{A: 1}}, nil}, Map: map[string]any{"key": []any{1.5}}}
	encoded, err := msgpack.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return v, encoded
}

func TestStreamReadsConsecutiveValues(t *testing.T) {
	want, one := streamedSample(t)
	const count = 500
	for _, wrap := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.HalfReader, iotest.DataErrReader} {
		s := NewStream(wrap(bytes.NewReader(bytes.Repeat(one, count))), int64(len(one)))
		for i := 1; i <= count; i++ {
			var got streamed
			if err := s.Decode(&got); err != nil || !reflect.DeepEqual(got, want) || s.Offset() != int64(i*len(one)) {
				t.Fatalf("value %d is %+v and ends at byte %d: %v", i, got, s.Offset(), err)
			}
		}
		if err := s.Decode(new(streamed)); !errors.Is(err, io.EOF) {
			t.Errorf("the end is reported as %v", err)
		}
	}
}

func TestStreamReadsNothingAfterAValue(t *testing.T) {
	_, one := streamedSample(t)
	next := strings.NewReader("x")
	if err := NewStream(io.MultiReader(bytes.NewReader(one), next), 1000).Decode(new(streamed)); err != nil || next.Len() == 0 {
		t.Errorf("%v, with %d bytes left", err, next.Len())
	}
}

func TestStreamReportsEveryTruncation(t *testing.T) {
	_, one := streamedSample(t)
	for n := 1; n < len(one); n++ {
		if err := NewStream(bytes.NewReader(one[:n]), 1000).Decode(new(streamed)); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("a value that ends at byte %d is reported as %v", n, err)
		}
	}
}

func TestStreamLimits(t *testing.T) {
	for want, input := range map[string]string{
		"65537 items":                   "\xdd\x00\x01\x00\x01" + strings.Repeat("\xc0", maxItems+1),
		"at depth 32":                   strings.Repeat("\x91", 1000) + "\xc0",
		"extension":                     "\xc7\x05\x00\xdf\xff\xff\xff\xff",
		"larger than the maximum of 10": "\xdb\x00\x10\x00\x00" + strings.Repeat("x", 1<<20),
	} {
		if err := NewStream(strings.NewReader(input), 100_000).Decode(new(any)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}

func TestStreamAllocatesLittleForAnyDamagedByte(t *testing.T) {
	_, one := streamedSample(t)
	for at := range one {
		for _, code := range []byte{0xc6, 0xc9, 0xdb, 0xdc, 0xdd, 0xde, 0xdf} { // the types with long lengths
			damaged := bytes.Clone(one)
			damaged[at] = code
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_ = NewStream(bytes.NewReader(damaged), 1<<30).Decode(new(streamed))
			runtime.ReadMemStats(&after)
			if size := after.TotalAlloc - before.TotalAlloc; size > 8<<20 {
				t.Errorf("the code %#x at byte %d allocates %d bytes", code, at, size)
			}
		}
	}
}

func FuzzStream(f *testing.F) {
	_, one := streamedSample(f)
	f.Add(bytes.Repeat(one, 2))
	f.Add([]byte("\x81\xa5Lists\xdd\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		for s := NewStream(bytes.NewReader(data), 1<<20); ; {
			start := s.Offset()
			if s.Decode(new(streamed)) != nil {
				return
			}
			if raw, err := msgpack.NewDecoder(bytes.NewReader(data[start:])).DecodeRaw(); err != nil || start+int64(len(raw)) != s.Offset() {
				t.Fatalf("the value at byte %d has %d bytes, but the next is at byte %d: %v", start, len(raw), s.Offset(), err)
			}
		}
	})
}
