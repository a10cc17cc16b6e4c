// Package systemnode stores a table that only servers may read and write, such as the stored users, in a node below /zookeeper.
//
// A table is one node, so a change is one conditional write. The node is trusted only if it has the ACL of messages.UserStore, which no
// client can set. Nodes that a client has put at its path are ignored, and replaced by the first change.
package systemnode
