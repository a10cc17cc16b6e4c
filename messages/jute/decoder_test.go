package jute

import (
	"bytes"
	"testing"
)

// A frozen decoder returns a large value as a slice of the request, unless the slice would keep a lot of unrelated memory alive. All
// other values are copied.
func TestFrozenDecoderCopiesNoLargeValue(t *testing.T) {
	large, small := bytes.Repeat([]byte("x"), keepChunk), []byte("small")
	for _, c := range []struct {
		name   string
		frozen bool
		data   []byte
		rest   int
		shared bool
	}{
		{"large", true, large, 0, true},
		{"small", true, small, 0, false},
		{"large among others", true, large, 2 * keepChunk, false},
		{"large, not frozen", false, large, 0, false},
	} {
		buf := append(AppendBuffer(nil, c.data), make([]byte, c.rest)...)
		d := NewDecoder(buf)
		if c.frozen {
			d = NewFrozenDecoder(buf)
		}
		if got := d.Buffer(); !bytes.Equal(got, c.data) || (&got[0] == &buf[4]) != c.shared {
			t.Errorf("%s: shared is %v, want %v", c.name, &got[0] == &buf[4], c.shared)
		}
	}
}

func TestPeekPath(t *testing.T) {
	for record, want := range map[string]string{
		"": "", "\x00\x00\x00": "", "\x00\x00\x00\x00": "", "\x00\x00\x00\x00rest": "", "\x00\x00\x00\x02/a": "/a",
		"\x00\x00\x00\x02/a\x01": "/a", "\x00\x00\x00\x03/a": "", "\xff\xff\xff\xff/a": "", "\x80\x00\x00\x00/a": "",
	} {
		if got := PeekPath([]byte(record)); got != want {
			t.Errorf("%q begins with %q, want %q", record, got, want)
		}
	}
}
