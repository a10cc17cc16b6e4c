package actors

import (
	"fmt"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/proposal"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// rebuildsPerMinute is how many times a minute a pipeline may fail and be rebuilt. After one more failure the process ends,
// as the reason isn't temporary.
const rebuildsPerMinute = 5

// Standalone describes the role of a server that runs alone.
type Standalone struct {
	Options   *stage.Options
	Auth      *auth.Registry
	Store     *persistence.Store
	Listeners []*actor.PID
	Commands  *actor.PID
	Progress  func(persistence.Progress) // reports a recovery; may be nil
	Ready     func()                     // called each time the server begins to serve; may be nil
	Failed    func(error)                // called when the state on disk can't be recovered
	view      *atomic.Pointer[View]
}

// NewStandalone makes the props of the role. view has the running pipeline, and is nil while there is none.
func NewStandalone(rt *engine.Runtime, s Standalone, view *atomic.Pointer[View]) *actor.Props {
	s.view = view
	return rt.PinnedProps(engine.StandaloneActor, func() actor.Actor {
		a := &standaloneActor{Standalone: s, rt: rt, log: rt.Log.With().Str("component", engine.StandaloneActor).Logger()}
		a.SupervisorStrategy = engine.NewSupervisor(rt, a.classOf, a.failed)
		return a
	})
}

// standaloneActor is the role of a server that runs alone. It recovers the state from disk, starts the pipeline as its
// children, and starts a new generation when an ordered stage has failed. It has a goroutine of its own, because recovery
// reads the disk.
type standaloneActor struct {
	actor.SupervisorStrategy
	Standalone
	rt         *engine.Runtime
	log        zerolog.Logger
	pipeline   *Pipeline
	generation int
	tree       *tree.Shared    // of the pipeline
	left       map[string]bool // children of the last generation that haven't stopped yet
	restore    *ReplaceState   // that the next generation begins with; nil: none
	rebuilds   []int64         // when pipelines were rebuilt, monotonic milliseconds
}

type pipelineFailed struct {
	stage  string
	reason any
}

// Receive implements actor.Actor.
func (a *standaloneActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.build(ctx)
	case pipelineFailed:
		a.tearDown(ctx, m)
	case ReplaceState:
		a.replaceState(ctx, m)
	case *actor.Terminated:
		a.childStopped(ctx, m.Who.Id)
	case *actor.Stopping:
		a.left = nil // no pipeline is started any more
		a.restoreInterrupted()
		a.view.Store(nil)
		a.hold(ctx, "the server is shutting down")
	default:
		a.rt.Unexpected(ctx, &a.log)
	}
}

func (a *standaloneActor) classOf(child *actor.PID) engine.FailureClass {
	class, _ := a.pipeline.Class(child.Id)
	return class
}

// failed runs during supervision, so it only sends a message.
func (a *standaloneActor) failed(child *actor.PID, reason any) {
	a.rt.System.Root.Send(a.rt.System.NewLocalPID(engine.StandaloneActor), pipelineFailed{stage: child.Id, reason: reason})
}

// StandaloneName is the name under which to spawn the role.
func StandaloneName() string { return engine.StandaloneActor }

func (a *standaloneActor) build(ctx actor.Context) {
	recovered, restored, err := a.recover()
	if err != nil {
		a.Failed(err)
		return
	}
	m := a.rt.Metrics
	m.StartLoadMs.Store(recovered.Load.Milliseconds())
	m.StartReplayMs.Store(recovered.Replay.Milliseconds())
	m.StartReplayed.Store(recovered.Replayed)
	shared := tree.NewShared(recovered.Tree)
	a.tree = shared
	a.generation++
	base := stage.Env{
		Runtime: a.rt, Options: a.Options, Auth: a.Auth, Tree: shared, Store: a.Store, Recovery: recovered,
		DiskFull: proposal.NoRoom(recovered.Log), Links: stage.Links{Commands: a.Commands},
	}
	if a.pipeline, err = Spawn(ctx, base, a.generation); err != nil {
		a.Failed(err)
		return
	}
	// The listeners learn it first, so that who sees the view and connects is served.
	for _, l := range a.Listeners {
		ctx.Send(l, connection.Serve{Links: a.pipeline.Links, Options: a.Options.Conn, Auth: a.Auth})
	}
	a.view.Store(&View{Links: a.pipeline.Links, Tree: shared, Generation: a.generation})
	a.log.Info().Stringer("zxid", shared.LastZxid()).Stringer("snapshot", recovered.SnapshotZxid).
		Int64("replayed", recovered.Replayed).Int64("ms", (recovered.Load+recovered.Replay).Milliseconds()).
		Int("generation", a.generation).Msg("state recovered, pipeline built")
	if a.Ready != nil {
		a.Ready()
	}
	restored()
}

// hold closes all connections. Their clients reconnect when the server serves again.
func (a *standaloneActor) hold(ctx actor.Context, reason string) {
	for _, l := range a.Listeners {
		ctx.Send(l, connection.Hold{Reason: reason})
	}
}

// tearDown stops the rest of a failed generation.
func (a *standaloneActor) tearDown(ctx actor.Context, m pipelineFailed) {
	if a.restore != nil {
		a.tree = nil // a stage has failed at its end, so the tree may not be what the log says
	}
	if _, ours := a.pipeline.Class(m.stage); !ours {
		return // an earlier failure of that generation has stopped it
	}
	a.rt.Metrics.PipelineRebuilds.Inc()
	if err := a.countRebuild(m); err != nil {
		a.rt.Fatal(err)
		return
	}
	a.stopPipeline(ctx, "the pipeline failed and is being rebuilt")
}

// stopPipeline closes all connections and stops a generation; the next one is started when it is gone.
func (a *standaloneActor) stopPipeline(ctx actor.Context, reason string) {
	a.view.Store(nil)
	a.hold(ctx, reason)
	a.pipeline = nil
	a.left = map[string]bool{}
	for _, child := range ctx.Children() {
		a.left[child.Id] = true
		ctx.Stop(child)
	}
	a.rebuildWhenGone(ctx)
}

func (a *standaloneActor) countRebuild(m pipelineFailed) error {
	now := engine.MonoMs(a.rt.Clock)
	recent := a.rebuilds[:0]
	for _, at := range a.rebuilds {
		if now-at < 60_000 {
			recent = append(recent, at)
		}
	}
	a.rebuilds = append(recent, now)
	if len(a.rebuilds) > rebuildsPerMinute {
		return fmt.Errorf("the pipeline failed %d times within a minute, most recently in %s: %v", len(a.rebuilds), m.stage, m.reason)
	}
	return nil
}

func (a *standaloneActor) childStopped(ctx actor.Context, child string) {
	if a.left == nil {
		return
	}
	delete(a.left, child)
	a.rebuildWhenGone(ctx)
}

// rebuildWhenGone starts the next generation when all stages of the last one have stopped: the log may have one owner at a
// time.
func (a *standaloneActor) rebuildWhenGone(ctx actor.Context) {
	if len(a.left) > 0 {
		return
	}
	a.left = nil
	a.build(ctx)
}
