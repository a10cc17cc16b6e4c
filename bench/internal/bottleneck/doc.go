// Package bottleneck concludes what limited a run, from the generator's evidence and the diagnoses of Troupe's servers.
//
// A conclusion names one cause, or those that the evidence cannot separate. It never changes a verdict or an exit code. The package does
// not diagnose the inside of a server itself, so it cannot disagree with troupe status --actors.
package bottleneck
