// Package metric provides the counters and summaries (of durations, sizes and queue lengths) that actors use.
//
// Values can be recorded from any goroutine, and recording never blocks, because hot paths do it. Reading totals and percentiles may
// block. Each observation is counted exactly once, even during concurrent reads.
package metric
