// Package machine reads the CPU time and resident memory of processes and of the machine. It also judges whether other processes
// have disturbed a run (meter.go), and identifies the commit from which a binary was built (commit.go).
//
// CPU times are totals since the process started. To measure an interval, read twice and subtract.
//
// A value that the operating system does not provide is reported as an error or as unknown, never as 0. The usage of other processes is
// available only on Linux.
package machine
