package messages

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
