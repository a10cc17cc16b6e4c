package peer

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// transfer is a planned change of leader. The old leader has finished its work, so every server's log and tree end at the same zxid, and
// no request has reached a prep stage. All servers vote for the successor that the old leader has named. Clients are suspended only
// after zab.TransferLimit.
type transfer struct {
	successor messages.ServerID
	zxid      messages.Zxid // the old leader's last transaction
	limit     time.Duration // how long this server waits for the successor, if that is longer than zab.TransferLimit
}

// transferTimeout is the timer event for zab.TransferLimit, and again for a longer limit. The last one ends the planned part of a change.
type transferTimeout struct{ change *leaderChange }

const reasonTransferTimeout = "leadership transfer timed out: no new leader was established in time"

// transferred handles the leader's last message, which names the successor. On the old leader it comes from its own leader actor. If this
// server follows ZooKeeper, the transfer is the takeover. It may wait.
func (s *serving) transferred(e *zab.LeadershipTransferred) {
	if !s.following.active() {
		s.beginTransfer(e)
		return
	}
	s.following.end(e.Zxid, func(err error) {
		s.following.answerTakeOver(err)
		if err != nil {
			s.leave(interruptedBy(err))
			return
		}
		s.pipeline.env.ZooKeeper, s.pipeline.env.Epoch = nil, s.epochs.Current
		s.beginTransfer(e)
	})
}

func (s *serving) beginTransfer(e *zab.LeadershipTransferred) {
	s.log(Info, "leadership transfer started; clients stay connected", "successor", e.To, "zxid", e.Zxid)
	s.status.Transfers++
	s.status.TransferFault = e.Fault
	c := &leaderChange{
		m: s.Machine, pipeline: s.pipeline, kind: &transfer{successor: e.To, zxid: e.Zxid, limit: e.Limit},
		handover: handover{to: e.To, owners: e.Homes}, contactMs: s.nowMs(),
	}
	s.emit(RefuseLearners{})
	c.drain(0)
	if s.status.leads() {
		s.send(RoleActor, zab.Drain{}) // the leader actor stops once the learners have read everything that it sent
	} else {
		s.emit(StopRoleActor{})
	}
	s.after(zab.TransferLimit, transferTimeout{c})
}

// checkLog implements changeKind.
func (t *transfer) checkLog(c *leaderChange, proceed func()) {
	if c.last != t.zxid || len(c.tail) > 0 {
		c.leave(failure(fmt.Errorf("the tree is at zxid %v, but leadership was transferred at %v", c.m.in.Applied, t.zxid)))
		return
	}
	proceed()
}

// elect implements changeKind.
func (t *transfer) elect(m *Machine, start election.Start) {
	start.Over = m.status.Round
	m.send(Election, election.Designate{ID: t.successor})
	m.send(Election, start)
}

// giveUpSuccessor handles the timeout of a transfer that has not finished. It reports whether the transfer now continues as a failover. If
// failovers are disabled, it ends the change.
func (c *leaderChange) giveUpSuccessor(e transferTimeout) bool {
	t, planned := c.kind.(*transfer)
	if !planned || e.change != c {
		return false
	}
	if left := t.limit - time.Duration(c.m.nowMs()-c.contactMs)*time.Millisecond; left > 0 {
		// Other members may have a shorter limit, and their next leader may expire sessions. This server must not answer meanwhile.
		c.m.gate.suspend(c.pipeline.generation, c.contactMs)
		c.m.after(left, e)
		return false
	}
	if c.m.config.HoldClients <= 0 {
		c.m.leave(because(reasonTransferTimeout))
		return false
	}
	c.startFailover()
	return true
}

// transferOver makes the successor check its quorum when the time for the transfer that it has completed is over.
func (s *serving) transferOver(e transferTimeout) {
	if e.change != s.startedBy {
		return // the timer of an earlier transfer
	}
	if s.status.leads() {
		s.send(RoleActor, zab.TransferOver{})
	}
	s.startedBy = nil
}

// transferConfirmed resumes the clients that the successor has suspended while it waited for its quorum.
func (s *serving) transferConfirmed() {
	if env := &s.pipeline.env; s.gate.mayOpen() && !s.gate.isOpen() { // otherwise the term has ended since
		s.gate.reopen(env.Role, env.Role, env.Epoch)
	}
}
