package migrate

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages/text"
)

const (
	valueHead  = 4096 // leading bytes of a node's data that are kept
	shownRunes = 60   // characters of the data shown in a line
	sharedHead = 15   // bytes shown before the first difference
)

// Value represents a node's data. Short data is stored in full; for long data, only a prefix, the length and a hash are stored. Two
// Values are equal if their data is equal.
type Value struct {
	null bool // null data, which differs from empty data
	size int
	head string
	sum  [sha256.Size]byte // set only for long data
	skip int               // leading bytes of head that String omits
}

// NewValue returns the Value for data. It does not retain data.
func NewValue(data []byte) Value {
	v := Value{null: data == nil, size: len(data), head: string(data[:min(len(data), valueHead)])}
	if len(data) > valueHead {
		v.sum = sha256.Sum256(data)
	}
	return v
}

// trimCommonPrefix returns the value for display next to other. A long common prefix is omitted.
func (v Value) trimCommonPrefix(other Value) Value {
	same := 0
	for same < min(len(v.head), len(other.head)) && v.head[same] == other.head[same] {
		same++
	}
	if same <= shownRunes/2 || same == valueHead { // if the stored prefixes are identical, only the hashes show the difference
		return v
	}
	for v.skip = same - sharedHead; v.skip > 0 && !utf8.RuneStart(v.head[v.skip]); {
		v.skip--
	}
	return v
}

// String returns the data as quoted text, truncated if it is long.
func (v Value) String() string {
	if v.null {
		return "null"
	}
	begin := `"`
	end := `"`
	text := []rune(text.Printable(v.text()[v.skip:]))
	if v.skip > 0 {
		begin = `"…`
	}
	if len(text) > shownRunes || v.size > valueHead {
		text, end = text[:min(len(text), shownRunes)], `…"`
	}
	if begin+end == `""` {
		return begin + string(text) + end
	}
	return fmt.Sprintf("%s%s%s (%d bytes, SHA-256 %s…)", begin, string(text), end, v.size, v.hash()[:12])
}

// text returns head without a trailing partial character.
func (v Value) text() string {
	head := v.head
	if v.size <= valueHead {
		return head
	}
	for i := len(head) - 1; i >= max(0, len(head)-utf8.UTFMax); i-- {
		if utf8.RuneStart(head[i]) {
			if !utf8.FullRuneInString(head[i:]) {
				head = head[:i]
			}
			break
		}
	}
	return head
}

func (v Value) hash() string {
	if v.size <= valueHead {
		sum := sha256.Sum256([]byte(v.head))
		return hex.EncodeToString(sum[:])
	}
	return hex.EncodeToString(v.sum[:])
}

// MarshalJSON returns null, or an object with the same field names as `troupe cli --json`. A sha256 field indicates that the data is
// truncated.
func (v Value) MarshalJSON() ([]byte, error) {
	if v.null {
		return []byte("null"), nil
	}
	o := struct {
		Data   *string `json:"data,omitempty"`
		Base64 string  `json:"dataBase64,omitempty"`
		Bytes  int     `json:"bytes"`
		SHA256 string  `json:"sha256,omitempty"`
	}{Bytes: v.size}
	if text := v.text(); utf8.ValidString(text) {
		o.Data = &text
	} else {
		o.Base64 = base64.StdEncoding.EncodeToString([]byte(v.head))
	}
	if v.size > valueHead {
		o.SHA256 = v.hash()
	}
	return json.Marshal(o)
}
