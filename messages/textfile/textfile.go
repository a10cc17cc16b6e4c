package textfile

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrNUL reports a file that is not text in a supported encoding.
var ErrNUL = errors.New("the file contains NUL bytes, so it is binary, UTF-32, or UTF-16 without a byte order mark: save it as UTF-8 text")

// Decode is like ToUTF8, but returns ErrNUL if the text contains a NUL byte.
func Decode(file []byte) ([]byte, error) {
	text := ToUTF8(file)
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, ErrNUL
	}
	return text, nil
}

// ToUTF8 removes a byte order mark, and converts the rest if the mark is that of UTF-16. Contents without a mark are unchanged.
func ToUTF8(file []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), file) // cannot fail: invalid UTF-16 becomes U+FFFD
	return text
}

// NewReader converts a stream like ToUTF8.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// IsUTF16 reports whether a file starts with a byte order mark of UTF-16.
func IsUTF16(file []byte) bool {
	return bytes.HasPrefix(file, []byte("\xff\xfe")) || bytes.HasPrefix(file, []byte("\xfe\xff"))
}

// TrimSecret returns the password, token or key in a decoded file or an environment variable. It removes all byte order marks at the
// start and all line ends at the end, because a pipe in PowerShell can add one of each. Spaces are part of the secret.
func TrimSecret[T string | []byte](text T) string {
	if IsUTF16([]byte(text)) { // a shell that copies a UTF-16 file to a variable drops the NUL bytes, but not the mark
		text = text[2:]
	}
	return strings.TrimRight(strings.TrimLeft(string(text), "\ufeff"), "\r\n")
}
