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
// A check for leaked goroutines must run after the kit's cleanup: use goleak.VerifyTestMain, or register it with t.Cleanup before Start.
// A loaded machine can expire a short session at any time, so use a short timeout only to wait for an expiry. Importing the kit adds the
// server's dependencies to your module. "troupe help go-testing" has an example.
package clienttest
