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

// state is what the quorum peer is doing. Each state is a type that has what exists in this state only, and lists in receive which
// messages it expects.
//
//	state             to others     what goes on
//	looking           LOOKING       an election is to find this server's role
//	readOnly          LOOKING       the same, and a pipeline serves reads meanwhile (readonlymode.enabled)
//	endingReads       LOOKING       that pipeline stops
//	joining           the role's    discovery and synchronisation, by the leader's or the learner's actor; clients wait
//	serving           the role's    broadcast, and a pipeline serves clients
//	transferDraining  the role's    leadership is being transferred: the old role finishes, and clients stay connected
//	transferLooking   LOOKING       an election is to make the successor the leader
//	transferJoining   the role's    discovery and synchronisation with the successor
//	replacing         LEADING       a restore: the old role has finished, and its state is replaced
//	leaving           LOOKING       everything of a role stops
//	pausing           LOOKING       the next search is put off
//	differing         OBSERVING     this server can't follow ZooKeeper any more: it serves nobody, and waits for a person
//	halted                          the actor hasn't started, or is about to end
//
// The role's state is LEADING, FOLLOWING or OBSERVING. These are the transitions:
//
//	halted → looking → joining → serving                                        the usual way
//	serving → transferDraining → transferLooking → transferJoining → serving    leadership is transferred
//	serving → replacing → looking                                               a backup is restored
//	joining, serving, transfer… → leaving → (pausing →) looking                 a role or a transfer ends or fails
//	looking → readOnly → endingReads → looking, or joining                      no leader is found for a while
//	halted, leaving, pausing → joining                                          this server follows ZooKeeper (followZookeeper)
//	halted, leaving → differing                                                 and its tree is not what ZooKeeper's is
//	every state → halted                                                        the server stops, or can't read its disk
type state interface {
	// receive handles a message that not every state expects. What this one doesn't expect either goes to outdated.
	receive(ctx actor.Context, msg any)
	// class says what happens when a child panics. ok is false if the child doesn't belong to this state: it is of an earlier one.
	class(child string) (c engine.FailureClass, ok bool)
}

// class implements state for those states that have no children of their own.
func (a *peerActor) class(string) (engine.FailureClass, bool) { return engine.Ordered, false }

// generationOf is the generation of the role that a message is from or for; ok is false for other messages. The last messages of a
// role that has ended may arrive in the next one, and must not count there.
func generationOf(msg any) (generation int, ok bool) {
	switch m := msg.(type) {
	case *zab.SaveEpoch:
		return m.Generation, true
	case *zab.SaveMembers:
		return m.Generation, true
	case *zab.SaveRoster:
		return m.Generation, true
	case *zab.TreeDiffers:
		return m.Generation, true
	case *zab.AdoptMembers:
		return m.Generation, true
	case *zab.LeaderActive:
		return m.Generation, true
	case *zab.LearnerActive:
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

// outdated handles what the present state doesn't expect: the message was sent to an earlier state, or comes too early.
func (a *peerActor) outdated(ctx actor.Context, msg any) {
	switch m := msg.(type) {
	case zab.TransferLeadership:
		m.Answer(fmt.Errorf("server %d does not lead", a.m.Self.ID))
	case actors.ReplaceState:
		m.Done(nil, fmt.Errorf("server %d does not lead", a.m.Self.ID))
	case Recover:
		m.Answer(ErrNotLooking)
	case zookeeper.TakeOver:
		a.joinOthers(ctx, m, func(actor.Context, string, bool) {})
	case *zab.LearnerActive:
		a.closeLog(m.State) // the next role reads the log from disk
	case *zab.MembersCommitted:
		a.inEffect(ctx, m.Members) // what is committed holds in every state
	case election.Restarted:
		// The next search or role tells the election all that it must know.
	case *messages.Elected, election.LeaderElsewhere:
		// The search or the role that these are about has ended.
	case *zab.SaveEpoch, *zab.SaveMembers, *zab.AdoptMembers, *zab.SaveRoster:
		// Without an answer the role promises nothing to anybody, and it is ending.
	case *zab.LeaderActive, *zab.RoleEnded, *zab.LeadershipTransferred, *zab.Finished, finishFailed, leaveRole, leaderReplaced,
		treeDiffers, takeOverRejected, *zab.TreeDiffers:
		// The role has ended already.
	case stage.Quiet, transferLate, readOnlyDue, lookAgain:
		// What waited for these has ended.
	case *actor.Terminated, childFailed, *actor.Stopping:
		// No child of this state has stopped or failed, and it has no log to close.
	default:
		a.m.rt.Unexpected(ctx, &a.log)
	}
}

// halted: the actor hasn't started yet, or it is about to end. Nothing begins any more.
type halted struct{ *peerActor }

func (s *halted) receive(ctx actor.Context, msg any) { s.outdated(ctx, msg) }
