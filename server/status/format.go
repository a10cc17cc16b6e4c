package status

import (
	"fmt"
	"math"
	"time"
)

// Span formats a duration in the largest unit that gives a value of at least 2: 90 s, 4 min, 30 h, 12 days.
func Span(d time.Duration) string {
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{24 * time.Hour, "days"}, {time.Hour, "h"}, {time.Minute, "min"}} {
		if n := d / unit.length; n >= 2 {
			return fmt.Sprintf("%d %s", n, unit.name)
		}
	}
	return fmt.Sprintf("%d s", max(d, 0)/time.Second)
}

func spanOfSeconds(s int64) string { return Span(time.Duration(s) * time.Second) }

func spanOfHours(h float64) string {
	return Span(time.Duration(min(h*float64(time.Hour), math.MaxInt64/2)))
}

// Size formats a number of bytes in decimal units.
func Size(bytes int64) string {
	value, units := float64(bytes), []string{"B", "kB", "MB", "GB", "TB", "PB"}
	for len(units) > 1 && math.Abs(value) >= 999.5 {
		value /= 1000
		units = units[1:]
	}
	if value < 9.95 && units[0] != "B" {
		return fmt.Sprintf("%.1f %s", value, units[0])
	}
	return fmt.Sprintf("%.0f %s", value, units[0])
}
