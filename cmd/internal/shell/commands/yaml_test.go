//go:build full

package commands

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// TestYAMLQuoting checks keys and values against the types of YAML 1.1, which the library's own reader does not know.
func TestYAMLQuoting(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		var out strings.Builder
		if err := printYAML(&out, map[string]string{text: text}, true); err != nil || out.String() != fmt.Sprintf("%s: %[1]s\n", want) {
			t.Errorf("%q is printed as %q: %v", text, out.String(), err)
		}
	}
	for _, text := range []string{
		"yes", "No", "ON", "off", "y", "N", "~", "null", "", "=", "<<", "1:30", "-1:30:00.5", "0o7", "017", "0b1_0", "0x_f", "1_000", "1,000",
		"1e3", "1.", ".5", "1.2.3", ".inf", "-.Inf", ".NaN", "2026-01-31", "2026-1-3 3:12:00 -5", "2026-01-31T03:12:00Z", ":name", "a\tb",
	} {
		check(text, strconv.Quote(text))
	}
	check(" a ", "' a '")
	check("\x1b\u009b", `"\e\x9B"`)
	check("a\u202e", "\"a\u202e\"") // a terminal shows \u202e, which means the same only within double quotes
	for _, text := range []string{"/app", "only", "10.0.0.7:2181", "zk1:2181", "12 B", "é"} {
		check(text, text)
	}
}
