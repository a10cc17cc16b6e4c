package text

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

// FuzzText checks that Printable escapes exactly the unprintable texts, and that DecodeText reads back both encodings with a byte order
// mark.
func FuzzText(f *testing.F) {
	for _, text := range []string{"/a/plain/path é\u200d", "12345678\x7f\n\x1b[0m", "\xff\xfea\x00", "\u202e\U000e0001\U0001f600"} {
		f.Add(text)
	}
	plain := func(text string) bool { return utf8.ValidString(text) && !strings.ContainsFunc(text, isUnprintable) }
	f.Fuzz(func(t *testing.T, text string) {
		if got := Printable(text); !plain(got) || (got == text) != plain(text) || strings.ContainsFunc(OneLine(text), endsLine) {
			t.Fatalf("%q is escaped as %q, and on one line as %q", text, got, OneLine(text))
		}
		text = string(bytes.ToValidUTF8(DecodeText([]byte(text)), nil))
		var wide []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			wide = binary.LittleEndian.AppendUint16(wide, unit)
		}
		if a, b := DecodeText(wide), DecodeText([]byte("\ufeff"+text)); string(a) != text || string(b) != text {
			t.Fatalf("%q is read back as %q from UTF-16 and as %q from UTF-8", text, a, b)
		}
	})
}
