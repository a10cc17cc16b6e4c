package cluster

import (
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// This file supervises the peer's children. The election, the peer listeners, the disk actor and the epoch preparer are permanent. All
// other children belong to a role or to a pipeline (actor_roles.go).
//
// A panic costs at most the clients of the member on which it happens. actors/DESIGN.md explains the failure classes, and how a request
// that causes a panic fails alone. cluster/sim/doc.go lists the tests.
//
//	panic in                                 effect                                            disconnected clients
//	client connection                        the actor stops                                   that client
//	client listener                          the actor restarts                                those of this member
//	election peer, election link, call       the actor stops and is replaced                   none
//	election, peer listener, epoch preparer, the actor restarts or resumes, and no server      none
//	  session tracker, snapshotter, sweeper, leaves its role
//	  disk monitor
//	learner handler, or its link on the      the leader transfers the leadership to itself,    none
//	  leader                                 and the learner rejoins in the new epoch
//	sync sender                              that learner synchronizes again                   none
//	the link to the leader, on a learner     that learner rejoins                              those with a write in flight here
//	a stage or the learner, on a learner     the server leaves its role and reloads its data   those of this member
//	a stage or the leader actor, on a leader the same, and the other members fail over         those of this member
//	the peer or its disk actor               the process exits                                 those of this member
//
// Repeated panics also end the process; for a role's actors, the limit is five per minute. A process that restarts within the election has
// lost its list of session moves. If it is part of the new leader's first quorum, the other members disconnect their clients, as after any
// such restart. A request that has been pending in three failovers is not resubmitted, and its connection is closed. This limits the damage
// of a panic that a request causes outside the code that contains such panics.

func (a *peerActor) startElection(ctx actor.Context) (err error) {
	m := a.m
	if m.detects() {
		m.installDetector()
	}
	a.election, err = ctx.SpawnNamed(election.NewActor(m.rt, election.ActorOptions{
		Self: m.Self, Peer: ctx.Self(), Core: m.electionOptions(), Spawn: m.spawnElectionPeer,
		Present: func(id messages.ServerID, members string) { m.post(peer.ServerPresent{ID: id, Members: members}) },
		Contact: func(id messages.ServerID, up bool) {
			m.Board.PutContact(id, Contact{Up: up, AtMs: m.rt.Clock.WallMs()})
		},
		TimedOut: func(id messages.ServerID) { m.Board.PutContact(id, Contact{TimedOut: true, AtMs: m.rt.Clock.WallMs()}) },
	}), "election")
	if err != nil {
		return err
	}
	return a.ports.start(ctx, a.election)
}

func (m *member) spawnElectionPeer(other link.Destination, parent *actor.PID) *actor.Props {
	return election.NewPeer(m.rt, m.Network, m.Self, other, parent, m.electionPeerOptions())
}

// permanent reports whether a child outlives roles.
func (a *peerActor) permanent(child *actor.PID) bool {
	return child.Equal(a.election) || child.Equal(a.disk) || child.Equal(a.epochPreparer) || a.ports.has(child)
}

// HandleFailure implements actor.SupervisorStrategy.
func (a *peerActor) HandleFailure(system *actor.ActorSystem, parent actor.Supervisor, child *actor.PID,
	stats *actor.RestartStatistics, reason, message any,
) {
	if child.Equal(a.disk) { // the task may have left the data in any state
		parent.StopChildren(child)
		a.m.rt.Fatal(fmt.Errorf("%s panicked, and this server cannot work without it: %v", child.Id, reason))
		return
	}
	link.CloseFailed(system.Root, message) // if a peer listener has failed on a connection, its dialer can then retry immediately
	a.supervisor.HandleFailure(system, parent, child, stats, reason, message)
}

func (a *peerActor) classOf(child *actor.PID) engine.FailureClass {
	switch {
	case child.Equal(a.election):
		return engine.Rebuildable
	case a.permanent(child):
		return engine.Resumable
	}
	class, _ := a.roles.pipeline.Class(child.Id)
	return class
}

// childFailed is called by the supervisor for a child that it has stopped.
func (a *peerActor) childFailed(child *actor.PID, reason any) {
	if a.permanent(child) {
		a.m.rt.Fatal(fmt.Errorf("%s keeps failing, and this server cannot work without it: %v", child.Id, reason))
		return
	}
	e := peer.ChildFailed{Name: child.Id, Reason: reason}
	if _, isStage := a.roles.pipeline.Class(child.Id); isStage {
		e.Pipeline = a.roles.pipelineID
	} else if child.Equal(a.roles.pid) {
		e.Role = a.roles.generation
	}
	a.m.post(e)
}

// stoppingChildren holds the children of a StopChildren effect that are still running.
type stoppingChildren struct {
	left []*actor.PID
	peer.StopChildren
}

func (a *peerActor) stopChildren(ctx actor.Context, e peer.StopChildren) {
	var left []*actor.PID
	if e.Which == peer.RoleStages {
		left = append(a.roles.pipeline.Leave(ctx), a.roles.pid)
		left = slices.DeleteFunc(left, func(pid *actor.PID) bool { return !slices.ContainsFunc(ctx.Children(), pid.Equal) })
	} else {
		left = slices.DeleteFunc(slices.Clone(ctx.Children()), func(child *actor.PID) bool {
			return a.permanent(child) || (e.Which == peer.AllStages && child.Equal(a.roles.pid))
		})
		for _, child := range left {
			ctx.Stop(child)
		}
	}
	if e.Which == peer.AllChildren {
		a.roles.forgetPipeline()
	}
	a.stopping = stoppingChildren{left, e}
	if len(left) == 0 {
		a.pending = append(a.pending, a.allStopped())
	}
}

// allStopped returns the event that the machine expects.
func (a *peerActor) allStopped() peer.Event {
	e := a.stopping.StopChildren
	a.stopping = stoppingChildren{}
	if e.Which == peer.AllStages {
		a.roles.forgetPipeline()
	}
	return e.Then
}

func (a *peerActor) childStopped(ctx actor.Context, child *actor.PID) {
	if a.ports.closed(child) {
		a.step(ctx, peer.RefreshPorts{})
	}
	if child.Equal(a.roles.pid) {
		a.roles.leaderLink = nil
		a.step(ctx, peer.RoleActorEnded{})
	}
	s := &a.stopping
	s.left = slices.DeleteFunc(s.left, child.Equal)
	if len(s.left) == 0 && s.Then != nil {
		a.step(ctx, a.allStopped())
	}
}
