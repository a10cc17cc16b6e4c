// Package takeover coordinates the takeover: once ZooKeeper has shut down permanently, all members of an ensemble stop following it and
// continue on their own.
//
// Its inputs are each member's state and ZooKeeper's last zxid. Its outputs are a Report on the progress of the migration and an order
// to each member to take over.
//
// Invariants: No member is ordered to take over while any member is still connected to a ZooKeeper leader, or before a quorum of the
// members has ZooKeeper's complete history. A member that has taken over never reverts, and a quorum of such members serves writes. If
// the coordinating member dies between two orders, another member can therefore send the remaining orders.
package takeover
