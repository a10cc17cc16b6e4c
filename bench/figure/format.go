package figure

import "fmt"

// Value formats v with three significant digits, or with all its integer digits if there are more.
func Value(v float64) string {
	switch {
	case v >= 1000:
		return Count(v)
	case v >= 100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.2f", v)
}

// US formats a duration given in microseconds, using a suitable unit.
func US(us float64) string {
	switch {
	case us >= 1e6:
		return Value(us/1e6) + " s"
	case us >= 1e3:
		return Value(us/1e3) + " ms"
	}
	return Value(us) + " us"
}

// Count formats 1234567 as "1,234,567".
func Count(v float64) string {
	s := fmt.Sprintf("%.0f", v)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
