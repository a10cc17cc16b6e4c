package cluster

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
)

// NewPeer creates the props of a member's peer actor, which must be spawned under PeerName. The peer keeps the pipeline that serves clients
// in view, or nil while there is none.
func NewPeer(rt *engine.Runtime, o Options, view *atomic.Pointer[actors.View]) *actor.Props {
	o.Network = link.Several(o.Network, o.Several)
	m := &member{
		Options: o, rt: rt, log: rt.Log.With().Str("component", "peer").Logger(), peer: rt.System.NewLocalPID(PeerName()),
	}
	gate := &linkGate{m: m}
	m.Self.Gate = gate
	return rt.PinnedProps(engine.PeerActor, func() actor.Actor {
		a := &peerActor{m: m, machine: peer.New(m.machineConfig()), view: view, gate: gate, names: memberNames{m: m}, ports: newPorts(m)}
		a.roles = roleActors{m: m, env: m.environment()}
		a.supervisor = engine.NewSupervisor(rt, a.classOf, a.childFailed)
		return a
	})
}

// PeerName returns the name under which the peer must be spawned.
func PeerName() string { return engine.PeerActor }

// member is what the actors of one server share. It does not change after NewPeer.
type member struct {
	Options
	rt   *engine.Runtime
	log  zerolog.Logger
	peer *actor.PID
}

// post sends a message to the peer actor. It may be called on any goroutine.
func (m *member) post(msg any) { m.rt.System.Root.Send(m.peer, msg) }

// postAfter does so after a delay.
func (m *member) postAfter(delay time.Duration, msg any) {
	m.rt.Clock.After(delay, func() { m.post(msg) })
}

// peerActor drives the quorum peer's state machine: it turns messages into events, and performs the effects (actor_effects.go). It makes no
// decisions, and never waits for the disk. It has its own goroutine because it opens ports and runs the constructors of custom stages.
type peerActor struct {
	m          *member
	machine    *peer.Machine
	pending    []peer.Event // the events that the current step has caused
	supervisor actor.SupervisorStrategy

	view  *atomic.Pointer[actors.View]
	gate  *linkGate
	roles roleActors
	ports *ports
	names memberNames

	election, disk, diskMonitor, epochPreparer *actor.PID

	job      *diskJob // the job that the disk actor has, or nil
	stopping stoppingChildren
}

// Receive implements actor.Actor.
func (a *peerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case *actor.Stopping:
		a.step(ctx, peer.Stopping{})
	case *actor.Stopped:
		a.stopped(ctx)
	case *actor.Terminated:
		a.childStopped(ctx, m.Who)
	case engine.Drained:
	case *diskJob:
		a.job = nil
		a.step(ctx, m.outcome)
	case leaderLinked:
		a.roles.leaderLink = m.pid
	case zab.LeaderEnded:
		if m.Leader.Equal(a.roles.pid) {
			a.step(ctx, peer.RoleActorEnded{})
		}
	case election.LeaderElsewhere:
		a.m.Board.otherLeader.Store(uint32(m.Leader))
		a.step(ctx, m)
	case retryListening:
		a.ports.retrying = false
		a.step(ctx, peer.RefreshPorts{})
	case refreshNames:
		a.names.refresh()
	case Recover:
		a.step(ctx, peer.Recover(m))
	case Fence:
		a.step(ctx, peer.Fence(m))
	case MemberMoved:
		a.step(ctx, peer.MemberMoved(m))
	default:
		a.step(ctx, m)
	}
}

// step passes an event to the machine and performs the effects. It repeats that for the events that those effects cause.
func (a *peerActor) step(ctx actor.Context, event peer.Event) {
	a.pending = append(a.pending, event)
	for len(a.pending) > 0 {
		event, a.pending = a.pending[0], a.pending[1:]
		for _, effect := range a.machine.Step(a.inputs(), event) {
			a.perform(ctx, effect)
		}
	}
	a.pending = nil
}

func (a *peerActor) inputs() peer.Inputs {
	clock := a.m.rt.Clock
	in := peer.Inputs{NowUs: clock.MonoUs(), WallMs: clock.WallMs(), MayVote: a.m.Store.MayVote(), ZooKeeper: a.m.Board.Following.Load()}
	if shared := a.roles.stages.Tree; shared != nil {
		in.Applied = shared.LastZxid()
	}
	return in
}

// start starts the actors that work with the disk, and then the machine. The disk monitor is not a child, because it must continue while
// the peer is stopping.
func (a *peerActor) start(ctx actor.Context) {
	m := a.m
	var err error
	a.diskMonitor, err = actors.DiskMonitor{
		Store: m.Store, View: a.view, Notify: ctx.Self(),
		SyncLimit: m.Tick * time.Duration(m.SyncLimit), InitLimit: m.Tick * time.Duration(m.InitLimit),
	}.Start(m.rt)
	if err == nil {
		a.disk, err = ctx.SpawnNamed(m.rt.PinnedProps(diskActorName, func() actor.Actor { return &diskActor{m} }), diskActorName)
	}
	if err == nil {
		props := m.rt.PinnedProps(epochPreparerName, func() actor.Actor { return &epochPreparer{m: m, log: m.log} })
		a.epochPreparer, err = ctx.SpawnNamed(props, epochPreparerName)
	}
	if err != nil {
		m.Failed(err)
		return
	}
	a.step(ctx, peer.Start{})
}

// stopped runs after all children have stopped, so the peer may read the disk actor's last job, and must close the log itself.
func (a *peerActor) stopped(ctx actor.Context) {
	var e peer.Stopped
	if a.job != nil {
		if _, closes := a.job.task.(peer.CloseLog); closes { // the disk actor may have stopped before it received the job
			a.job.run(a.m)
		}
		e.Last = a.job.outcome
	}
	a.disk = nil
	a.step(ctx, e)
	if a.diskMonitor != nil {
		ctx.Stop(a.diskMonitor)
	}
}
