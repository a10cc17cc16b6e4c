// Package way produces a latency breakdown of writes. It runs a write load while polling the servers' admin ports for the stage timings
// of the median write and the slowest writes, and for the busy time of each actor. The result is a Report.
//
// The stage timings on the client's own server, plus a remainder attributed to the network and the generator, add up to the latency
// that the generator measured. Clocks of different servers are never compared, so another server's timings for the same write are shown
// separately.
package way
