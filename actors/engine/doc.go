// Package engine is the runtime for all actors: mailboxes, the goroutines that actors run on, supervision, the clock, sockets, the
// connection table and metrics. It knows nothing about requests or transactions.
//
// A Runtime is created from a World (clock, random source, dispatchers, logger) and runs the actors that higher-level packages define.
// With the World from package actortest, a whole server runs on one goroutine and is reproducible from a seed.
//
//	mailbox            a queue that notifies its actor when it is empty (Drained)
//	dispatch           loops: goroutines shared by actors, so that a message needs no goroutine switch
//	dispatch_lend      how a loop runs code that may not return
//	actor              StepRunner, which handles a long message in steps
//	props, supervise   how actors are started, and what happens when one panics
//	inspect            the supervision tree and the load of each actor, read without sending a message
//	metric, timeline   counters and summaries, and the latency breakdown of writes
//	tcp, transport     sockets, which on Linux are read by the loops themselves
//
// Invariants:
//
//   - An actor handles one message at a time, and receives each sender's messages in order.
//   - An actor on a shared loop never blocks. An actor that may block is pinned to its own loop.
//   - Time comes only from the Clock, and random numbers only from World.Random.
//   - A panic aborts the handling of one message and is always logged. What happens next depends on the actor's FailureClass.
package engine
