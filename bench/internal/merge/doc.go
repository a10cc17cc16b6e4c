// Package merge combines the results of generators that ran the same load at the same time.
//
// Counts and throughput are added. Percentiles are recalculated from the sum of the histograms, so they equal those that a single
// generator with the same latencies would report. A server process that several generators measured is counted once.
package merge
