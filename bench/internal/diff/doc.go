// Package diff compares the saved results of two benchmark runs.
//
// [Read] reduces any JSON file that troupe bench writes to a list of metrics, each with a spread if the file allows one. [Of] pairs the
// metrics of two runs. A difference counts as better or worse if the two spreads do not overlap, or if it is too large for
// an overlap to explain. A large difference is never reported as within the spread.
//
// A measurement that received no answer is not a metric, so it never appears as zero. All text from the files is made printable before it
// enters a [Diff].
package diff
