// Package probes implements the checks that service managers, load balancers and scripts run before they act: whether this server is
// alive, whether it serves clients, and whether a member is safe to stop. It also plans the order of a rolling restart and restarts
// members.
//
// Liveness never depends on other members. If the liveness probe failed without a quorum, the supervisor would kill the members needed
// to regain it. Only the leader decides whether a member is safe to stop, and it sends heartbeats to its learners first.
package probes
