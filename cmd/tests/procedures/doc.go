// Package procedures runs operators' procedures on Troupe processes and on real ZooKeeper, and compares the outcomes. It checks
// promise L3: where ZooKeeper serves with all acknowledged data after a procedure, Troupe does too, or the manual's page of differences
// gives the reason and the one command that resolves it.
//
//	go test ./cmd/tests/procedures -long -run 'Procedures/troupe'
//	go test ./cmd/tests/procedures -long -run 'Procedures/zookeeper/wiped' -v
//	go test ./cmd/tests/procedures -long -run Procedures -profile production
//	.ci/run procedures
//
// The table is in procedures_test.go. A procedure uses only what an operator has with both servers: it edits, copies and deletes files,
// and starts, stops and kills processes (operator_test.go). Clients observe the outcome (clients_test.go):
//
//   - Every running member serves in its configured role, and commits a write.
//   - A member that serves has every acknowledged write, unless the procedure itself has discarded that write.
//   - All members have the same nodes.
//   - The same holds after the leader and as many other voters as the ensemble can spare are killed.
//
// A row that names a difference must leave Troupe waiting. The headline of troupe status must then name the cause, and the command that
// it suggests must be the documented one. The test runs that command as printed, and then checks the outcome (differences_test.go).
// The exception is the reset of a member, which the status describes in words: the test runs the manual's command on the stopped member.
//
// With -profile production, the rows run only on Troupe, on an ensemble from troupe init with the shipped timing (see server/servertest).
// The operator then changes the membership as the manual describes for such an ensemble: with troupe init --add or --replace, the key
// join and troupe leave (production_test.go). One more row follows the runbooks for backups, rolling restarts and recovery. A row that
// cannot apply gives the reason in its field plainOnly.
//
// The rollbacks need the binary of the last release, which the flag -released names. ZooKeeper runs the same steps without a change of
// version. A kill does not discard unsynced data; server/tests/kill and the simulation cover that.
//
// TestEnsembleLastsForYears (years_test.go) takes one ensemble from troupe init through the runbooks of the manual, while an application
// writes and the clock advances by more than three years. After each step, and within the steps, troupe status must have exactly the
// expected verdict and findings. The test ignores -binary, because it needs the build of servertest.NewCalendar. Its full disks need root.
//
// TestRemedies (remedies_test.go) provokes each finding whose advice is a command that changes data, and runs that command.
//
// The tests in bucket_test.go keep backups in a real S3 server, SeaweedFS, which the flag -weed names. The CI step bucket runs them.
package procedures
