// Package users keeps a server's stored users in sync with the tree, and serves the routes that change them.
//
// All users are in one node, so a change is one conditional write, and rules such as "an admin remains" hold under concurrency. The
// node is trusted only if it has the ACL of messages.UserStore, which no client can set. Nodes that a client has put at that path are
// ignored, and replaced by the first change.
//
// A second node lists the subtrees that users own, which the prep stage enforces. This package sets them up.
//
// A server that is not serving has no tree. It uses a copy in its data directory, so that operators can log in to repair an ensemble
// without a quorum. That copy is written back only to a tree that has no users, as after the restore of a backup without any.
package users
