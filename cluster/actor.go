package cluster

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// peerActor is the quorum peer: it owns the life cycle of this server within its ensemble. What it is doing is its state, which has a
// type of its own; see there for the transitions. What holds in every state is here. The actor has a goroutine of its own, because it
// reads and writes the disk.
type peerActor struct {
	actor.SupervisorStrategy
	m     *member
	env   *zab.Environment // of leaders and learners
	log   zerolog.Logger
	state state

	identity  identity
	members   MembershipView
	recovery  *messages.RecoveryMark // of the last recovery from the loss of a majority; nil: there was none
	untold    bool                   // members have changed, and the election has not been told
	unlisted  messages.Member        // the line of a leader that isn't among the members, as the leader's own configuration says it
	election  *actor.PID
	listeners []*peerPort
	retrying  bool // one of them is to be opened in a moment

	clientsAt     string // where clients connect, as this server's line says it
	clientsLogged link.LogLimit

	view       *atomic.Pointer[actors.View]
	status     PeerStatus
	lookedAt   int64 // when the last search for a leader began, monotonic milliseconds
	lostAt     int64 // … and the first one since this server last served
	epochs     epochs
	generation int           // of the present role or pipeline; no number is used twice
	pause      time.Duration // before the next search; it grows with each role that ended before it served
	failures   failures
	restore    *restore // that is under way; nil: none is
	follower   follower
}

// Receive implements actor.Actor. What means the same in every state is handled here, the rest by the state.
func (a *peerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case election.Restarted:
		if a.tellMembers(ctx) {
			a.state.receive(ctx, m)
		}
	case election.NewerMembers:
		a.newerMembers(ctx, m)
	case election.ProposedElsewhere:
		a.heardOfMembers(ctx, m)
	case election.LeaderPlace:
		a.unlisted = m.Line
	case serverMet:
		a.serverMet(ctx, m)
	case retryRoster, retryListening, spaceCheck, followLook:
		a.timer(ctx, m)
	case election.FollowingMixed:
		a.followingMixed(ctx, m)
	case childFailed:
		a.childFailed(ctx, m)
	case *actor.Terminated:
		a.listenerClosed(ctx, m.Who.Id)
		a.state.receive(ctx, m)
	case *actor.Stopping:
		a.stop(ctx, m)
	default:
		if generation, ok := generationOf(m); ok && generation != a.generation {
			a.outdated(ctx, m)
			return
		}
		a.state.receive(ctx, m)
	}
}

// timer handles the timers that do not belong to one state.
func (a *peerActor) timer(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case retryRoster:
		a.retryRoster(ctx)
	case retryListening:
		a.retrying = false
		a.updateListeners(ctx)
	case spaceCheck:
		a.checkSpace(ctx, m)
	case followLook:
		a.lookAfterFollowing(ctx)
	}
}

// start listens for the other servers, recovers the state on disk, and looks for a leader.
func (a *peerActor) start(ctx actor.Context) {
	err := a.loadMembers()
	if err == nil {
		err = a.loadFollowing()
	}
	if err == nil {
		a.loadIdentity(ctx)
		err = a.startListening(ctx)
	}
	if err != nil {
		a.m.Failed(err)
		return
	}
	if a.giveUpFollowing(ctx) {
		return
	}
	if disk := a.recover(nil); disk != nil {
		a.look(ctx, disk)
	}
}

// recover reads the state on disk. kept is the tree of the last role, if it may be used again, which saves reading the snapshot.
// The result is nil if the state can't be recovered: the process ends.
func (a *peerActor) recover(kept *tree.Shared) *persistence.Recovered {
	var own *tree.Tree
	if kept != nil {
		own = kept.Own()
	}
	r, err := a.m.Store.Resume(own, a.m.rt.Clock.MonoUs, a.m.Progress)
	if err == nil {
		err = a.finishRecovery(r)
	}
	if err != nil {
		a.state = &halted{a}
		a.m.Failed(err)
		return nil
	}
	metrics := a.m.rt.Metrics
	metrics.StartLoadMs.Store(r.Load.Milliseconds())
	metrics.StartReplayMs.Store(r.Replay.Milliseconds())
	metrics.StartReplayed.Store(r.Replayed)
	return r
}

// stop closes what belongs to the peer itself. Its children stop with it.
func (a *peerActor) stop(ctx actor.Context, m *actor.Stopping) {
	a.view.Store(nil)
	a.answerRestore(errors.New("the server is shutting down"))
	a.answerTakeOver(errors.New("the server is shutting down"))
	for _, l := range a.m.Listeners {
		ctx.Send(l, connection.Hold{Reason: "the server is shutting down"})
	}
	a.state.receive(ctx, m)
	a.state = &halted{a}
}

// closeLog closes the log of a state that no role will use; nil: a role has it, and closes it.
func (a *peerActor) closeLog(disk *persistence.Recovered) {
	if disk == nil {
		return
	}
	if err := disk.Log.Close(); err != nil {
		a.log.Warn().Err(err).Msg("closing the transaction log failed; the next start reads what is there")
	}
}
