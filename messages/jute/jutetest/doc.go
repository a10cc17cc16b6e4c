// Package jutetest is the client's side of the protocol for tests that must control each request and connection. It has no socket, clock
// or goroutine: a [Session] turns requests into bytes and bytes into replies, and the test carries the bytes. server/servertest has a form
// with a socket.
//
// The model in cluster/guarantees, bench/wire and the comparison with ZooKeeper do not use this package, so that they stay independent.
package jutetest
