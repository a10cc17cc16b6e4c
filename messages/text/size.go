package text

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode"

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

// Commas and points separate thousands in some countries and decimals in others.
var (
	groupedNumber = regexp.MustCompile(`^[1-9]\d*(,\d{2,})*,\d{3,}(\.\d*)?$`)
	ambiguousSize = regexp.MustCompile(`(?i)^\+?(\d+,\d+[kmgtpe].*|\d{0,3}\.(000|\d*[1-9]\d*)b?)$`)
)

// ParseSize parses a size such as 100, 1,000,000, 200kB (powers of 1000) or 1.5 MiB (powers of 1024), and applies round to a fraction of
// a byte. It rejects ambiguous sizes such as 1,5GiB, 1,500MB and 100.000. The error does not repeat the text.
func ParseSize(text string, round func(float64) float64) (int64, error) {
	text = strings.ReplaceAll(strings.TrimSpace(text), "_", "")
	number := strings.TrimRightFunc(text, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsSpace(r) })
	suffix := strings.TrimSpace(text[len(number):])
	if ambiguousSize.MatchString(number+suffix) || (strings.Contains(number, ",") && !groupedNumber.MatchString(number)) {
		return 0, errors.New("the comma or point is ambiguous: write decimals as in 1.5GiB, and thousands as in 100000")
	}
	number = strings.ReplaceAll(number, ",", "")
	unit, errUnit := humanize.ParseBytes("1" + suffix)
	if n, err := strconv.ParseUint(number, 10, 63); err == nil && unit == 1 { // a float64 has too few digits for the largest sizes
		return int64(n), nil
	}
	n, err := strconv.ParseFloat(number, 64)
	if err != nil || errUnit != nil || n < 0 || n*float64(unit) >= math.MaxInt64 {
		return 0, errors.New("must be a number of bytes, such as 100, 200kB or 1MiB")
	}
	return int64(round(n * float64(unit))), nil
}

// Plural formats a count for people, such as "1 node" or "2 nodes". noun is the singular form, and must have a regular plural.
func Plural[N int | int32 | int64 | uint64](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(int(n), noun, ""))
}
