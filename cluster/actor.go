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

// peerActor is the quorum peer, which owns the life cycle of this server within its ensemble. It is a state machine: see state for the
// states and transitions. The fields here are shared by all states. The actor has its own goroutine because it does disk I/O.
type peerActor struct {
	actor.SupervisorStrategy
	m     *member
	env   *zab.Environment // shared by leaders and learners
	log   zerolog.Logger
	state state

	identity      identity
	members       MembershipView
	recovery      *messages.RecoveryMark // the last recovery from quorum loss; nil if there was none
	membersUnsent bool                   // the membership has changed and the election has not been notified yet
	// the server line of a leader that is not in the known membership, taken from that leader's own configuration
	unlisted  messages.Member
	election  *actor.PID
	listeners []*peerPort
	retrying  bool // a retry to open a listener is scheduled

	names         memberNames
	clientsAt     string // the client address in this server's server line
	clientsLogged link.LogLimit

	view     *atomic.Pointer[actors.View]
	gate     *clientGate
	status   PeerStatus
	lookedAt int64 // when the last search for a leader started, in monotonic milliseconds
	// when the current outage began: the start of the first search since this server last served clients, in monotonic milliseconds
	lostAt     int64
	epochs     epochs
	generation int // identifies the current role or pipeline; never reused
	// delay before the next election; grows each time the server stops leading or following before it has served clients
	backoff   time.Duration
	lastTerm  termNotes
	postponed []any // messages that need the state looking, which follows the current one
	timeouts  timeouts
	failures  failures
	restore   *restore // the restore in progress, or nil
	follower  follower
	moves     zab.MoveList // lent to the leader or learner actor of the current role

	diskMonitor, stallGuard, epochPreparer *actor.PID
}

// Receive implements actor.Actor. It handles the messages that mean the same in every state and passes the rest to the current state.
func (a *peerActor) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		a.start(ctx)
	case election.Restarted:
		a.electionRestarted(ctx, m)
	case election.NewerMembers:
		a.newerMembers(ctx, m)
	case election.ProposedElsewhere:
		a.heardOfMembers(ctx, m)
	case MemberMoved:
		a.memberMoved(ctx, m)
	case election.PassedOver, election.LeaderGone, election.LeaderPlace:
		a.aboutLeader(ctx, m)
	case election.Withdrawn:
		a.withdrawn(ctx)
	case serverMet, serverPresent:
		a.otherServer(ctx, m)
	case retryRoster, claimCheck, retryListening, refreshNames, ownNameResolved, spaceCheck, followCheck:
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
	case *actor.Stopped:
		a.stopMonitoring(ctx)
	default:
		if generation, ok := generationOf(m); ok && generation != a.generation {
			a.outdated(ctx, m)
			return
		}
		a.state.receive(ctx, m)
	}
}

// electionRestarted sends a new election actor what it needs, and forgets what the previous one has reported.
func (a *peerActor) electionRestarted(ctx actor.Context, m election.Restarted) {
	clear(a.identity.attendance.members)
	if a.tellMembers(ctx) {
		a.state.receive(ctx, m)
	}
}

// timer handles the timers that do not belong to one state.
func (a *peerActor) timer(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case retryRoster:
		a.retryRoster(ctx)
	case claimCheck:
		a.checkClaims(ctx)
	case retryListening:
		a.retrying = false
		a.updateListeners(ctx)
	case refreshNames:
		a.refreshNames(ctx)
	case ownNameResolved:
		a.updateListeners(ctx)
	case spaceCheck:
		a.checkSpace(ctx, m)
	case followCheck:
		a.checkFollowing(ctx)
	}
}

// start opens the ports for other servers, recovers the state on disk, and looks for a leader.
func (a *peerActor) start(ctx actor.Context) {
	err := a.monitorDisk()
	if err == nil {
		err = a.startEpochPreparer(ctx)
	}
	if err == nil {
		err = a.loadMembers()
	}
	if err == nil {
		err = a.loadFollowing()
	}
	if err == nil {
		a.loadMoves()
		a.resolveNames(ctx)
		a.loadIdentity(ctx)
		err = a.startListening(ctx)
	}
	var disk *persistence.Recovered
	if err == nil {
		disk, err = a.discardForRecopy(nil)
	}
	if err != nil {
		a.m.Failed(err)
		return
	}
	if a.giveUpFollowing(ctx) {
		return
	}
	if disk == nil {
		disk = a.recover(nil)
	}
	if disk != nil {
		a.look(ctx, disk)
	}
}

// recover loads the state on disk. The argument kept is the previous role's tree if that tree can be reused, which avoids reading the
// snapshot. If the state cannot be recovered, recover returns nil and the process exits.
func (a *peerActor) recover(kept *tree.Shared) *persistence.Recovered {
	var own *tree.Tree
	if kept != nil {
		own = kept.Reclaim()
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

// stop releases the peer's own resources. Its children stop with it.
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

// closeLog closes the transaction log of a recovered state that no role will use. The argument disk is nil if a role owns the log and
// closes the log itself.
func (a *peerActor) closeLog(disk *persistence.Recovered) {
	if disk == nil {
		return
	}
	if err := disk.Log.Close(); err != nil {
		a.log.Warn().Err(err).Msg("failed to close the transaction log; the next start recovers whatever is on disk")
	}
}
