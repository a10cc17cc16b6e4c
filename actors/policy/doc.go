// Package policy decides what a client may do where users own subtrees, and which ACL a write stores. The pipeline, the admin server,
// imports and restores all use it. It also reads the security state of a tree. It is for Troupe's own packages, and has no I/O.
//
// A client acts as the owner of a subtree through the owner's login or certificate, or through a share. It is then subject to the same
// ACLs as the owner. The default ACLs of client libraries are replaced before a transaction is logged, so nodes stay private on a member
// of any release.
//
// The scenario file server/testdata/access_policy.txt has the result for each actor, operation and ACL.
package policy
