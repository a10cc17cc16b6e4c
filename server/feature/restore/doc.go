// Package restore replaces the data of a running ensemble with a backup, restores single subtrees, and serves the history of nodes. Any
// member forwards a full restore to the leader; cluster/internal/peer/restore.go describes its effect on the ensemble. Its invariants are:
//
//   - Nothing changes until the whole backup has been verified, the members that respond have room for it, and the current state has been
//     saved.
//   - The current users and protections are kept, unless the caller asks otherwise or the restore is a rebuild.
//   - No counter that a client has seen decreases, and success is reported only after a new session has been served.
//   - The caller learns whether the ensemble has the old or the restored state or, if that is not yet known, how to find out.
//
// Undelete and RestoreSubtree write each node with a separate request, parents first, so clients are served throughout and watches fire as
// usual. They skip nodes that are already correct, so an interrupted run resumes when it is repeated. The preview of either kind of restore
// (Details) has a bounded size, whatever the number of nodes and the size of their values.
package restore
