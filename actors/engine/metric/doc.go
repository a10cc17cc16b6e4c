// Package metric provides the counters and summaries (of durations, sizes and queue lengths) that actors use.
//
// Values are recorded on hot paths, so recording never blocks and is safe from any goroutine. Reading totals and percentiles may block.
// Each observation is counted exactly once, even during concurrent reads.
package metric
