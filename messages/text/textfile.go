package text

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Handwritten files (configuration, keys, scripts) have whatever encoding an editor or shell saved them in. That is usually UTF-8, but
// on Windows it is often UTF-8 with a byte order mark, or UTF-16. Code that reads such a file passes it through one of these functions
// first.

// DecodeText returns a file's text as UTF-8 without a byte order mark. Unless IsUTF16 recognizes the file as UTF-16, only the byte
// order mark is removed.
func DecodeText(file []byte) []byte {
	r := &textReader{source: bufio.NewReader(bytes.NewReader(file))}
	if IsUTF16(file) && file[0] != 0xff && file[0] != 0xfe {
		r.started, r.order = true, binary.LittleEndian
		if file[0] == 0 {
			r.order = binary.BigEndian
		}
	}
	text, _ := io.ReadAll(r) // the source cannot fail, and invalid input is replaced
	return text
}

// DecodeSecret returns a password, token or key as its user means it, whether it comes from a file, standard input or an environment
// variable. It decodes the text like DecodeText, and removes all byte order marks at the start and all line ends at the end. A pipe in
// PowerShell can add one of each. Spaces are part of the secret.
//
// The caller passes bytes for a file or a stream, and a string for a variable. A shell that copies a UTF-16 file to a variable drops the
// NUL bytes, which leaves ASCII text after the byte order mark.
func DecodeSecret[T string | []byte](text T) string {
	if variable, ok := any(text).(string); ok {
		text = T(strings.TrimPrefix(strings.TrimPrefix(variable, "\xff\xfe"), "\xfe\xff"))
	}
	return strings.TrimRight(strings.TrimLeft(string(DecodeText([]byte(text))), "\ufeff"), "\r\n")
}

// IsUTF16 reports whether a file is UTF-16. It checks for a byte order mark, or for a NUL byte in the first character, since text in
// other encodings contains no NUL.
func IsUTF16(file []byte) bool {
	if len(file) < 2 {
		return false
	}
	first, second := file[0], file[1]
	return first^second == 0xff^0xfe && first >= 0xfe || first != second && (first == 0 || second == 0)
}

// NewTextReader decodes a file like DecodeText, but recognizes UTF-16 only by its byte order mark.
func NewTextReader(r io.Reader) io.Reader { return &textReader{source: bufio.NewReader(r)} }

// A textReader removes a byte order mark and converts UTF-16 to UTF-8. It replaces invalid UTF-16 with U+FFFD.
type textReader struct {
	source  *bufio.Reader
	started bool             // the encoding is known
	order   binary.ByteOrder // nil unless the source is UTF-16
	decoded bytes.Buffer     // not yet returned by Read
	err     error            // the source's error, which follows its buffered bytes
}

// Read implements io.Reader. It waits for the source only while it has no complete character, so it suits interactive input.
func (r *textReader) Read(p []byte) (int, error) {
	if !r.started {
		r.started = true
		switch {
		case r.skip("\xff\xfe"):
			r.order = binary.LittleEndian
		case r.skip("\xfe\xff"):
			r.order = binary.BigEndian
		default:
			r.skip("\ufeff")
		}
	}
	if r.decoded.Len() == 0 {
		if len(r.peek(1)) == 0 {
			return 0, r.err
		}
		if r.order == nil {
			return r.source.Read(p)
		}
		for more := true; more; more = r.source.Buffered() >= 4 {
			char, size := r.peekUTF16()
			r.decoded.WriteRune(char)
			_, _ = r.source.Discard(size) // these bytes are buffered
		}
	}
	return r.decoded.Read(p)
}

// peek returns the next n bytes, or fewer if the source has ended or failed.
func (r *textReader) peek(n int) (next []byte) {
	if r.err == nil {
		next, r.err = r.source.Peek(n)
	} else {
		next, _ = r.source.Peek(min(n, r.source.Buffered()))
	}
	return next
}

// skip consumes mark if the source continues with it, and reports whether it did.
func (r *textReader) skip(mark string) bool {
	if string(r.peek(1)) != mark[:1] || string(r.peek(len(mark))) != mark {
		return false
	}
	_, _ = r.source.Discard(len(mark)) // these bytes are buffered
	return true
}

// peekUTF16 returns the next character and its size in the source.
func (r *textReader) peekUTF16() (char rune, size int) {
	next := r.peek(2)
	if len(next) < 2 {
		return utf8.RuneError, len(next)
	}
	if char = rune(r.order.Uint16(next)); !utf16.IsSurrogate(char) {
		return char, 2
	}
	if next = r.peek(4); len(next) == 4 {
		if char = utf16.DecodeRune(char, rune(r.order.Uint16(next[2:]))); char != utf8.RuneError {
			return char, 4
		}
	}
	return utf8.RuneError, 2
}
