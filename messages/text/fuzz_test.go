package text

import (
	"strings"
	"testing"
	"unicode/utf8"
)

// FuzzText checks that Printable escapes exactly the unprintable texts.
func FuzzText(f *testing.F) {
	for _, text := range []string{"/a/plain/path é\u200d", "12345678\x7f\n\x1b[0m", "\xff\xfea\x00", "\u202e\U000e0001\U0001f600"} {
		f.Add(text)
	}
	plain := func(text string) bool { return utf8.ValidString(text) && !strings.ContainsFunc(text, isUnprintable) }
	f.Fuzz(func(t *testing.T, text string) {
		if got := Printable(text); !plain(got) || (got == text) != plain(text) || strings.ContainsFunc(OneLine(text), endsLine) {
			t.Fatalf("%q is escaped as %q, and on one line as %q", text, got, OneLine(text))
		}
	})
}
