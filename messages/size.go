package messages

import (
	"fmt"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
)

// FormatSize formats a number of bytes for people, in binary units: "512 B", "1.5 KiB", "977 KiB". The result is rounded, so it is not
// suitable for machine-readable output. The console's format.js produces the same text.
func FormatSize(bytes int64) string {
	if bytes < 0 {
		return "-" + humanize.IBytes(-uint64(bytes))
	}
	return humanize.IBytes(uint64(bytes))
}

// Plural formats a count for people, such as "1 node" or "2 nodes". noun is the singular form, and must have a regular plural.
func Plural[N int | int32 | int64 | uint64](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(int(n), noun, ""))
}
