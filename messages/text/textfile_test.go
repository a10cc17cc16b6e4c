package text

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
)

func TestDecodeText(t *testing.T) {
	const text = "dataDir=/väter/日本/👩\r\ntickTime=2000\r\n"
	wide := func(order binary.AppendByteOrder, text string) string {
		var b []byte
		for _, unit := range utf16.Encode([]rune(text)) {
			b = order.AppendUint16(b, unit)
		}
		return string(b)
	}
	for name, c := range map[string]struct {
		file, want string
		streams    bool
	}{
		"plain":                    {text, text, true},
		"nothing":                  {"", "", true},
		"a digit":                  {"7", "7", true},
		"with a mark":              {"\ufeff" + text, text, true},
		"a mark alone":             {"\ufeff", "", true},
		"a mark within":            {"a\ufeffb", "a\ufeffb", true},
		"Latin-1":                  {"a=\xe4\xf6\n", "a=\xe4\xf6\n", true},
		"UTF-16, little":           {wide(binary.LittleEndian, "\ufeff"+text), text, true},
		"UTF-16, big":              {wide(binary.BigEndian, "\ufeff"+text), text, true},
		"UTF-16, little, unmarked": {wide(binary.LittleEndian, text), text, false},
		"UTF-16, big, unmarked":    {wide(binary.BigEndian, text), text, false},
		"UTF-16, cut off":          {"\xff\xfea\x00b", "a\ufffd", true},
		"UTF-16, lone surrogates":  {"\xfe\xff\xd8\x00\x00a\xdc\x00\x00b\xd8\x00", "\ufffda\ufffdb\ufffd", true},
		"UTF-16, many buffers":     {wide(binary.BigEndian, "\ufeff"+strings.Repeat("👩", 3000)), strings.Repeat("👩", 3000), true},
		"part of a mark":           {"\xef\xbb", "\xef\xbb", true},
	} {
		if got := string(DecodeText([]byte(c.file))); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		got, err := io.ReadAll(NewTextReader(iotest.OneByteReader(strings.NewReader(c.file))))
		if c.streams && (err != nil || string(got) != c.want) {
			t.Errorf("%s, byte by byte: %q, want %q (%v)", name, got, c.want, err)
		}
	}
}

func TestTextReaderReturnsTheTextBeforeAnError(t *testing.T) {
	for file, want := range map[string]string{"a": "a", "\xef": "\xef", "\xff\xfea\x00": "a"} {
		got, err := io.ReadAll(NewTextReader(iotest.TimeoutReader(strings.NewReader(file))))
		if string(got) != want || !errors.Is(err, iotest.ErrTimeout) {
			t.Errorf("%q: got %q and %v, want %q and the source's error", file, got, err, want)
		}
	}
}

func TestDecodeSecret(t *testing.T) {
	for file, want := range map[string]string{
		"": "", "pw": "pw", "pw\n": "pw", "pw\r": "pw", "pw\r\n\r\n": "pw", "\ufeffpw\r\n": "pw", "\ufeff\ufeffpw": "pw", " p w \n": " p w ",
		"\xff\xfep\x00w\x00\r\x00\n\x00": "pw", "\xfe\xff\x00p\x00w": "pw", "p\x00w\x00\n\x00": "pw", "p\nw": "p\nw", "\xff\xfe\x2d\x4e": "中",
	} {
		if got := DecodeSecret([]byte(file)); got != want {
			t.Errorf("the file %q is read as %q, want %q", file, got, want)
		}
	}
	for variable, want := range map[string]string{"\ufeffpw\r": "pw", "\xff\xfepw\r": "pw", "\xfe\xffpw": "pw", "pä": "pä"} {
		if got := DecodeSecret(variable); got != want {
			t.Errorf("the variable %q is read as %q, want %q", variable, got, want)
		}
	}
}
