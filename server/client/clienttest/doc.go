// Package clienttest runs an ensemble inside a test and injects faults, so that you can test how your program handles an expired
// session, a lost reply, a network partition or the loss of a server.
//
// [Start] starts an ensemble in memory, and [External] uses servers that run elsewhere, such as a ZooKeeper. [Ensemble.Dial] returns a
// [Client], which holds a connection for the code under test and has a method for each fault. The faults of one Client affect no other.
// Code that connects by itself uses [Client.Options], or [Ensemble.ConnectString] together with [Ensemble.ExpireSessions].
//
// Every test gets its own data and ports, so tests may run in parallel. Nothing is logged, and all goroutines stop when the test ends.
//
// A method that waits fails the test after one minute. Call such methods on the test's goroutine, as you would call t.Fatal.
// [Client.DropNextReply], [Client.Heal] and the partition methods do not wait, and any goroutine may call them.
//
// The manual page go-testing has examples.
package clienttest
