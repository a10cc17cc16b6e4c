// Package recipes provides locks, leader election, service discovery and other coordination patterns for Troupe and for ZooKeeper 3.6
// and later. Each recipe takes a connection from [client.Dial] and a path:
//
//	err := recipes.NewMutex(conn, "/locks/billing").Run(ctx, func(ctx context.Context) error {
//		return sendInvoices(ctx) // ctx ends before another client can get the lock
//	})
//
// # Choosing a recipe
//
//   - One participant at a time: [Mutex], or [Election] if other programs need to know which one.
//   - Many readers or one writer: [RWMutex]. At most n participants: [Semaphore].
//   - Configuration and other data that a program follows: [Value] for one node, [Cache] for a subtree.
//   - A node that exists while a program runs: [Register]. [Group] and [Service] list such programs.
//   - Waiting for other programs: [Barrier] and [DoubleBarrier].
//   - Shared numbers and small amounts of work: [Counter] and [Queue].
//
// # Holding is a context
//
// Locks, semaphores and elections return a [Hold], and a queue's [Item] behaves like one. Its context ends, by the client's own clock,
// before any server can expire the session and grant the lock to another client. A short disconnect or a change of the ensemble's leader
// does not end it. A hold belongs to one session and is never renewed: after it has ended, the program acquires a new one.
//
// A process can be paused between checking the context and acting on it. Writes that must never come from a former holder therefore need
// fencing: add [Hold.Guard] to a Multi, or send [Hold.Token] to an external resource.
//
// # Sharing paths with Java and Python
//
// Nodes have the names and formats of Apache Curator by default, and those of Kazoo with [WithKazooLayout]. The two libraries do not see
// each other's locks, so all participants on a path must use the same layout. An acquisition that finds a participant that would not
// wait for it fails with [ErrLayout].
//
// The manual introduces the recipes: run "troupe help" with go-locks or go-recipes. Package
// server/client/clienttest starts an ensemble and injects faults in tests.
package recipes
