// Package probes implements the checks that service managers, load balancers and scripts run before they act: whether this server is
// alive, whether it serves clients, and whether a member is safe to stop. It also plans the order of a rolling restart and restarts
// members.
//
// Liveness never depends on other members. If the liveness probe failed without a quorum, the supervisor would kill the members needed
// to regain it. Only the leader decides whether a member is safe to stop, and it sends heartbeats to its learners first.
//
// Voters decides, without a clock or I/O, which losses an ensemble survives, so that the status and /safe-to-stop apply the same rules. The
// loss of a follower is survived if the leader keeps a quorum of reliable voters. The loss of the leader also needs an election, which is
// guaranteed to succeed only among voters that can all reach each other.
package probes
