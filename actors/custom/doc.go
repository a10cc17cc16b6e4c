// Package custom is the API for user-written pipeline stages. Start by choosing a form:
//
//	To                                                        Use this form
//	reject, delay or log requests with a quick check          a function (Spec.New, StageFunc)
//	do the same with blocking calls, workers or timers        an actor (Spec.Actor)
//	store a subtree's values encrypted or compressed          a Codec
//	send every change to another system, or keep a mirror     a Consumer
//	run a background job with the Go client                   a Service (package server/service)
//
// "troupe help custom-actors" prints the guide.
// "troupe new-stage NAME" creates a module to start from, and the directory cmd/examples contains stages to copy.
//
// # Describe a stage
//
// Each form results in a [Spec]: set its fields for a [StageFunc], an actor or a [Service], or call [Codec.Spec] or [Consumer.Spec]. Pass
// it to cmd.Main, which is a complete troupe. This function rejects all writes at and below /frozen:
//
//	var frozen = custom.Spec{
//		ID: "frozen", Place: custom.BeforePrep,
//		New: func(env *custom.Env) (custom.Stage, error) {
//			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
//				for i := range batch {
//					for _, a := range batch[i].Accesses() {
//						if a.Write && a.Touches("/frozen") {
//							batch[i].Reject(messages.ErrNoAuth, "this subtree is read-only")
//						}
//					}
//				}
//				return batch
//			}), nil
//		},
//	}
//
// An actor is an ordinary protoactor actor. It receives each [Batch], and calls [Env.Release] when an item is done, in any order. The
// examples of [Batch], [Env.SendAfter] and [Env.Send] show actors. The [Place] of a function or an actor is its hook point:
//
//	clients → connection → [BeforeRequest] → request ─┬→ [BeforePrep] → prep ⇄ [BeforeProposal], then log and quorum
//	                                                  └→ commit → final ─┬→ [AfterCommit]
//	clients ← connection ← [BeforeReply] ←───────────────────────────────┘
//
// A [Filter] selects the operations and paths that the stage needs. Each [Key] defines a setting, which the stage reads from [Settings].
//
// # Work with items
//
// An [Item] is a request, a transaction or a reply. The [Env] provides everything else.
//
//   - Get the paths: [Item.Accesses], with [Access.Touches] to forbid a subtree and [Access.Within] to allow only one.
//   - Get the values that are written: [Item.Changes].
//   - Read the tree: a [View], from [Env.Committed], or from [Env.TreeAfter] to include the writes in flight.
//   - Identify the client: [Item.HasIdentity].
//   - Reject a request: [Item.Reject].
//   - Deduplicate a side effect: [Item.RequestKey], because a stage can receive a request again.
//   - Write nodes: [Env.Create], [Env.Set] and [Env.Delete].
//   - Set a timer: [Env.SendAfter] for an actor, [Env.After] for a function.
//   - Export metrics: [Env.Counter], [Env.Gauge] and [Env.Histogram].
//
// A function stage may implement [Closer]. At AfterCommit, functions and actors may implement [Resumer], [Gapper] and [Skipper].
//
// # Failures
//
// Whatever a stage does, the items that pass it stay complete and in order. A stage receives at most Spec.Concurrency items at a time,
// and further items wait. A panic or a timeout costs only the item that caused it, and the [FailurePolicy] decides what happens to that
// item. A stage that fails as a whole is restarted, and the policy applies to all items until it works again.
//
// The server checks deadlines eight times per limit, and at least every 5 s. A call to a function fails the stage after twice the limit,
// and the items of a stage that hangs completely get the policy after two to three times the limit. With PassOn and at AfterCommit, the
// stage also fails at the next panic after eight items in a row have each caused one. Go cannot end a blocked goroutine, so a function is
// restarted only after its call has returned, and an actor only while fewer than 16 earlier instances are blocked.
//
// The end of a session waits at most 100 ms for a stage, except at BeforeProposal. The waiting requests of a session that expires or
// reconnects are never executed. That includes its closeSession, so only AfterCommit shows that it has ended. A local session is the
// exception: its end has no transaction, and can precede or drop its writes at BeforePrep. At BeforeReply, a ping waits for its
// connection's earlier replies, and the client disconnects if that takes two thirds of its session timeout.
//
// # Differences from the actor library
//
// Children, supervision, watches, futures, behaviors, the stash, middleware, context decorators, message batches and routers work as in
// Proto.Actor, with the exceptions below. The packages remote and cluster are not supported.
//
//   - WithMailbox and WithDispatcher are ignored, because the server counts waiting messages, and tests run on one goroutine.
//   - The stage's own actor is replaced instead of restarted, because its items must be settled.
//   - An actor that is stopping receives only Terminated and Stopped. A panic in Stopping, Stopped or Restarting is only logged, and one
//     in a WithOnInit hook frees the actor's name, because a stage must always be able to stop.
//   - ReceiveTimeout uses the server's clock and skips the sender middleware. Futures, the package scheduler and the exponential backoff
//     strategy use the real clock, which tests cannot advance.
//   - The context is always decorated: it is not an actor.Supervisor, MessageHeader is never nil, and Forward accepts system messages.
//   - The outer function of a middleware or decorator is called again at each spawn, so keep shared state outside it.
//   - ctx.Logger() writes to the server's log, and adds the prefix attr_ to the keys message, level, time and component.
//   - A router stops with its parent. Stop and Poison free its name immediately, and Terminated follows within 10 s. That message also
//     removes a new router of the same name from ctx.Children(), so keep the PID.
//   - The server neither limits nor stops actors that are spawned from ctx.ActorSystem().Root.
//
// As in the library, stopping a router discards the messages that wait for its routees. A pool stops a routee after ten restarts in ten
// seconds and never replaces it, so clients that cause panics can empty the pool. Spawn workers that can panic as children, with
// actor.RestartingSupervisorStrategy().
//
// # Test a stage
//
// Package stagetest runs a server or an ensemble inside a test, and has a conformance suite. It reports a stage's [Status].
//
// # Low-level names
//
// Skip every name whose comment starts with "is low-level". It is either a second way to do one of the tasks above, or server plumbing,
// which is exported only because other packages of the server need it. actors/DESIGN.md explains how the server runs a stage.
package custom
