//go:build full

package commands

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestDiffOfNestedJSON(t *testing.T) {
	nested := func(depth int, inner string) value {
		return value(strings.Repeat("[", depth) + inner + strings.Repeat("]", depth))
	}
	// With indentation, 1,000 levels would take 2 MB.
	for depth, indent := range map[int]string{1: "  ", maxIndentedDepth: strings.Repeat("  ", maxIndentedDepth), 1000: "", 9000: ""} {
		d := difference{"a", "b", nested(depth, "1.0"), nested(depth, "2"), true}
		if text := d.text(); d.same() || !strings.Contains(text, "\n-"+indent+"1\n+"+indent+"2\n") {
			t.Fatalf("%d levels: %.500s", depth, text)
		}
		d.b = nested(depth, " 1 ")
		if !d.same() {
			t.Errorf("%d levels: equivalent documents differ", depth)
		}
	}
}

func TestPlainNumbers(t *testing.T) {
	for n, want := range map[json.Number]json.Number{
		"0": "0", "-0": "0", "-0.00": "0", "-0e1": "0", "100": "100", "100.0": "100", "-0.50": "-0.5", "1E2": "100", "25e-3": "0.025",
		"12345678901234567890123.10": "12345678901234567890123.1", "1.0e400": "1.0e400",
	} {
		if got := plainNumber(n); got != want {
			t.Errorf("%s: got %s, want %s", n, got, want)
		}
	}
	if n := testing.AllocsPerRun(10, func() { plainNumber("8080.50") }); n > 0 {
		t.Errorf("an ordinary number takes %v allocations", n)
	}
}
