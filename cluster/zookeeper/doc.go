// Package zookeeper follows a running ZooKeeper ensemble as one of its observers, so that an operator can migrate to Troupe without
// stopping any clients. To this server's learner it looks like a Troupe leader.
//
// The package translates between the two protocols. It turns the learner's messages into the packets of a ZooKeeper observer. It turns
// the packets of ZooKeeper's leader into a snapshot or the missing history, followed by each committed transaction under ZooKeeper's
// own zxid. The invariants are:
//
//   - Transactions reach the learner in ZooKeeper's order and without gaps.
//   - A client request has exactly one outcome, even if ZooKeeper's leader changes while it is in flight.
//   - The server stops following if its tree cannot be shown to equal ZooKeeper's.
package zookeeper
