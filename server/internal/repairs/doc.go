// Package repairs verifies the data directory in the background, and reports damage and its repair in the status and the metrics. The
// store does the work; see "Damaged files" in persistence/DESIGN.md.
package repairs
