// Package compare measures several servers in turn on the same machine and reports how they differ.
//
// The caller specifies the subjects (the servers under test), the number of rounds and the duration of each measurement. The result is
// a [Comparison] that holds every sample. Its tables show the median, minimum and maximum over all rounds, next to the best result that
// this machine allows (see package baseline).
//
// Only one subject runs at a time, and all get the same configuration and the same loads. Ratios are computed within a round, so
// changes in the machine's speed between rounds cancel out.
package compare
