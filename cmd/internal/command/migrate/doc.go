// Package migrate implements the commands for migrating from ZooKeeper to Troupe and back: import, export and compare.
//
// A [Comparison] finds the differences between the trees of two services, each of which may be Troupe or ZooKeeper 3.4 or later. [Walk]
// decides which node to read next, without a clock or a connection. Its invariants are:
//
//   - A node counts as different only after two reads, a short time apart, have returned the same state on each side.
//   - Only reads are sent, and no faster than the configured rate.
//   - Memory grows with the number of children of the nodes on one path, not with the size of the tree.
package migrate
