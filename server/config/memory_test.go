package config

import "testing"

func TestParseMemoryLimit(t *testing.T) {
	for text, want := range map[string]int64{"off": 0, "0": 0, "40%": 400, "12.5 %": 125, "8GiB": 8 << 30, "2 MB": 2e6, "1048576": 1 << 20} {
		if got, err := parseMemoryLimit(text, 1000); got != want || err != nil {
			t.Errorf("%q: %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "40", "0.4", "0%", "101%", "NaN%", "-1", "1,5GiB", "9EiB", "much"} {
		if got, err := parseMemoryLimit(text, 1000); err == nil {
			t.Errorf("%q was accepted as %d", text, got)
		}
	}
}
