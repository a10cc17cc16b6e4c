// Package quorum defines which sets of servers form a quorum, and computes the highest zxid that a quorum has acknowledged.
//
// A Rule is built from the members of an ensemble with their groups and weights. It is immutable and does no I/O. Any two quorums of a
// rule have a server in common. During a reconfiguration two rules apply, and a decision needs a quorum of each.
package quorum
