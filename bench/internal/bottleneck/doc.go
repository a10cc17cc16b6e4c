// Package bottleneck concludes what limited a run, from the generator's evidence and the diagnoses of Troupe's servers.
//
// A conclusion names one cause, or those that the evidence cannot separate. It never changes a verdict or an exit code. The package does
// not diagnose the inside of a server itself, so it cannot disagree with troupe status --actors.
//
// The package also produces a [LatencyReport], by polling the servers for stage timings during a write load. The time that the client's
// server does not report is attributed to the network and the generator. Clocks of different servers are never compared, so another
// server's timings for the same write are shown separately.
package bottleneck
