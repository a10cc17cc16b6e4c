// Package locktest checks the Go client's locks, queue, discovery and watched values from recorded histories.
//
// Each contender ([Contend]) competes for a mutex, a read-write lock, a semaphore and an election, produces and consumes queue items,
// registers two providers, and follows a Value, a Cache and a Service. It reports to a [Run]. [Run.Inject] aims faults at contenders that
// have a lock and an item. It also acts as an operator that deletes and recreates nodes and changes ACLs, and it waits for the recipes to
// recover after each step. [History.Check] then verifies the safety properties, and [History.CheckCoverage] that the run has exercised
// them. This package's test runs everything in one process. The test in server/tests/chaos uses a process for each server and contender, so
// that it can pause them and use ZooKeeper. It adds an outage of the whole ensemble, and read-only members.
//
// A slow machine can hide a violation, but cannot invent one. All times come from one monotonic clock, and:
//
//   - A recorded hold is never longer than the real one. It starts after the acquisition has returned, and ends before the last check that
//     found the hold's context alive.
//   - A recorded action of the operator is never shorter than the real one. Its transactions are applied exactly once, so the history has
//     the exact items that it has deleted and the exact order of its values.
//   - A list must include a provider only while a lease proves that the servers cannot have expired its session.
//   - Anything that a recipe learns after a delay, such as a deletion or a new ACL, is awaited and not timed.
//
// A fault lasts until other contenders have acquired the holder's lock, because a fault at a random time rarely produces that situation.
// Each guarded write creates a sequential node, so the final tree shows the order of all applied writes, including those whose replies were
// lost. The checks of the queue excuse only the items that the operator has deleted.
package locktest
