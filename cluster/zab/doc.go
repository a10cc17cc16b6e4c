// Package zab implements the atomic broadcast protocol, by which one leader brings all servers to the same history and keeps them in
// sync (Junqueira, Reed, Serafini: "Zab: High-performance broadcast for primary-backup systems", DSN 2011).
//
// Its inputs are the outcome of an election, the proposals from the leader's prep stage, and the acknowledgments from every server's
// transaction log. Its output is the committed transactions for each server's commit stage. The invariants are:
//
//   - At most one leader is established in an epoch.
//   - Transactions are committed in zxid order, each once a quorum has it on disk.
//   - Every committed transaction is in the history of every later leader.
//
// A term goes through the three phases of the paper:
//
//	leader                       learner
//	                           ← LearnerInfo   discovery: the new epoch is one above the highest acceptedEpoch of a quorum
//	LeaderInfo →
//	                           ← EpochAck      the learner's promise, its currentEpoch and its last zxid
//	Truncate, Snap…, History →                 synchronization: the learner receives exactly the leader's history
//	NewLeader →
//	                           ← NewLeaderAck
//	UpToDate →                                 broadcast: the learner serves clients from here on
//	Propose →                                  to followers
//	Offer →                                    optional: it lets a follower commit before the leader (follower_commit.go)
//	                           ← Ack
//	Commit →                                   observers get a single Inform instead of Propose and Commit
//
// # Durability order
//
//	before this is sent                  this must be on disk
//	LeaderInfo(e)                        the leader's acceptedEpoch = e
//	EpochAck(e)                          the learner's acceptedEpoch = e
//	Truncate, SnapBegin, History         the leader's currentEpoch = e
//	NewLeaderAck(e)                      the truncation, the snapshot and the history up to NewLeader; then currentEpoch = e
//	NewLeaderAck(e), if the history      the current and the proposed membership
//	  contains a reconfiguration
//	Ack(z)                               the log up to z
//	Ack(z), if z is or follows a         the new membership, before z is written to the log
//	  reconfiguration
//	Offer(z)                             the leader's log up to z
//	Commit(z)                            the log up to z, on a quorum; the leader counts itself only by its own log
//
// Leader and Learner are the pure decision logic. The actors around them send messages and do disk I/O. On the leader, a learner
// handler manages the exchange with one learner, and a sync sender reads the data that the learner lacks.
//
// The scenarios in testdata pin the rules, and a new rule needs a new scenario. Those in testdata/learner_actor show what a power failure
// would leave on disk when each promise is sent. allocs_test.go checks the allocations per proposal.
//
// # ZooKeeper bugs that the design rules out
//
// The numbers are ZOOKEEPER-n issues. Some concern other packages, and are listed here because they appeared in ensembles.
//
//   - 335, 1264, 1653, 2678, 3023, 3911, 4643, 4646, 4785: the learner writes to disk in the required order, from a single goroutine.
//   - 790, 1277: only an established leader's prep stage assigns zxids; a transfer ends an epoch before its counter overflows.
//   - 962, 4394, 4685: the end of the history and the start of the broadcast are fixed in one step; nothing is proposed before UpToDate.
//   - 975, 2212: the report of a server that already follows a leader counts only if the leader confirms it and the memberships are equal.
//   - 1154, 1156, 2355: a learner is truncated step by step to where the histories diverge, and its tree is rebuilt from disk.
//   - 1194, 1270, 1324: a term is one state machine; each quorum is reached once, and an acknowledgment counts in only one phase.
//   - 1549, 1551, 1642, 4925: snapshots hold only committed transactions; observers and followers share synchronization code that rejects
//     gaps.
//   - 2845, 4203, 4712: all actors of a role stop before the next role starts.
//   - 3056, 3642, 3781: a leader's snapshot is installed next to the old state; a used data directory without a snapshot is rejected.
//   - 1319, 3104, 3127, 3145, 3249, 3306, 3531: a snapshot is the tree at exactly one zxid, with a digest that is verified on load.
//   - 1367, 2926, 4541, 4837: sessions are part of the tree, and the transaction that closes one lists the nodes that it deletes.
//   - 1863, 2247, 4306: a session's requests form one queue; a failed log write is never acknowledged; messages are sent in bounded parts.
package zab
