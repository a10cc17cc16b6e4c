// Package summary provides the rows, cells and lines that the text and HTML reports of runs share. It never returns a percentile that
// the number of samples does not support.
package summary
