package custom

import (
	"encoding/binary"
	"reflect"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/internal/family"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A stage that has failed is started again after a pause, which doubles each time the stage fails soon after its start.
const (
	minPause         = 100 * time.Millisecond
	maxPause         = 30 * time.Second
	checksPerLimit   = 8 // the wrapper checks its stage so many times within the stage's limit, …
	maxCheckInterval = 5 * time.Second
)

// checkStage asks for the next check of the stage, restartStage ends a pause, and publishLoad is sent by Stats.Load.
type (
	checkStage   struct{}
	publishLoad  struct{}
	restartStage struct{ instance int }
)

// wrapperActor is the mailbox of a wrapper. It runs on the loop that all stages share; the runner calls the custom stage.
type wrapperActor struct {
	env     *stage.Env
	stage   *Active
	place   place
	core    wrapper
	stats   *Stats
	trace   stage.DeliveryObserver
	history *family.History

	runner     *runner
	instance   int
	hangs      bool // the last instance has failed in a call that hasn't returned
	pause      time.Duration
	startedAt  int64 // when the instance was started, monotonic microseconds
	timer      engine.Timer
	restart    engine.Timer
	closeTimer engine.Timer // see closings
	own        ownSession
	fence      sessionFence

	shutDown    bool  // StopServices has stopped the service, so no further instance starts
	replacing   bool  // the instance has panicked or timed out, and the next one starts as soon as its calls have returned
	unexplained error // a panic of an Ordered stage whose cause is being searched for
}

// Wrapper is low-level server plumbing. It implements stage.Custom.
func (s Active) Wrapper(index int) func(env *stage.Env) actor.Actor { return newWrapper(&s, index) }

// newWrapper makes the wrapper of a stage, which is the index-th of its place.
func newWrapper(st *Active, index int) func(env *stage.Env) actor.Actor {
	return func(env *stage.Env) actor.Actor {
		a := &wrapperActor{env: env, stage: st, stats: BoardOf(env.Runtime).of(st), trace: stage.DeliveryObserverOf(env.Runtime)}
		if st.Policy == Refuse && st.Place != stage.AfterCommit {
			a.core.policy = messages.ErrSystemError
		}
		a.core.concurrency, a.core.limit, a.core.pace.on = st.Concurrency, st.Limit.Microseconds(), st.Actor == nil
		a.core.shared = st.Place == stage.BeforeRequest || st.Place == stage.BeforePrep || st.Place == stage.BeforeReply
		a.core.pace.perItem = st.codec != nil || st.decoder != nil
		var random [8]byte
		env.FillRandom(random[:])
		a.core.serials = binary.BigEndian.Uint64(random[:])
		a.history = family.HistoryOf(env.Runtime, st.ID)
		a.core.report = a.reportMistake
		a.core.builtIn = st.builtIn
		a.place = newPlace(a, index)
		return a
	}
}

// Receive implements actor.Actor.
func (a *wrapperActor) Receive(ctx actor.Context) {
	a.core.now = a.env.Clock.MonoUs()
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if !a.stage.RunsOn(a.env.Role) {
			a.applyRole(ctx) // items must pass from the start
		}
	case stage.Spawned:
		a.spawned(ctx)
	case publishLoad: // Drained follows, and publishes it
	case listHeld:
		m <- a.core.requests()
	case *callResult:
		a.finished(ctx, m)
	case itemsReleased:
		a.step(ctx)
	case checkStage:
		a.touchSession(ctx)
		a.sendRecord(a.stage.unpromptedRecord(a.env))
		a.check(ctx)
		a.scheduleCheck(ctx)
	case restartStage:
		if m.instance == a.instance && a.core.state == stateFailed {
			a.startInstance(ctx)
		}
	case stage.Relink:
		a.env.Relink(m)
		a.resumeClosing()
		a.applyRole(ctx)
	case engine.Drained:
		a.step(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.stopSessions()
		a.stop()
	default:
		if !a.session(ctx, m) && !a.place.take(ctx, m) {
			a.env.Unexpected(ctx, &a.env.Log)
		}
	}
}

// spawned starts the work of a wrapper whose neighbors exist.
func (a *wrapperActor) spawned(ctx actor.Context) {
	self, root, load := ctx.Self(), a.env.System.Root, &a.stats.load
	load.update(0, func() { load.send = func(m any) { root.Send(self, m) } })
	a.reportMistake(a.stage.checkReach())
	a.applyRole(ctx)
	a.scheduleCheck(ctx)
}

// applyRole starts the stage if it has work on a server of this role, and stops it otherwise.
func (a *wrapperActor) applyRole(ctx actor.Context) {
	directoryOf(a.env).setRole(a.env.Role)
	switch on := a.stage.RunsOn(a.env.Role); {
	case on && a.runner == nil:
		a.startInstance(ctx)
	case !on && a.runner != nil:
		a.core.fail(stateOff)
		a.place.fail()
		a.runner.end(true)
		a.runner, a.unexplained = nil, nil
		a.instance++
		a.pass(ctx)
	case !on:
		a.core.state = stateOff
	}
	a.publish()
}

// finished takes the result of a call. One of an earlier instance only tells that the call has returned at last.
func (a *wrapperActor) finished(ctx actor.Context, r *callResult) {
	if r.instance != a.instance {
		return
	}
	if a.replacing {
		if r.kind == callEnd {
			a.startInstance(ctx)
		}
		return
	}
	if a.core.state == stateFailed {
		if a.hangs && r.kind == callEnd {
			a.hangs = false
			a.env.Log.Info().Msg("the stage's stuck call has returned; restarting the stage")
			a.startInstance(ctx)
		}
		return
	}
	err := r.err
	switch {
	case err != nil, r.kind == callEnd:
	case r.kind == callNew:
		a.startedAt = a.env.Clock.MonoUs()
		a.core.started()
		a.publish()
		err = a.place.begin(ctx)
	case r.kind == callHandle:
		a.history.Add(family.Event{To: "server", Note: "Handle returned", Items: len(r.items)})
		err = a.core.handled(r.items)
	default:
		a.history.Add(family.Event{To: "server", Note: "release", Items: len(r.items)})
		err = a.core.release(r.items)
	}
	if err != nil {
		a.failed(ctx, err, r.stack, r.kind == callOther && a.core.busy)
		return
	}
	a.step(ctx)
}

// step sends on what may go on, and gives the stage its next batch.
func (a *wrapperActor) step(ctx actor.Context) {
	if a.runner != nil && a.runner.host != nil {
		a.core.releaseAnyOrder(a.runner.host.collect())
	}
	if a.unexplained != nil && !a.core.isolating() {
		a.restartPipeline(a.unexplained)
	}
	if a.runner != nil && a.runner.host != nil {
		a.feedActor(a.runner.host)
	} else if batch := a.nextBatch(a.env.Clock.MonoUs()); batch != nil {
		r := a.runner
		a.stats.Shown.Add(int64(len(batch)))
		a.history.Add(family.Event{To: "Handle", Type: reflect.TypeOf(batch), Items: len(batch)})
		r.handle(func() ([]Item, error) { return r.stage.Handle(batch), nil })
	}
	a.pass(ctx)
	if a.trace != nil { // The test kit waits for the number of held items, which a real server publishes only with each check.
		a.publish()
	} else if a.env.Inspected() {
		a.stats.load.publish(a.env.Clock.MonoUs(), &a.core)
	}
}

// nextBatch returns the next items for the stage, or nil. It forwards the entries before them that the stage does not receive.
func (a *wrapperActor) nextBatch(now int64) []Item {
	if a.stage.Place == stage.BeforeProposal {
		a.core.skipEndedBatch()
	}
	for {
		if batch := a.core.next(now); batch == nil || len(batch) > 0 {
			return batch
		}
		if err := a.core.handled(nil); err != nil {
			panic(err)
		}
	}
}

// pass sends on what the wrapper has released.
func (a *wrapperActor) pass(ctx actor.Context) {
	for ; a.core.lostResults > 0; a.core.lostResults-- {
		a.stats.counter(lostCounter).Inc()
		a.customEnv(a.runner).ReportFailure(errLostResult)
	}
	out := a.core.flush()
	if len(out) == 0 {
		return
	}
	a.reportHolds(out)
	var rejected []*Item
	for i := range out {
		e := &out[i]
		if e.item.replaced != nil {
			a.replace(e)
		}
		if e.msg != nil || e.item.verdict == messages.ErrOK {
			continue
		}
		if !e.item.rejectable() {
			e.item.verdict = messages.ErrOK
			continue
		}
		rejected = append(rejected, &e.item)
	}
	if len(rejected) > 0 {
		a.stats.reject(rejected, a.env.Clock.WallMs())
		a.logRejections(rejected)
	}
	a.place.send(ctx, out)
	a.core.reuse(out)
}

// failed ends an instance. The stage's policy settles its items, unless the wrapper isolates the cause. stack is nil except for a panic.
func (a *wrapperActor) failed(ctx actor.Context, err error, stack []byte, hangs bool) {
	if h := a.runner.host; h != nil {
		a.core.releaseAnyOrder(h.collect())
		hangs = false // a new actor starts even if this one is blocked; see maxInstances
	}
	if stack != nil && a.isolates() {
		a.isolate(ctx, err, stack)
		return
	}
	a.replacing = false
	held := a.core.held()
	a.stats.fail(err, a.env.Clock.WallMs())
	log := a.env.Log.Error().Stringer("place", a.stage.Place).Stringer("policy", a.stage.Policy).Int("held", held)
	if stack != nil {
		log = log.Bytes("stack", stack)
	}
	log.Strs("last_messages", a.history.Lines()).Msgf("stage %s failed: %v", a.stage.ID, err)
	// A committed transaction that causes a panic would also reach the next pipeline, and the pipelines of all other members.
	if a.stage.Class == engine.Ordered && (a.stage.Place != stage.AfterCommit || stack == nil || held == 0) {
		a.restartPipeline(err)
	}
	a.core.fail(stateFailed)
	a.place.fail()
	a.hangs = hangs
	a.runner.end(false)
	a.pass(ctx)
	if now := a.env.Clock.MonoUs(); a.startedAt == 0 || now-a.startedAt < 2*maxPause.Microseconds() {
		a.pause = min(max(2*a.pause, minPause), maxPause)
	} else {
		a.pause = minPause
	}
	a.publish()
	if hangs {
		return // the goroutine hangs, and a new instance might hang in one more
	}
	self, root, instance := ctx.Self(), a.env.System.Root, a.instance
	a.restart = a.env.Clock.After(a.pause, func() { root.Send(self, restartStage{instance}) })
}

func (a *wrapperActor) scheduleCheck(ctx actor.Context) {
	self, root := ctx.Self(), a.env.System.Root
	pause := min(max(a.stage.Limit/checksPerLimit, time.Millisecond), maxCheckInterval)
	a.timer = a.env.Clock.After(pause, func() { root.Send(self, checkStage{}) })
}

// publish updates the status of the stage.
func (a *wrapperActor) publish() {
	a.stats.publish(stateNames[a.core.state], a.hangs, len(a.core.keyOf)+len(a.core.flight), a.core.oldest())
	a.stats.load.publish(a.env.Clock.MonoUs(), &a.core)
}

func (a *wrapperActor) stop() {
	for _, t := range []engine.Timer{a.timer, a.restart, a.closeTimer} {
		if t != nil {
			t.Stop()
		}
	}
	if a.runner != nil {
		a.runner.end(a.core.state != stateFailed && !a.replacing)
	}
	a.place.fail()
	a.core.fail(stateOff) // A stopped stage holds no items.
	a.stats.load.update(0, func() { a.stats.load.send = nil })
	a.publish()
}
