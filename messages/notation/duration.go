package notation

import (
	"errors"
	"math"
	"regexp"
	"strings"
	"time"
)

// Day is the unit d. It always has 24 hours, even when the clocks change.
const Day = 24 * time.Hour

var (
	errDuration = errors.New("must be a duration with a unit, such as 250ms, 10s, 15m, 6h or 7d")

	durationTerm = regexp.MustCompile(`^([\d.]+) ?(\pL+) ?`)
	// wholeThousands is narrower than grouped, because Troupe prints durations such as 1.234s.
	wholeThousands = regexp.MustCompile(`^[1-9]\d{0,2}\.000$`)

	// extraUnits expresses the units that time.ParseDuration lacks in those that it has. Troupe prints min and days.
	extraUnits = map[string]struct {
		unit   string
		factor time.Duration
	}{"min": {"m", 1}, "d": {"h", 24}, "day": {"h", 24}, "days": {"h", 24}, "w": {"h", 7 * 24}}
)

// Duration parses a duration such as 250ms, 1.5h, 7d, 1d12h or "5 min", with an optional sign. Only 0 needs no unit. The unit m means
// minutes; M is refused, because it often means months.
func Duration(text string) (time.Duration, error) {
	rest, negative := strings.CutPrefix(strings.TrimSpace(text), "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}
	if rest == "0" {
		return 0, nil
	}
	var sum time.Duration
	for first := true; first || rest != ""; first = false {
		term := durationTerm.FindStringSubmatch(rest)
		if term == nil {
			return 0, errDuration
		}
		d, err := parseTerm(term[1], term[2])
		if err != nil {
			return 0, err
		}
		if d > math.MaxInt64-sum {
			return 0, errDuration
		}
		sum += d
		rest = rest[len(term[0]):]
	}
	if negative {
		return -sum, nil
	}
	return sum, nil
}

func parseTerm(number, unit string) (time.Duration, error) {
	if unit == "M" {
		return 0, errors.New("the unit M is ambiguous: write minutes as in 6m, and months in days, as in 180d")
	}
	if wholeThousands.MatchString(number) {
		return 0, errors.New("the point is ambiguous: write either 10ms or 10000ms, not 10.000ms")
	}
	unit = strings.ToLower(unit)
	factor := time.Duration(1)
	if extra, ok := extraUnits[unit]; ok {
		unit = extra.unit
		factor = extra.factor
	}
	d, err := time.ParseDuration(number + unit)
	if err != nil || d > math.MaxInt64/factor {
		return 0, errDuration
	}
	return d * factor, nil
}

// DurationIn is like Duration, but also accepts a bare Number of the given unit.
func DurationIn(text string, unit time.Duration) (time.Duration, error) {
	if n, err := Number(text); err == nil && math.Abs(n*float64(unit)) < math.MaxInt64 {
		return time.Duration(math.Round(n * float64(unit))), nil
	}
	return Duration(text)
}

// Millis parses a Count of milliseconds, or a Duration that is a whole number of them.
func Millis(text string) (int64, error) {
	if n, err := Count(text); err == nil {
		return n, nil
	}
	d, err := Duration(text)
	if err == nil && d%time.Millisecond != 0 {
		return 0, errors.New("must be a whole number of milliseconds")
	}
	return d.Milliseconds(), err
}
