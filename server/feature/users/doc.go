// Package users keeps a server's stored users in sync with the tree, and serves the routes that change them.
//
// All users are in one protected node (see server/internal/systemnode), so rules such as "an admin remains" hold under concurrency. A
// second node lists the subtrees that users own, which the prep stage enforces. The server sets a subtree up, not the command, because an
// admin of an older ensemble may be subject to ACLs.
//
// A server that is not serving has no tree. It uses a copy in its data directory, so that operators can log in to repair an ensemble
// without a quorum. That copy is written back only to a tree that has no users, as after the restore of a backup without any.
package users
