package peer

import (
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/messages"
)

// This file and change_joining.go change the leader without disconnecting clients. On every server, the stages that clients depend on keep
// running, while the other stages and the leader or learner actor stop. After an election, the running stages are linked to the new
// role's stages.
//
// A change is either a transfer, which the old leader has planned (transfer.go), or a failover (failover.go). A transfer that fails or
// takes too long continues as a failover. If neither is possible, the role ends with its pipeline, which is always correct.

// leaderChange is a change of leader in progress on this server.
type leaderChange struct {
	m        *Machine
	pipeline *pipeline
	kind     changeKind

	// handover is what the old leader has passed on for its successor. It outlasts a transfer that continues as a failover, because the
	// successor may still win.
	handover handover
	// contactMs is when this server last heard its leader, as far as the peer knows.
	contactMs int64

	last messages.Zxid       // the end of this server's log, once the pipeline has drained
	tail []messages.Proposal // the part of the log that the tree lacks
}

// changeKind is a *transfer or a *failover.
type changeKind interface {
	// checkLog calls proceed if the next role may continue the log that the pipeline has left, and otherwise ends the change. It may wait.
	checkLog(c *leaderChange, proceed func())
	// elect starts the election of the next leader.
	elect(m *Machine, start election.Start)
}

// handover is the zero value if the old leader has named no successor.
type handover struct {
	to     messages.ServerID
	owners []messages.SessionOwnership // the server to which each session is connected
}

// leave aborts the change and disconnects the clients.
func (c *leaderChange) leave(why ending) *leaving {
	c.m.log(Warn, "disconnecting the clients that were waiting for a new leader: "+why.reason)
	return c.m.endRole(why, c.pipeline)
}

// betweenRoles holds what the states changeDraining and changeLooking have in common: the pipeline runs, but there is no role.
type betweenRoles struct {
	*Machine
	change *leaderChange
}

func (s *betweenRoles) handle(event Event) {
	switch e := event.(type) {
	case transferTimeout:
		s.transferTimedOut(e)
	case holdExpired:
		if e.failover == s.change.kind {
			s.leave(because(reasonHoldExpired))
		}
	case Recover:
		s.search.held = append(s.search.held, e)
		s.leave(because("an operator has requested a recovery"))
	default:
		s.outdated(event)
	}
}

// transferTimedOut reports whether the transfer now continues as a failover.
func (s *betweenRoles) transferTimedOut(e transferTimeout) bool {
	if !s.change.giveUpSuccessor(e) {
		return false
	}
	s.withdrawRole(because(reasonTransferTimeout)) // a slow disk may keep the old role from finishing, and the status must not show it
	return true
}

func (s *betweenRoles) owns(e ChildFailed) bool { return e.Pipeline == s.change.pipeline.id }

// abort implements abortable.
func (s *betweenRoles) abort(why ending) { s.change.leave(why) }

// changeDraining is the state in which the old role and its own stages stop. The commit, final and sync stages then finish their pending
// work.
type changeDraining struct {
	betweenRoles
	stopping bool // actors of the old role are still running
	delayed  bool // the timer for drainDelayOver is running
}

// drainDelayOver is the timer event that ends the delay before the search.
type drainDelayOver struct{ state *changeDraining }

// drain stops the stages of the old role. The caller must make the leader or learner actor stop.
func (c *leaderChange) drain(delay time.Duration) {
	m := c.m
	next := &changeDraining{betweenRoles: betweenRoles{m, c}, stopping: true, delayed: delay > 0}
	m.send(RequestStage, stage.HoldWrites{})
	m.stopChildren(RoleStages, next)
	if next.delayed {
		m.after(delay, drainDelayOver{next})
	}
}

func (s *changeDraining) handle(event Event) {
	switch e := event.(type) {
	case childrenStopped:
		if e.state == s {
			s.stopping = false
			s.quiesce()
		}
	case drainDelayOver:
		if e.state == s {
			s.delayed = false
			s.quiesce()
		}
	case stage.Quiet:
		s.send(SyncStage, stage.QueryTail{})
	case stage.Tail:
		s.drained(e)
	case election.Restarted:
		if s.status.State != messages.Looking {
			s.reportRole()
		}
	default:
		s.betweenRoles.handle(event)
	}
}

// quiesce lets the tree apply what is committed, once the old role can send nothing more.
func (s *changeDraining) quiesce() {
	if !s.stopping && !s.delayed {
		s.send(CommitStage, stage.Quiesce{})
	}
}

// drained starts the election. It may wait.
func (s *changeDraining) drained(e stage.Tail) {
	if e.Err != nil {
		s.leave(interruptedBy(e.Err))
		return
	}
	c := s.change
	c.last, c.tail = s.in.Applied, e.Items
	if n := len(c.tail); n > 0 {
		c.last = c.tail[n-1].Header.Zxid
	}
	c.kind.checkLog(c, func() {
		next := &changeLooking{s.betweenRoles}
		s.state = next
		next.elect()
	})
}

// changeLooking is the state in which an election determines the next leader.
type changeLooking struct{ betweenRoles }

// elect may wait.
func (s *changeLooking) elect() {
	s.search.prepare(s.change.last, func(start election.Start) { s.change.kind.elect(s.Machine, start) })
}

func (s *changeLooking) handle(event Event) {
	switch e := event.(type) {
	case election.Restarted:
		s.elect()
	case *messages.Elected:
		s.elected(e)
	case transferTimeout:
		if s.transferTimedOut(e) {
			s.elect() // any leader will do now
		}
	case readOnlyDue:
		if _, unplanned := s.change.kind.(*failover); unplanned && e.search == s.status.Looking {
			s.search.held = append(s.search.held, readOnlyDue{e.search + 1})
			s.leave(because("no leader was found, and read-only mode is enabled"))
		}
	default:
		s.betweenRoles.handle(event)
	}
}
