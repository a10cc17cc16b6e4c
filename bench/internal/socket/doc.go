// Package socket polls many sockets on one thread, reads and writes them without blocking, and checks that the open file limit allows
// enough of them.
//
// Only [Poller.Wait] blocks, and only up to its timeout. On Linux the system calls bypass the Go scheduler, so a goroutine that polls
// in a loop must first call [AddProcessors].
package socket
