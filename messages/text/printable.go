package text

import (
	"encoding/binary"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Text chosen by clients or unknown peers (paths, data, names in certificates) can contain terminal control sequences, line breaks, or
// characters that reverse the direction of the surrounding text. The functions in this file escape such characters. All other text,
// including backslashes, is returned unchanged.

// Printable makes text safe for one line of a response, log or terminal. Control characters, line breaks, bidirectional marks and
// invalid UTF-8 bytes become escapes such as \n, \x1b and \u202e.
func Printable(text string) string { return escape(text, isUnprintable) }

// PrintableLines is like Printable, but keeps newlines and tabs.
func PrintableLines(text string) string {
	return escape(text, func(r rune) bool { return r != '\n' && r != '\t' && isUnprintable(r) })
}

// OneLine makes text safe for programs that read line by line. It escapes only the characters that such programs may treat as line
// breaks.
func OneLine(text string) string { return escape(text, endsLine) }

// isUnprintable reports whether r is a control character, a format character or a line or paragraph separator. The two zero-width
// joiners are exempt, because some languages and emoji need them.
func isUnprintable(r rune) bool {
	const nonJoiner, joiner = '\u200c', '\u200d'
	if r < 0x7f { // includes notText
		return r < ' '
	}
	return r != nonJoiner && r != joiner && unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp)
}

func endsLine(r rune) bool {
	switch {
	case r >= '\n' && r <= '\r', r >= 0x1c && r <= 0x1e, r == 0x85, r == 0x2028, r == 0x2029:
		return true
	}
	return false
}

// notText represents a byte that is not valid UTF-8. Unlike utf8.RuneError, it cannot occur in valid text.
const notText rune = -1

// escape escapes the characters for which the `special` callback returns true.
func escape(text string, special func(rune) bool) string {
	i := 0
	for i < len(text) {
		if i += plainPrefix(text[i:]); i == len(text) {
			break
		}
		r, size := decode(text[i:])
		if special(r) {
			break
		}
		i += size
	}
	if i == len(text) {
		return text
	}
	b := append(make([]byte, 0, len(text)+16), text[:i]...)
	for i < len(text) {
		r, size := decode(text[i:])
		switch {
		case !special(r):
			b = append(b, text[i:i+size]...)
		case r == notText:
			b = append(append(b, `\x`...), hexDigits(rune(text[i]), 2)...)
		default:
			b = appendEscape(b, r)
		}
		i += size
	}
	return string(b)
}

// plainPrefix returns the number of printable ASCII characters at the start of text. None of these is ever escaped. It checks eight
// bytes at a time, because every log line passes through it.
func plainPrefix(text string) (n int) {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for ; n+8 <= len(text); n += 8 {
		// The subtraction sets the high bit of a byte below 0x20, and the addition sets it for 0x7f.
		if w := binary.LittleEndian.Uint64([]byte(text[n : n+8])); (w|(w-' '*ones)|(w+ones))&highBits != 0 {
			break
		}
	}
	for n < len(text) && text[n] >= ' ' && text[n] < 0x7f {
		n++
	}
	return n
}

func decode(text string) (r rune, size int) {
	if r = rune(text[0]); r < utf8.RuneSelf {
		return r, 1
	}
	if r, size = utf8.DecodeRuneInString(text); r == utf8.RuneError && size == 1 {
		r = notText
	}
	return r, size
}

// appendEscape appends the escape for r. Characters above 0x7e use JSON's syntax, so that escaped JSON is still valid.
func appendEscape(b []byte, r rune) []byte {
	switch {
	case r == '\n':
		return append(b, `\n`...)
	case r == '\r':
		return append(b, `\r`...)
	case r == '\t':
		return append(b, `\t`...)
	case r < 0x7f:
		return append(append(b, `\x`...), hexDigits(r, 2)...)
	case r > 0xffff:
		high, low := utf16.EncodeRune(r)
		return appendEscape(appendEscape(b, high), low)
	}
	return append(append(b, `\u`...), hexDigits(r, 4)...)
}

func hexDigits(r rune, width int) string {
	digits := strconv.FormatInt(int64(r), 16)
	return strings.Repeat("0", max(0, width-len(digits))) + digits
}
