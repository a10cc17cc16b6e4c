// Package load is the load generator. It opens sessions with servers that speak ZooKeeper's client protocol, sends the requests of a
// scenario, checks every reply and measures its latency.
//
// A run takes a [Config] (servers, number of sessions, outstanding requests per session, duration) and a [Scenario] (the requests that
// each session sends). It returns a [Result] with throughput, latency percentiles, errors, the generator's own CPU usage and, if
// process IDs are given, the servers' CPU and memory usage.
//
// Invariants:
//
//   - A reply is counted only after it is checked: it must have the xid of the oldest outstanding request, a zxid that does not
//     decrease, the expected error code, and data of the length and content that were written. A wrong reply fails the run, so a broken
//     server never looks fast.
//   - Every request is accounted for: it succeeds, fails with an error code, or is counted as lost when its connection closes or the
//     run ends.
//   - The generator uses little CPU, because it usually shares the machine with the server. Each event loop is one goroutine with one
//     poller and non-blocking sockets. One read call receives all replies that have arrived, and one write call sends the next
//     requests. Sending a request does not allocate memory.
//
// The driver moves the loops through the phases of a run. Each loop owns its sessions, so requests and replies touch no shared state.
package load
