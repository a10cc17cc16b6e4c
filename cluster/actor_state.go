package cluster

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// state is a state of the quorum peer. Each state is a type that holds the data that exists only in that state, and its receive method
// lists the messages that it expects.
//
//	state             reported as  activity
//	looking           LOOKING      an election determines this server's role
//	readOnly          LOOKING      the same, while a pipeline serves reads (readonlymode.enabled)
//	endingReads       LOOKING      the read-only pipeline is stopping
//	joining           the role     the leader or learner actor runs discovery and synchronization; clients wait
//	serving           the role     broadcast; a pipeline serves clients
//	transferDraining  the role     transfer or failover: the old role finishes, and clients stay connected
//	transferLooking   LOOKING      an election determines the successor
//	transferJoining   the role     discovery and synchronization with the successor
//	replacing         LEADING      restore: the old role has finished, and its state is being replaced
//	leaving           LOOKING      all actors of a role are stopping
//	pausing           LOOKING      the next search is delayed
//	differing         OBSERVING    this server can no longer follow ZooKeeper; it serves no clients and waits for an operator
//	halted                         the actor has not started, or is about to stop
//
// "The role" is LEADING, FOLLOWING or OBSERVING. The transitions are:
//
//	halted → looking → joining → serving                                        normal startup
//	serving → transferDraining → transferLooking → transferJoining → serving    leadership transfer or failover
//	transferJoining → transferDraining                                          the successor fails too
//	serving → replacing → looking                                               a backup is restored
//	joining, serving, transfer… → leaving → (pausing →) looking                 a role or a transfer ends or fails
//	looking → readOnly → endingReads → looking, or joining                      no leader is found for a while
//	halted, leaving, pausing → joining                                          this server follows ZooKeeper (followZookeeper)
//	halted, leaving → differing                                                 its tree differs from ZooKeeper's
//	every state → halted                                                        the server stops, or cannot read its disk
type state interface {
	// receive handles a state-specific message. It passes messages that this state does not expect to outdated.
	receive(ctx actor.Context, msg any)
	// class returns the failure class of a child, which determines how a panic in that child is handled. ok is false if the child belongs
	// to an earlier state.
	class(child string) (c engine.FailureClass, ok bool)
}

// class implements state for the states that have no children of their own.
func (a *peerActor) class(string) (engine.FailureClass, bool) { return engine.Ordered, false }

// generationOf returns the generation of the role that a message belongs to; ok is false for other messages. The last messages of a
// finished role may arrive during the next role, which must ignore them.
func generationOf(msg any) (generation int, ok bool) {
	switch m := msg.(type) {
	case *zab.SaveEpoch:
		return m.Generation, true
	case *zab.SaveMembers:
		return m.Generation, true
	case *zab.SaveRoster:
		return m.Generation, true
	case *zab.SaveFeatures:
		return m.Generation, true
	case *zab.TreeDiffers:
		return m.Generation, true
	case *zab.AdoptMembers:
		return m.Generation, true
	case *zab.LeaderActive:
		return m.Generation, true
	case *zab.LearnerActive:
		return m.Generation, true
	case *zab.LearnerLags:
		return m.Generation, true
	case *zab.RoleEnded:
		return m.Generation, true
	case *zab.LeadershipTransferred:
		return m.Generation, true
	case *zab.Finished:
		return m.Generation, true
	case finishFailed:
		return m.generation, true
	case leaveRole:
		return m.generation, true
	case leaderReplaced:
		return m.generation, true
	case treeDiffers:
		return m.generation, true
	case takeOverRejected:
		return m.generation, true
	}
	return 0, false
}

// outdated handles messages that the current state does not expect, because they were sent to an earlier state or arrive too early.
func (a *peerActor) outdated(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case zab.TransferLeadership:
		m.Answer(fmt.Errorf("server %d is not the leader", a.m.Self.ID))
	case actors.ReplaceState:
		m.Done(nil, fmt.Errorf("server %d is not the leader", a.m.Self.ID))
	case Recover:
		m.Answer(ErrNotLooking)
	case zookeeper.TakeOver:
		a.joinOthers(ctx, m, func(actor.Context, string, bool) {})
	case *zab.LearnerActive:
		a.closeLog(m.State) // the next role reads the log from disk
	case *zab.MembersCommitted:
		a.inEffect(ctx, m.Members) // a committed membership applies in every state
	case election.Restarted:
		// The next search or role sends the election actor everything that it needs.
	case *messages.Elected, election.LeaderElsewhere:
		// The search or role that these messages refer to has ended.
	case *zab.SaveEpoch, *zab.SaveMembers, *zab.AdoptMembers, *zab.SaveRoster:
		// The role is ending, so these messages get no reply. Without a reply, the role's actor sends no acknowledgment to other servers.
	case *zab.LeaderActive, *zab.RoleEnded, *zab.LeadershipTransferred, *zab.Finished, finishFailed, leaveRole, leaderReplaced,
		treeDiffers, takeOverRejected, *zab.TreeDiffers, *zab.SaveFeatures, *zab.LearnerLags:
		// The role has already ended.
	case stage.Quiet, stage.Tail, transferTimeout, holdExpired, drainDelayOver, readOnlyDue, lookAgain:
		// The state that waited for these messages has ended.
	case *actor.Terminated, childFailed, *actor.Stopping:
		// These messages do not concern a child of this state, and this state has no log to close.
	default:
		a.m.rt.Unexpected(ctx, &a.log)
	}
}

// halted is the state before the actor has started and when it is about to stop. No new work starts.
type halted struct{ *peerActor }

func (s *halted) receive(ctx actor.Context, msg any) { s.outdated(ctx, msg) }
