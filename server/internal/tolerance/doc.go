// Package tolerance decides which losses an ensemble survives. Status and /safe-to-stop both use it, so that they apply the same rules.
//
// The loss of a follower is survived if the leader keeps a quorum of reliable voters. The loss of the leader also needs an election, which
// is guaranteed to succeed only among voters that can all reach each other. The package is pure: it reads no clock and does no I/O.
package tolerance
