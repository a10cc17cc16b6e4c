package figure

import (
	"fmt"
	"maps"
	"slices"
)

// Figure holds the median, minimum and maximum of the results of several rounds.
type Figure struct {
	Median, Low, High float64
	// Rounds is the number of rounds. Zero means that there is no result.
	Rounds int
}

// Of summarizes values. For an even number of values, the median is the mean of the middle two.
func Of(values []float64) Figure {
	n := len(values)
	if n == 0 {
		return Figure{}
	}
	sorted := slices.Sorted(slices.Values(values))
	return Figure{Median: (sorted[(n-1)/2] + sorted[n/2]) / 2, Low: sorted[0], High: sorted[n-1], Rounds: n}
}

// OfRounds summarizes a table column, which maps round numbers to values.
func OfRounds(column map[int]float64) Figure {
	return Of(slices.Collect(maps.Values(column)))
}

// String returns "median (low..high)", or "-" if there is no result.
func (f Figure) String() string {
	switch f.Rounds {
	case 0:
		return "-"
	case 1:
		return Value(f.Median)
	}
	return fmt.Sprintf("%s (%s..%s)", Value(f.Median), Value(f.Low), Value(f.High))
}

// Times formats the figure as a ratio, such as "3.45 x (3.10..3.60)".
func (f Figure) Times() string {
	switch {
	case f.Rounds == 0:
		return "-"
	case f.Low == f.High:
		return fmt.Sprintf("%.2f x", f.Median)
	}
	return fmt.Sprintf("%.2f x (%.2f..%.2f)", f.Median, f.Low, f.High)
}
