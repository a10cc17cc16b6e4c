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
//
// # Design
//
// With followZookeeper, each member is an observer until an operator runs "troupe takeover":
//
//	ZooKeeper's leader ⇄ actor of this package ⇄ learner → pipeline → clients      on each member, under its own observer id
//
// The decisions are:
//
//   - Each member follows ZooKeeper independently, so a member's failure affects only its own clients. If one member followed ZooKeeper and
//     led the others, its failure would disconnect all clients, and zxids would be assigned twice.
//   - The learner, stages, log and tree are those of any observer, with three differences. The leader may change without ending the role,
//     the server always keeps a log, and new sessions get ids and passwords that ZooKeeper accepts.
//   - Clients stay connected when ZooKeeper's leader changes (see Observer), but not if only the connection breaks (observer_clients.go).
//     Without a leader, a client stays connected only for its session timeout (clients.go).
//   - Members use ZooKeeper's epochs, and make each one durable only after all earlier transactions (see EpochBegun). A member with the
//     latest epoch therefore has every transaction committed in earlier epochs, and wins an election against a member that lacks some.
//   - The tree is verified after each transaction (cluster/following.go), against the digest that ZooKeeper 3.6 and later send with it. A
//     member whose tree differs disconnects its clients and copies ZooKeeper's data again. After more than three mismatches in an hour, it
//     stops serving until an operator intervenes. Checker in persistence/zookeeper accepts the digests that ZooKeeper can report for an
//     equal tree. Where the leader's error cannot be computed, a real difference is found up to 30 s late.
//   - A server may follow only if its data is a copy of ZooKeeper's, which the file "following" records. A server with its own data refuses
//     to follow, because ZooKeeper's leader would truncate that data. A server that has such a copy but no followZookeeper setting refuses
//     to serve, because it would diverge from ZooKeeper.
//   - A standalone server follows as the only member of an ensemble, because the standalone role cannot change its leader. It returns to
//     the standalone role at its first restart after the takeover.
//
// cluster/internal/peer/takeover.go describes the takeover, and cluster/internal/peer/following_mixed.go what happens if only some members
// have the setting.
package zookeeper
