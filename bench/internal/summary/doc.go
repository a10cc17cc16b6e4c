// Package summary provides the rows and cells that the text table and the HTML table of a run share. It never returns a percentile that
// the number of samples does not support.
package summary
