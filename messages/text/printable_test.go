package text

import (
	"encoding/json"
	"testing"
)

func TestPrintable(t *testing.T) {
	for _, c := range []struct{ text, printable, lines, one string }{
		{"/app/ünïcode/日本 \\x", "/app/ünïcode/日本 \\x", "/app/ünïcode/日本 \\x", "/app/ünïcode/日本 \\x"},
		{"a\x1b[2J\n\tb\r", `a\x1b[2J\n\tb\r`, "a\\x1b[2J\n\tb\\r", "a\x1b[2J\\n\tb\\r"},
		{"\x7f\u009b\u0085", `\u007f\u009b\u0085`, `\u007f\u009b\u0085`, "\x7f\u009b\\u0085"},
		{"\u202egpj.exe\u2028\u2066", `\u202egpj.exe\u2028\u2066`, `\u202egpj.exe\u2028\u2066`, "\u202egpj.exe\\u2028\u2066"},
		{"\x9b\xe4\ufffd", "\\x9b\\xe4\ufffd", "\\x9b\\xe4\ufffd", "\x9b\xe4\ufffd"},
		{"👩\u200d🚒 \U000e0041", "👩\u200d🚒 " + `\udb40\udc41`, "👩\u200d🚒 " + `\udb40\udc41`, "👩\u200d🚒 \U000e0041"},
	} {
		if got := Printable(c.text); got != c.printable {
			t.Errorf("%q: %q, want %q", c.text, got, c.printable)
		}
		if got := PrintableLines(c.text); got != c.lines {
			t.Errorf("lines of %q: %q, want %q", c.text, got, c.lines)
		}
		if got := OneLine(c.text); got != c.one {
			t.Errorf("%q on one line: %q, want %q", c.text, got, c.one)
		}
	}
}

// Escaping does not change the meaning of JSON, so a machine-readable response can be made safe for terminals.
func TestPrintableJSON(t *testing.T) {
	text := "\x00\x1b\x7f\u009b\u202e\u2028\U000e0041 ä"
	object, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	var back string
	if err := json.Unmarshal([]byte(PrintableLines(string(object))), &back); err != nil || back != text {
		t.Errorf("%q became %q (%v)", text, back, err)
	}
}

// Text is scanned eight bytes at a time, so the position of a byte must not affect how it is escaped.
func TestPrintableAtEveryOffset(t *testing.T) {
	const text = "0123456789abcdefg"
	for b := range 256 {
		char := string([]byte{byte(b)})
		for at := range len(text) {
			if got, want := Printable(text[:at]+char+text[at:]), text[:at]+Printable(char)+text[at:]; got != want {
				t.Fatalf("byte %#x at offset %d: got %q, want %q", b, at, got, want)
			}
		}
	}
}
