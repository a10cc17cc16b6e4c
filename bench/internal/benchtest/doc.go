// Package benchtest provides helpers for the tests of the bench packages: a fake in-memory server that can be made to send wrong
// replies, and functions that run a load and fail the test if the run cannot be completed.
//
// A test configures how the fake alters its replies, and can read its address and the requests it has received. The fake listens on the
// loopback interface and stops when the test ends.
package benchtest
