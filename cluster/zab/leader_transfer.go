package zab

import (
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// TransferLeadership asks a leader to transfer its leadership to another server; 0: to the voter whose log is longest. Done is called
// once: with nil when this leader has finished, else with the reason why it leads on.
type TransferLeadership struct {
	To   messages.ServerID
	Done func(error)
}

// Answer calls Done, if there is one.
func (m TransferLeadership) Answer(err error) {
	if m.Done != nil {
		m.Done(err)
	}
}

// TransferLimit is how long clients stay connected without a leader while leadership is transferred. After it their
// connections are closed, as at any other change of leaders.
const TransferLimit = 2 * time.Second

// TransferOver tells a leader to whom leadership was transferred that the time for that is up: whoever doesn't follow it by now looks for
// another leader.
type TransferOver struct{}

// Serves tells that this server's pipeline runs, and that learners have been told to serve.
func (l *Leader) Serves(now int64) { l.took = l.beat(now) }

// TransferOver ends the leader unless a quorum has shown that it follows. Without it the others may have a leader long before this one
// finds out by their silence (syncLimit), and would end sessions that clients are still told here to have.
func (l *Leader) TransferOver() {
	if l.phase == leaderBroadcasts && !l.quorum(func(s *learnerState) bool { return s.phase == learnerUp && s.beat >= l.took }) {
		l.end("leadership was transferred to this server, and no quorum has shown within %v that it follows", TransferLimit)
	}
}

// CheckSuccession tells whether clients may stay connected from one epoch to another. They may only from an epoch to the very
// next one: with another epoch in between their sessions may have been on other servers meanwhile, and what they had asked for
// here before that must not be carried out now.
func CheckSuccession(was, is uint32) error {
	if is == was+1 {
		return nil
	}
	return fmt.Errorf("leadership was transferred in epoch %d, and this is epoch %d: there may have been another leader in between, "+
		"so clients have to connect anew", was, is)
}

// transfer is a leadership transfer under way. It costs no client its connection: prep is held, everything that prep has let
// through is committed and answered on all servers, and then all of them are told who is to lead next. If that takes too long
// prep goes on, and nothing has happened.
type transfer struct {
	to    messages.ServerID // 0: none is under way
	held  bool              // prep is
	homes []messages.SessionOwnership
	began int64
	full  bool // this server's disk is
	// silent: no learner is told, because this server's state is to be replaced; see Finish.
	silent bool
}

// LeadershipTransferred tells the peer that the leader, its own or another server's, has finished and To is to lead next. This
// server's state ends, or is about to end, at Zxid.
type LeadershipTransferred struct {
	Generation int
	To         messages.ServerID
	Zxid       messages.Zxid
	Homes      []messages.SessionOwnership // for To
}

// prepOrder tells this server's prep to stop, or to go on because the transfer has come to nothing.
type prepOrder struct {
	hold   bool
	reason string
}

// drainLimit is how long writes may wait for a transfer that doesn't come to its end, in milliseconds.
const drainLimit = 2000

// TransferLeadership begins a transfer to a server; 0: to the voter whose log is longest. The error says why it can't be.
func (l *Leader) TransferLeadership(to messages.ServerID, now int64) error {
	switch {
	case l.phase != leaderBroadcasts:
		return fmt.Errorf("server %d does not lead", l.self)
	case l.transfer.to != 0:
		return fmt.Errorf("leadership is being transferred to server %d already", l.transfer.to)
	case to == 0:
		if to = l.bestSuccessor(); to == 0 {
			return fmt.Errorf("there is no other voter that is up to date")
		}
	case to != l.self && !l.maySucceed(to):
		return fmt.Errorf("server %d is no voter that is up to date and may lead; it must follow this leader first", to)
	}
	l.transfer = transfer{to: to, began: now}
	l.send(ToPrep, 0, prepOrder{hold: true})
	return nil
}

// awaitsMembers reports whether a member may still be joining this leader after a transfer. That member would miss another transfer and
// drop its clients.
func (l *Leader) awaitsMembers(now int64) bool {
	return now-l.began < TransferLimit.Milliseconds() && slices.ContainsFunc(l.members.Members, func(m messages.Member) bool {
		s := l.learners[m.ID]
		return m.ID != l.self && (s == nil || s.phase != learnerUp)
	})
}

func (l *Leader) maySucceed(id messages.ServerID) bool {
	s := l.learners[id]
	if s == nil || s.observer || s.phase != learnerUp || s.full {
		return false
	}
	for _, rule := range l.rules {
		if !rule.MayLead(id) {
			return false
		}
	}
	return true
}

// bestSuccessor is the voter that has acknowledged most; 0 if there is none.
func (l *Leader) bestSuccessor() (best messages.ServerID) {
	l.each(func(s *learnerState) {
		if l.maySucceed(s.id) && (best == 0 || s.acked > l.learners[best].acked) {
			best = s.id
		}
	})
	return best
}

// PrepHeld tells that prep has decided all that it will.
func (l *Leader) PrepHeld(homes []messages.SessionOwnership) {
	if l.transfer.to != 0 {
		l.transfer.held, l.transfer.homes = true, homes
		l.finishTransfer()
	}
}

// finishTransfer ends the leader when everything is committed and on disk, here and at the successor.
func (l *Leader) finishTransfer() {
	if !l.transfer.held || l.phase != leaderBroadcasts || l.committed != l.proposed || l.durable != l.proposed {
		return
	}
	if to := l.transfer.to; to != l.self && (!l.maySucceed(to) || l.learners[to].acked != l.proposed) {
		return
	}
	if l.transfer.silent {
		l.finish()
		return
	}
	last := messages.TransferLeadership{To: l.transfer.to, Zxid: l.committed}
	l.each(func(s *learnerState) {
		msg := last
		if s.id == l.transfer.to {
			msg.Homes = l.transfer.homes
		}
		if s.phase == learnerUp {
			l.send(ToLearner, s.id, &msg)
		}
	})
	l.phase = leaderEnded
	l.reason = fmt.Sprintf("leadership is transferred to server %d", l.transfer.to)
	l.send(ToPeer, 0, &LeadershipTransferred{To: l.transfer.to, Zxid: l.committed, Homes: l.transfer.homes})
}

// checkTransfer gives a transfer up that takes too long. If that is because what was proposed waits for room in this server's
// own log, no transfer would ever come to its end: the leader ends, as if the server had failed. Others have what is committed.
func (l *Leader) checkTransfer(now int64) {
	switch {
	case l.transfer.to == 0 || now-l.transfer.began <= drainLimit:
	case l.transfer.full && l.durable != l.proposed:
		l.end("the disk is full, and the log has %v of %v: another voter has room", l.durable, l.proposed)
	default:
		l.cancelTransfer(fmt.Sprintf("server %d has not caught up within %d ms", l.transfer.to, drainLimit))
	}
}

func (l *Leader) cancelTransfer(reason string) {
	l.transfer = transfer{}
	l.send(ToPrep, 0, prepOrder{reason: reason})
	if l.leaving.reason != "" {
		l.leave(l.ticked) // it can't stay
	}
}

// DiskFull transfers leadership to a voter that has room for more log, if there is one. Without one this leader goes on and
// rejects writes.
func (l *Leader) DiskFull(now int64) {
	_ = l.TransferLeadership(0, now)
	l.transfer.full = l.transfer.to != 0
}
