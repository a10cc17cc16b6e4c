// Package custom is the API for user-written pipeline stages. A stage inspects requests, transactions or replies as they pass through
// the server. It can reject them, delay them, replace their values, or follow committed transactions. "troupe new-stage NAME" creates a
// module to start from, and "troupe help custom-actors" is the tutorial.
//
// # Describe a stage
//
// A [Spec] describes a stage. Pass it to cmd.Main, which is a complete troupe, or to server.Options. Alternatively, [Register] makes it
// available to the setting "stages". Its [Place] is the hook point in the pipeline:
//
//	clients → connection → [BeforeRequest] → request ─┬→ [BeforePrep] → prep ⇄ [BeforeProposal], then log and quorum
//	                                                  └→ commit → final ─┬→ [AfterCommit]
//	clients ← connection ← [BeforeReply] ←───────────────────────────────┘
//
// A [Filter] selects the operations and paths that the stage needs. Each [Key] defines a setting, which the stage reads from [Settings].
//
// # Choose a form
//
//   - An actor (Spec.Actor) is an ordinary protoactor actor. It receives each [Batch] and its own messages, spawns and supervises
//     children, and calls [Env.Release] when an item is done, in any order.
//   - A function (Spec.New, with a [StageFunc] or another [Stage]) is the short and fast form. It returns the items that may continue.
//   - A [Consumer] processes each [Commit] at least once, in order, on one member. Use it for a webhook or a mirror.
//   - A [Codec] stores the values of a subtree in another form, for example encrypted.
//   - A [Service] has no hook point. Package server/service gives it the Go client.
//
// This function rejects all writes at and below /frozen. The examples of [Batch], [Env.SendAfter] and [Env.Send] show actors.
//
//	var frozen = custom.Spec{
//		ID: "frozen", Place: custom.BeforePrep,
//		New: func(env *custom.Env) (custom.Stage, error) {
//			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
//				for i := range batch {
//					for _, c := range batch[i].Changes() {
//						if messages.HasPathPrefix(c.Path, "/frozen") {
//							batch[i].Reject(messages.ErrNoAuth, "this subtree is read-only")
//						}
//					}
//				}
//				return batch
//			}), nil
//		},
//	}
//
// # Work with items
//
// An [Item] is a request, a transaction or a reply. [Item.Accesses] lists the paths that it reads or writes, [Item.Changes] has the
// details of its writes, and [Item.Reject] makes it fail with a code and a reason. A stage can receive a request again, so
// deduplicate side effects by [Item.RequestKey]. The [Env] provides everything else:
//
//   - Timers: [Env.SendAfter] for an actor, [Env.After] and [Env.Run] for a function.
//   - Other actors: [Env.Send] and [Env.Request].
//   - Reading: [Env.Committed], [Env.TreeAfter], [Env.Read], [Env.LastZxid] and [Env.History]. [Env.Plain] decodes a stored value.
//   - Writing: [Env.Create], [Env.Set], [Env.Delete] and [Env.Submit], which report an [Answer]. See also [Env.StatePath].
//   - Monitoring: [Env.Counter], [Env.Gauge], [Env.Histogram], [Env.ReportFailure] and Env.Log.
//
// A function stage may implement [Closer]. At AfterCommit, functions and actors may implement [Resumer], [Gapper] and [Skipper].
//
// # Failures
//
// Whatever a stage does, the items that pass it stay complete, in order and unchanged, except that rejected items are answered with an
// error. A stage receives at most Spec.Concurrency items at a time, or [MostHeld], and further items wait. A panic or a timeout costs only
// the item that caused it, and the [FailurePolicy] decides what happens to that item. A stage that fails as a whole is restarted, and the
// policy applies to all items until it works again.
//
// # Test a stage
//
// Package stagetest runs a server or an ensemble inside a test, and has a conformance suite. It reports a stage's [Status], [Stats] and
// each recent [Rejection]. The directory cmd/examples contains stages to copy.
//
// # Server plumbing
//
// The API for stages ends here. The remaining names are exported only because other packages of the server need them, and each is marked
// "Server plumbing": [Active], [AwaitStopped], [Board], [BoardOf], [CloseSessions], [CustomStage], [Dialer], [IsBuiltIn], [Metric],
// [MetricsOf], [NeededReads], [NewReplies], [RegisterBuiltIn], [Registered], [ReplacesValue], [Replies], [SetDialer], [StopServices],
// [TellCommitted], [WithDecoders], [CodecRecord], [NewCodecGuard], [RecordedCodecs], and the methods of Spec.
// actors/DESIGN.md explains how the server runs a stage.
package custom
