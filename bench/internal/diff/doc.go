// Package diff compares the saved results of two benchmark runs, and merges those of generators that ran at the same time.
//
// [Read] reduces any JSON file that troupe bench writes to a list of metrics, each with a spread if the file allows one. [Of] pairs the
// metrics of two runs. A difference counts as better or worse if the two spreads do not overlap, or if it is too large for
// an overlap to explain. A large difference is never reported as within the spread.
//
// A measurement that received no answer is not a metric, so it never appears as zero. All text from the files is made printable before it
// enters a [Diff].
//
// [Merge] adds counts and throughput, and recalculates percentiles from the sum of the histograms, so they equal those of a single
// generator with the same latencies. A server process that several generators measured is counted once.
package diff
