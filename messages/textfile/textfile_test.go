package textfile

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

const sample = "dataDir=/väter/日本/👩\r\ntickTime=2000\r\n"

func wide(order binary.AppendByteOrder, text string) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestDecode(t *testing.T) {
	for name, c := range map[string]struct{ file, want string }{
		"plain":                   {sample, sample},
		"nothing":                 {"", ""},
		"a digit":                 {"7", "7"},
		"with a mark":             {"\ufeff" + sample, sample},
		"a mark alone":            {"\ufeff", ""},
		"a mark within":           {"a\ufeffb", "a\ufeffb"},
		"Latin-1":                 {"a=\xe4\xf6\n", "a=\xe4\xf6\n"},
		"UTF-16, little":          {wide(binary.LittleEndian, "\ufeff"+sample), sample},
		"UTF-16, big":             {wide(binary.BigEndian, "\ufeff"+sample), sample},
		"UTF-16, truncated":       {"\xff\xfea\x00b", "a\ufffd"},
		"UTF-16, lone surrogates": {"\xfe\xff\xd8\x00\x00a\xdc\x00\x00b\xd8\x00", "\ufffda\ufffdb\ufffd"},
		"UTF-16, many buffers":    {wide(binary.BigEndian, "\ufeff"+strings.Repeat("👩", 3000)), strings.Repeat("👩", 3000)},
		"part of a mark":          {"\xef\xbb", "\xef\xbb"},
	} {
		if got, err := Decode([]byte(c.file)); err != nil || string(got) != c.want {
			t.Errorf("%s: %q, want %q (%v)", name, got, c.want, err)
		}
		got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(c.file))))
		if err != nil || string(got) != c.want {
			t.Errorf("%s, byte by byte: %q, want %q (%v)", name, got, c.want, err)
		}
	}
}

func TestDecodeRejectsNUL(t *testing.T) {
	for _, file := range []string{wide(binary.LittleEndian, sample), wide(binary.BigEndian, sample), "\xff\xfe\x00\x00", "a\x00"} {
		if got, err := Decode([]byte(file)); got != nil || !errors.Is(err, ErrNUL) {
			t.Errorf("%q: got %q and %v, want ErrNUL", file, got, err)
		}
	}
}

func TestTrimSecret(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "pw": "pw", "pw\n": "pw", "pw\r": "pw", "pw\r\n\r\n": "pw", "\ufeffpw\r\n": "pw", "\ufeff\ufeffpw": "pw", " p w \n": " p w ",
		"p\nw": "p\nw", "\xff\xfepw\r": "pw", "\xfe\xffpw": "pw", "pä": "pä",
	} {
		if got := TrimSecret(text); got != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
}
