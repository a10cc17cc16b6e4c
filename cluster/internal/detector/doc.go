// Package detector notices a leader whose machine has failed without closing its connections, long before syncLimit does.
//
//	leader                 learner                   other members
//	Heartbeat →                                      eight times per timeout
//	                     ← HeartbeatAck              the promise not to leave early within the timeout
//	                       Suspicion →               after a silence of the timeout
//	                                     ← Suspicion from a quorum: the learner ends its role
//
// These messages travel on the election links, which carry no data, and the election actor handles them, which never waits for the disk.
// Messages on the leader-learner link count as well (contact.go), so a leader that has only lost its election links is not replaced.
//
// The invariants are:
//
//   - A learner leaves early only if it and a quorum of voters have each received nothing from the leader for their timeouts. This is the
//     purpose of Raft's PreVote. Time in which the learner itself did not run does not count (watch.go).
//   - An outage of all links deposes no leader (watch.go), and the timeout grows only if elections do not help (departure.go).
//   - The leader's lease ends before an election that this package has caused can succeed (lease.go).
//   - The detector only ever ends a role earlier than syncLimit would. Zab's safety does not depend on it.
//
// A member takes part only on links whose Hello has link.HeartbeatFlag. A member with failover.leaderTimeout=0 therefore never suspects a
// leader and is never suspected. If the other members are no quorum, syncLimit alone applies.
//
// The logic has no clock, and all times are monotonic milliseconds. The scenarios in testdata pin the rules.
package detector
