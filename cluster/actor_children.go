package cluster

import (
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// The children that live as long as the peer, which are the peer listeners and the election, and the clients' listeners.

// NewPeer makes the props of a member's peer actor, which is spawned under PeerName. view always shows the pipeline that
// serves clients, nil while there is none.
func NewPeer(rt *engine.Runtime, o Options, view *atomic.Pointer[actors.View]) *actor.Props {
	o.Network = link.Several(o.Network, o.Several)
	m := &member{Options: o, rt: rt}
	return rt.PinnedProps(engine.PeerActor, func() actor.Actor {
		a := &peerActor{m: m, env: m.environment(), view: view, log: rt.Log.With().Str("component", "peer").Logger()}
		a.state, a.gate = &halted{a}, &clientGate{m: m, view: view}
		a.env.Gate = a.gate
		a.SupervisorStrategy = engine.NewSupervisor(rt, a.classOf, a.failed)
		return a
	})
}

// PeerName is the name to spawn the peer under.
func PeerName() string { return engine.PeerActor }

func (a *peerActor) classOf(child *actor.PID) engine.FailureClass {
	switch {
	case a.isElection(child.Id):
		return engine.Rebuildable
	case a.permanent(child):
		return engine.Resumable
	}
	class, _ := a.state.class(child.Id)
	return class
}

// childFailed tells the peer, from within supervision, that one of its children has panicked.
type childFailed struct {
	child  string
	reason any
}

func (m childFailed) String() string { return fmt.Sprintf("%s failed: %v", m.child, m.reason) }

// failed runs within supervision; the work is done as a message.
func (a *peerActor) failed(child *actor.PID, reason any) {
	a.m.rt.System.Root.Send(a.m.rt.System.NewLocalPID(engine.PeerActor), childFailed{child: child.Id, reason: reason})
}

// childFailed ends the process if this server can't go on, or if too much has failed. Else the state decides what follows.
func (a *peerActor) childFailed(ctx actor.Context, m childFailed) {
	if a.permanent(actor.NewPID("", m.child)) {
		a.m.rt.Fatal(fmt.Errorf("%s keeps failing, and this server cannot work without it: %v", m.child, m.reason))
		return
	}
	if _, ok := a.state.class(m.child); !ok {
		a.outdated(ctx, m)
		return
	}
	a.m.rt.Metrics.PipelineRebuilds.Inc()
	if n := a.failures.add(a.m.now()); n > failuresPerMinute {
		a.m.rt.Fatal(fmt.Errorf("the request pipeline failed %d times within a minute, most recently in %s: %v", n, m.child, m.reason))
		return
	}
	a.state.receive(ctx, m)
}

// failuresPerMinute is how often a stage, or the leader or learner, may panic before the process gives up: then the
// failure isn't a passing one.
const failuresPerMinute = 5

// failures are the times of those of the last minute, in monotonic milliseconds.
type failures []int64

// add notes a failure and returns how many there are now.
func (f *failures) add(now int64) int {
	*f = append(slices.DeleteFunc(*f, func(at int64) bool { return now-at >= 60_000 }), now)
	return len(*f)
}

// HandleFailure implements actor.SupervisorStrategy. A connection that a peer listener has failed on is closed, so that who has
// dialled tries again at once.
func (a *peerActor) HandleFailure(system *actor.ActorSystem, parent actor.Supervisor, child *actor.PID,
	stats *actor.RestartStatistics, reason, message any,
) {
	link.CloseFailed(system.Root, message)
	a.SupervisorStrategy.HandleFailure(system, parent, child, stats, reason, message)
}

func (a *peerActor) isElection(child string) bool { return a.election != nil && a.election.Id == child }

// permanent tells whether a child outlives roles.
func (a *peerActor) permanent(child *actor.PID) bool {
	return a.isElection(child.Id) || a.epochPreparer != nil && a.epochPreparer.Id == child.Id ||
		slices.ContainsFunc(a.listeners, func(w *peerPort) bool { return w.has(child.Id) })
}

func (a *peerActor) startListening(ctx actor.Context) (err error) {
	a.holdClients(ctx, "")
	self, root := ctx.Self(), a.m.rt.System.Root
	a.election, err = ctx.SpawnNamed(election.NewActor(a.m.rt, election.ActorOptions{
		Self: a.m.Self, Peer: ctx.Self(), Core: a.m.electionOptions(), Spawn: a.m.spawnElectionPeer,
		Present: func(id messages.ServerID, members string) { root.Send(self, serverPresent{id, members}) },
		Contact: func(id messages.ServerID, up bool) {
			a.m.Board.PutContact(id, Contact{Up: up, AtMs: a.m.rt.Clock.WallMs()})
		},
		TimedOut: func(id messages.ServerID) {
			a.m.Board.PutContact(id, Contact{TimedOut: true, AtMs: a.m.rt.Clock.WallMs()})
		},
		Elsewhere:   func(id messages.ServerID) { a.m.Board.otherLeader.Store(uint32(id)) },
		Withdrawing: func() { a.m.Board.withdrawn.Store(true) },
	}), "election")
	if err != nil {
		return err
	}
	ctx.Send(a.stallGuard, electionStarted{a.election})
	a.listeners = []*peerPort{
		{name: "electionlistener", target: link.SetTarget{Purpose: messages.ForElection, Target: a.election},
			port: func(at messages.MemberAddress) int { return at.ElectionPort }},
		{name: "quorumlistener", target: link.SetTarget{Purpose: messages.ForLearning},
			port: func(at messages.MemberAddress) int { return at.QuorumPort }},
	}
	own, listed := a.m.Membership.Member(a.m.Self.ID)
	for i, acceptor := range []engine.Acceptor{a.m.ElectionAcceptor, a.m.QuorumAcceptor} {
		if acceptor == nil {
			a.retryLater(ctx) // the name of this server's own host may be resolved later
			continue
		}
		d := openPort{}
		if listed {
			d = a.portsOf(a.listeners[i], own)[0]
		}
		if err := a.listen(ctx, a.listeners[i], d, acceptor); err != nil {
			return err
		}
	}
	return nil
}

// admitClients connects clients to the pipeline.
func (a *peerActor) admitClients(ctx actor.Context, role stage.Role, pipeline *actors.Pipeline) {
	if role == stage.RoleLeader && a.m.LeaderRefuses {
		a.rejectClients(ctx, "", "this server is the leader and does not serve clients (leaderServes)")
		return
	}
	for _, l := range a.m.Listeners {
		ctx.Send(l, connection.Serve{Links: pipeline.Links, Options: a.m.Actors.Conn, Auth: a.m.Auth})
	}
}

const reasonLooking = "the server is looking for a leader"

// holdClients closes all clients' connections. New ones may ask four-letter words, and get no session.
func (a *peerActor) holdClients(ctx actor.Context, reason string) {
	a.gate.endSuspension()
	a.rejectClients(ctx, reason, reasonLooking)
}

func (a *peerActor) rejectClients(ctx actor.Context, reason, rejection string) {
	a.m.rejectClients(ctx, reason, rejection)
}

func (m *member) rejectClients(ctx actor.SenderContext, reason, rejection string) {
	o := m.Actors.Conn
	o.RejectReason = rejection
	links := stage.Links{Commands: m.Commands, LastZxid: func() messages.Zxid { return 0 }}
	for _, l := range m.Listeners {
		if reason != "" {
			ctx.Send(l, connection.Hold{Reason: reason})
		}
		ctx.Send(l, connection.Serve{Links: links, Options: o, Auth: m.Auth})
	}
}

// become notes what this server is to others from now on.
func (a *peerActor) become(state messages.ServerState, leader messages.ServerID) {
	if s := &a.status; s.State != state || s.SinceUs == 0 {
		s.State, s.SinceUs, s.Candidacy = state, a.m.rt.Clock.MonoUs(), nil
	}
	a.status.Leader, a.status.Lagging = leader, false
}

// show publishes what this server is doing, for commands and metrics.
func (a *peerActor) show() {
	s := &a.status
	s.ID, s.Members, s.Alone = a.m.Self.ID, a.members.Current(), a.m.Alone
	if s.Epoch = a.epochs.current; s.State == messages.Looking {
		s.Epoch = 0
	}
	s.Moved = a.members.moves.lines
	a.publishFeatures()
	a.m.Board.PutPeer(*s)
}
