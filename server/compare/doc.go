// Package compare finds the differences between the trees of two services, each of which may be Troupe or ZooKeeper 3.4 or later.
//
// It produces counts and one Finding for each node that differs, keeps changing or cannot be read. Walk decides which node to read next
// and interprets the results, without using a clock or a connection. Comparison.Run sends the requests.
//
// Invariants: A node counts as different only after two reads, a short time apart, have returned the same state on each side. Only
// reads are sent, and no faster than the configured rate. Memory use grows with the number of children of the nodes on one path, not
// with the size of the tree.
package compare
