package messages

import (
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Handwritten files (configuration, keys, scripts) have whatever encoding an editor or shell saved them in. That is usually UTF-8, but
// on Windows it is often UTF-8 with a byte order mark, or UTF-16. Code that reads such a file passes it through one of these functions
// first.

// DecodeText returns a file's text as UTF-8 without a byte order mark. Unless IsUTF16 recognizes the file as UTF-16, only the byte
// order mark is removed.
func DecodeText(file []byte) []byte {
	decoder := textDecoder()
	if IsUTF16(file) && file[0] != 0xff && file[0] != 0xfe {
		order := unicode.LittleEndian
		if file[0] == 0 {
			order = unicode.BigEndian
		}
		decoder = unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder()
	}
	text, _, err := transform.Bytes(decoder, file)
	if err != nil {
		return file // unreachable: these decoders replace invalid input with U+FFFD
	}
	return text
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
func NewTextReader(r io.Reader) io.Reader { return transform.NewReader(r, textDecoder()) }

func textDecoder() transform.Transformer { return unicode.BOMOverride(encoding.Nop.NewDecoder()) }
