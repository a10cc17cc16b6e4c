package text

import (
	"math"
	"testing"
)

func TestFormatSize(t *testing.T) {
	for bytes, want := range map[int64]string{
		0: "0 B", 1023: "1023 B", 1024: "1.0 KiB", 1_000_000: "977 KiB", 1<<20 - 1: "1024 KiB", 1 << 30: "1.0 GiB",
		-1536: "-1.5 KiB", math.MinInt64: "-8.0 EiB",
	} {
		if got := FormatSize(bytes); got != want {
			t.Errorf("FormatSize(%d) = %q, want %q", bytes, got, want)
		}
	}
}

func TestPlural(t *testing.T) {
	for want, got := range map[string]string{
		"0 nodes": Plural(0, "node"), "1 node": Plural(1, "node"), "1000 ephemeral nodes": Plural(int64(1000), "ephemeral node"),
		"2 replies": Plural(uint64(2), "reply"), "2 watches": Plural(int32(2), "watch"),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "100": 100, "+5": 5, "100.0": 100, "100.": 100, "512 B": 512, "1_000": 1000, "1e3": 1000, "1e": 1e18, "2T": 2e12, "1gi": 1 << 30,
		".5k": 500, "1.500GiB": 3 << 29, "1.5\u00a0MB ": 15e5, "0.7KiB": 716, "1048576.5": 1 << 20, "1048576.000": 1 << 20,
		"1,000": 1000, "1,048,576": 1 << 20, "10,00,000": 1e6, "1,000.5kB": 1000500, "1,000,000 kB": 1e9, "9223372036854775807": math.MaxInt64,
	} {
		if got, err := ParseSize(text, math.Floor); got != want || err != nil {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{
		"1,5GiB", "1,50 GB", "1,500 MB", "0,500", "1,5", ",5G", "1,", "1.000,5k", "100.000", "100.000 B", "1.024", "1.5", "1.000.000",
		"", "k", "-1", "NaN", "+Inf", "1 iB", "1 000", "8EiB", "9223372036854775808",
	} {
		if got, err := ParseSize(text, math.Floor); err == nil {
			t.Errorf("%q was accepted as %d", text, got)
		}
	}
}
