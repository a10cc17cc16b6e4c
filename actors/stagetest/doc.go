// Package stagetest tests custom stages without a running server.
//
// Run takes a stage through the conformance suite, which includes failures and leader changes:
//
//	func TestMyStage(t *testing.T) { stagetest.Run(t, stagetest.Options{}, MyStage()) }
//
// New starts a standalone server around some stages, and NewEnsemble starts three members whose leader the test can transfer, kill or
// partition. The servers run the real pipeline, election and replication code. Their disks and network are in memory, and they run on
// the test's goroutine with a clock that the test advances, so a test needs no port or directory and has the same result in each run.
//
// The manual page custom-builds has examples.
//
// A stage may block on an external system, but not on another actor, the test's clock or the test, which cannot run during the call.
// Client methods and Await wait up to a second of real time for a stage's own goroutines, such as a service, but Pass does not. The suite
// sees which commits reach a stage, and cannot detect a Resumer that stores its position before the work is done.
package stagetest
