// Package figure computes summary statistics: percentiles of a histogram ([Latency]), and the median, minimum and maximum over several
// rounds ([Figure]). It also formats numbers, so that they look the same in all reports.
//
// JSON field names include their unit, and a missing result is distinct from 0.
package figure
