package messages

import "github.com/dustin/go-humanize"

// FormatSize formats a number of bytes for people, in binary units: "512 B", "1.5 KiB", "977 KiB". The result is rounded, so it is not
// suitable for machine-readable output. The console's format.js produces the same text.
func FormatSize(bytes int64) string {
	if bytes < 0 {
		return "-" + humanize.IBytes(-uint64(bytes))
	}
	return humanize.IBytes(uint64(bytes))
}
