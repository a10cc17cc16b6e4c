package notation

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// ErrAmbiguous is the error for a number whose comma or point may separate thousands.
var ErrAmbiguous = errors.New("the comma or point is ambiguous: write thousands as in 1500, and decimals as in 1.5 or 1.1250")

// grouped matches a number such as 10,000 or 1.500. Commas and points separate thousands in some countries and decimals in others.
var grouped = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}([.,]\d{3})+$`)

// Count parses an integer such as 500, 10_000 or 0x1f. A leading zero does not make it octal.
func Count(text string) (int64, error) {
	digits := strings.ReplaceAll(text, "_", "")
	base := 10
	if strings.HasPrefix(strings.ToLower(digits), "0x") {
		base = 0
	}
	n, err := strconv.ParseInt(digits, base, 64)
	if err != nil {
		return 0, errors.New("must be an integer, such as 500 or 10_000")
	}
	return n, nil
}

// Number parses a finite number such as 0.5, 1e6 or 10_000. It refuses a comma, and a point that may separate thousands.
func Number(text string) (float64, error) {
	if grouped.MatchString(text) {
		return 0, ErrAmbiguous
	}
	v, err := strconv.ParseFloat(strings.ReplaceAll(text, "_", ""), 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return 0, errors.New("must be a number, such as 0.5 or 10_000")
	}
	return v, nil
}
