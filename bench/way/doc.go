// Package way produces a latency breakdown of writes. It runs a write load while polling the servers' admin ports for the stage timings
// of the median write and the slowest writes, and for the busy time of each actor. The result is a Report.
//
// The generator measures the total latency of a write. The server that the client is connected to reports the time spent in each stage,
// and the remainder is attributed to the network and the generator. Clocks of different servers are never compared, so another server's
// timings for the same write are shown separately.
package way
