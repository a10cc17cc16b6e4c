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
//	Commit(z)                            the log up to z, on a quorum; the leader counts itself only by its own log
//
// Leader and Learner are the pure decision logic. The actors around them send messages and do disk I/O. On the leader, a learner
// handler manages the exchange with one learner, and a sync sender reads the data that the learner lacks.
package zab
