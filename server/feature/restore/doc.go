// Package restore replaces the data of a running ensemble with a backup. Any member accepts the file and forwards it to the leader,
// which verifies it, saves the current state, and performs the restore. cluster/internal/peer/restore.go describes the effect on the
// ensemble.
//
// The package also restores single subtrees, and reads the history of nodes.
//
// Invariants:
//
//   - Nothing changes until the whole backup has been verified, the members that respond have room for it, and
//     the current state has been saved.
//   - The current users and protections are kept, unless the caller asks otherwise or the restore is a rebuild.
//   - No counter that a client has seen decreases, and success is reported only after a new session has been served.
//   - The caller learns whether the ensemble has the old or the restored state or, if that is not yet known, how to find out.
package restore
