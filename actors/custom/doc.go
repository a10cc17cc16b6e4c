// Package custom is the API for user-written pipeline stages. Start by choosing a form:
//
//	To                                                        Use this form                       troupe help
//	reject, delay or log requests with a quick check          a function (Spec.New, StageFunc)    custom-actors
//	do the same with blocking calls, workers or timers        an actor (Spec.Actor)               custom-actors
//	store a subtree's values encrypted or compressed          a Codec                             stage-rules
//	send every change to another system, or keep a mirror     a Consumer                          consumers-and-services
//	run a background job with the Go client                   a Service (package server/service)  consumers-and-services
//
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
// # Test a stage
//
// Package stagetest runs a server or an ensemble inside a test, and has a conformance suite. It reports a stage's [Status].
//
// # Low-level names
//
// Skip every name whose comment starts with "is low-level". It is either a second way to do one of the tasks above, or server plumbing,
// which is exported only because other packages of the server need it. actors/DESIGN.md explains how the server runs a stage.
package custom
