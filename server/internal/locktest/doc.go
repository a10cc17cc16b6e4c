// Package locktest checks mutual exclusion and fencing of the Go client's recipes from recorded histories.
//
// Contenders ([Contend]) compete for a mutex, a read-write lock, a semaphore and an election, and report each hold to a [Recorder].
// [Recorder.Inject] aims faults at contenders that hold a lock. [History.Check] then verifies the safety properties, and
// [History.CheckCoverage] that the run has exercised them. This package's test runs everything in one process. The test in
// server/chaostest uses a process for each server and contender, so that it can pause them.
//
// All times come from one monotonic clock. A recorded interval is never longer than the real one: it starts after the acquisition has
// returned, and ends before the last check that found the hold's context alive. A slow machine can therefore hide an overlap, but cannot
// invent one.
package locktest
