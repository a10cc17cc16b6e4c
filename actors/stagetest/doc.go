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
package stagetest
