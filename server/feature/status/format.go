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
