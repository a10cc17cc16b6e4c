package peer

import (
	"fmt"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// state is a state of the quorum peer. Each state is a type that holds the data that exists only in that state, and its handle method
// lists the events that it expects.
//
//	state           reported as  activity
//	starting        LOOKING      the files and the data are being read
//	looking         LOOKING      an election determines this server's role
//	readOnly        LOOKING      the same, while a pipeline serves reads (readonlymode.enabled)
//	endingReads     LOOKING      the read-only pipeline is stopping
//	joining         the role     the leader or learner actor runs discovery and synchronization; clients wait
//	serving         the role     broadcast; a pipeline serves clients
//	changeDraining  see below    change of leader: the old role finishes, and clients stay connected
//	changeLooking   LOOKING      an election determines the next leader
//	changeJoining   the role     discovery and synchronization with that leader
//	replacing       LEADING      restore: the old role has finished, and its state is being replaced
//	leaving         LOOKING      all actors of a role are stopping
//	pausing         LOOKING      the next search is delayed
//	differing       OBSERVING    this server can no longer follow ZooKeeper; it serves no clients and waits for an operator
//	damaged         LOOKING      the files cannot be loaded; this server waits for a leader from which it can repair them
//	halted                       the server is about to stop
//
// "The role" is LEADING, FOLLOWING or OBSERVING. The state changeDraining reports the old role in a transfer, and LOOKING in a failover.
// The transitions are:
//
//	starting → looking → joining → serving                               normal startup
//	serving → changeDraining → changeLooking → changeJoining → serving   leadership transfer or failover
//	changeJoining → changeDraining                                       the next leader fails too
//	serving → replacing → looking                                        a backup is restored
//	joining, serving, change… → leaving → (pausing →) looking            a role or a change of leader ends or fails
//	changeJoining → leaving → joining                                    the learner needs a snapshot from the same leader
//	looking → readOnly → endingReads → looking, or joining               no leader is found for a while
//	starting, leaving, pausing → joining                                 this server follows ZooKeeper (followZookeeper)
//	starting, leaving, pausing → differing                               its tree differs from ZooKeeper's
//	starting, leaving → damaged → looking                                the files are repaired, or can be read again
//	every state → halted                                                 the server stops, or cannot use its disk
type state interface {
	// handle handles an event, and passes those that it does not expect to outdated. It may wait.
	handle(event Event)
}

// abortable is a state with a role, or with a pipeline that waits for the next role.
type abortable interface {
	// abort disconnects the clients and enters the state leaving.
	abort(why ending)
}

// leave ends the role or the change of leader. It does nothing in other states.
func (m *Machine) leave(why ending) {
	m.attendance.roleEnded()
	if s, ok := m.state.(abortable); ok {
		s.abort(why)
	}
}

// abandon gives up the current role or election, so that a new election decides. States that lead to one anyway need nothing. It may wait.
func (m *Machine) abandon(reason string) {
	switch s := m.state.(type) {
	case abortable:
		s.abort(because(reason))
	case *leaving:
		s.rejoin = nil
	case *looking:
		m.search.start()
	case *damaged:
		s.seekLeader()
	case *readOnly:
		s.end(reason, nil)
		m.search.start()
	case *endingReads:
		s.next = nil
		m.search.start()
	}
}

// outdated handles events that the current state does not expect, because they were sent to an earlier state or arrive too early. It may
// wait.
func (m *Machine) outdated(event Event) {
	switch e := event.(type) {
	case zab.TransferLeadership:
		m.answer(e.Answer, m.notLeader())
	case actors.ReplaceState:
		m.answer(func(err error) { e.Done(nil, err) }, m.notLeader())
	case Recover:
		m.answer(e.Answer, ErrNotLooking)
	case Fence:
		m.answer(e.Answer, fmt.Errorf("%w: the files of server %d have changed", ErrOrderOutdated, m.config.Self))
	case zookeeper.TakeOver:
		m.following.joinOthers(e)
	case *zab.LearnerActive:
		m.closeLog(e.State) // the next role reads the log from disk
	case *zab.MembersCommitted:
		m.members.apply(e.Members) // a committed membership applies in every state
	case election.Restarted:
		// The next search or role sends the election actor everything that it needs.
	case *messages.Elected, election.LeaderElsewhere:
		// The search or role that these events refer to has ended.
	case election.LeaderGone:
		// A role that has clients continues, because it may be about to read the announcement of a leadership transfer, and otherwise loses
		// its link.
	case *zab.SaveEpoch, *zab.SaveMembers, *zab.AdoptMembers, *zab.SaveRoster:
		// The role is ending, so these events get no reply. Without a reply, the role's actor sends no acknowledgment to other servers.
	case *zab.LeaderActive, *zab.RoleEnded, *zab.LeadershipTransferred, *zab.Finished, *zab.TreeDiffers, *zab.SaveFeatures, *zab.LearnerLags,
		*zab.TransferConfirmed, FinishFailed, ZooKeeperDiffers, TakeOverRejected, roleCheckDue, leaderReplaced:
		// The role has already ended.
	case stage.Quiet, stage.Tail, childrenStopped, transferTimeout, holdExpired, drainDelayOver, readOnlyDue, pauseOver, reloadDue:
		// The state that waited for these events has ended.
	default:
		m.emit(Unexpected{e})
	}
}

func (m *Machine) notLeader() error { return fmt.Errorf("server %d is not the leader", m.config.Self) }

// childrenStopped reports that the actors that a state has stopped are gone.
type childrenStopped struct{ state state }

// stopChildren enters a state that waits for actors to stop.
func (m *Machine) stopChildren(which Children, next state) {
	m.state = next
	m.emit(StopChildren{Which: which, Then: childrenStopped{next}})
}
