//go:build unix

package workload

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Workload files and flags share these parsers. The callers check the range and name the value in errors.

// ParseBytes parses a size such as 100, 200kB or 1.5 MiB. It rejects commas, because 100,200 may be meant as a list of sizes.
func ParseBytes(text string) (int, error) {
	v, err := messages.ParseSize(text, math.Floor)
	if err != nil || v > math.MaxInt || strings.Contains(text, ",") {
		return 0, errors.New("must be a number of bytes, such as 100, 200kB or 1MiB")
	}
	return int(v), nil
}

// ParseDuration parses a duration such as 250ms or 1m 30s.
func ParseDuration(text string) (time.Duration, error) {
	v, err := time.ParseDuration(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		return 0, errors.New("must be a duration with a unit, such as 250ms or 10s")
	}
	return v, nil
}

// ParseInt parses a decimal integer such as 10_000.
func ParseInt(text string) (int, error) {
	v, err := strconv.Atoi(strings.ReplaceAll(text, "_", ""))
	if err != nil {
		return 0, errors.New("must be an integer, such as 500 or 10_000")
	}
	return v, nil
}

// ParseNumber parses a finite number such as 0.5, 1e6 or 10_000.
func ParseNumber(text string) (float64, error) {
	v, err := strconv.ParseFloat(strings.ReplaceAll(text, "_", ""), 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return 0, errors.New("must be a number, such as 0.5 or 10_000")
	}
	return v, nil
}
