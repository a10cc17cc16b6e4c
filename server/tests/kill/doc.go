// Package kill checks that a standalone server keeps its promises when it crashes: an acknowledged write is there after the next start,
// a rejected one is not, and one without a reply is there completely or not at all.
//
//	go test ./server/tests/kill -run Kill -rounds 200 -seed 7
//
// TestKill runs the real binary. While many clients work, the process is killed at a random moment: under load, during its start, in a
// snapshot, at a new log segment, or twice in a row. Two of three kills are power failures, which also discard unsynced data; those need
// Linux and root. TestCrash… do the same in the test's process, on a disk in memory that also tears sectors. TestDamage… flip bytes at
// rest, TestFull… fill the disk, and TestFailing… make its operations fail.
//
// The model in cluster/guarantees recomputes every reply from the requests and the order of the log. After each start, a client reads the
// whole tree, so that the model notices any state that was lost or invented. The test itself checks only what happens to sessions:
//
//   - A session can be resumed after a start if, and only if, the log has not closed it (campaign_test.go).
//   - An abandoned session expires, but a start gives it its full timeout again (ghost_test.go).
//
// TestLossNoticed shows that these checks fail if the server acknowledges writes without an fsync.
package kill
