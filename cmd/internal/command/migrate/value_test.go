//go:build full

package migrate

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// TestValues checks that any data is shown as printable text that includes the differing part.
func TestValues(t *testing.T) {
	long := strings.Repeat("ä", 3000)
	shown := `"` + long[:120] + `…" (6001 bytes, SHA-256 #…)`
	for _, c := range []struct {
		a, b []byte
		text string // "#" stands for a hash
		json string
	}{
		{nil, []byte{}, `null ≠ ""`, `null`},
		{[]byte("a\nb\x1b[2J"), []byte{0xff, 0xfe}, `"a\nb\x1b[2J" ≠ "\xff\xfe"`, `{"data":"a\nb\u001b[2J","bytes":7}`},
		{[]byte{0xff}, []byte("x"), `"\xff" ≠ "x"`, `{"dataBase64":"/w==","bytes":1}`},
		{[]byte(long + "x"), []byte("x"), shown + ` ≠ "x"`, ""},
		{[]byte(long + "x"), []byte(long + "y"), shown + " ≠ " + shown, ""},
		{[]byte(long[:200] + "x"), []byte(long[:200] + "y"), `"…` + long[:16] + `x" (201 bytes, SHA-256 #…) ≠ "…` + long[:16] +
			`y" (201 bytes, SHA-256 #…)`, ""},
		{[]byte(long[:200]), []byte(long[:200] + "y"), `"…` + long[:16] + `" (200 bytes, SHA-256 #…) ≠ "…` + long[:16] +
			`y" (201 bytes, SHA-256 #…)`, ""},
	} {
		a, b := &Node{Data: NewValue(c.a)}, &Node{Data: NewValue(c.b)}
		found := differences(a, b, Data)
		if len(found) != 1 {
			t.Errorf("%.20q and %.20q: %d differences", c.a, c.b, len(found))
			continue
		}
		text := fmt.Sprint(found[0].A, " ≠ ", found[0].B)
		for _, v := range []Value{a.Data, b.Data} {
			text = strings.Replace(text, v.hash()[:12], "#", 1)
		}
		if text != c.text {
			t.Errorf("%.20q and %.20q: %s, want %s", c.a, c.b, text, c.text)
		}
		if doc, err := json.Marshal(found[0].A); err != nil || c.json != "" && string(doc) != c.json {
			t.Errorf("%.20q: %s, %v, want %s", c.a, doc, err, c.json)
		}
	}
}
