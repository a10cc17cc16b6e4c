package election

import "github.com/troupekeeper/troupe/messages"

// A server whose disk is stalled can neither lead nor follow. Its peer actor does not block, but while it waits for a disk operation it
// postpones all messages except those about stalls and the client gate, so it may be unable to end its role. The election therefore
// withdraws the server without the peer actor: it sends the notifications of a server that abstains, and joins no leader.

type (
	// DiskStalled reports to the election actor whether this server's disk is stalled. It may be repeated.
	DiskStalled struct{ Stalled bool }
	// Withdrawn notifies the peer actor that this server has left its role or its search, as far as other servers can see. The server takes
	// part again when the stall has ended and the peer actor has sent Start.
	Withdrawn struct{}
)

// withdrawn reports whether this server stays out of elections.
func (e *Election) withdrawn() bool { return e.stalled || e.awaitsStart }

// setStalled records the start or the end of a stall.
func (e *Election) setStalled(stalled bool, now int64) Output {
	if stalled == e.stalled {
		return e.flush()
	}
	e.stalled = stalled
	switch {
	case stalled:
		e.withdraw(now)
	case !e.awaitsStart:
		return e.Start(e.settings.own, now) // the peer actor has sent Start during the stall
	}
	return e.flush()
}

// withdraw ends this server's search or role, as far as other servers can see.
func (e *Election) withdraw(now int64) {
	e.awaitsStart = true
	e.outbox.pending.withdrawn = true
	if e.outbox.notification == nil {
		return // this server is still loading its data, and has announced nothing
	}
	e.search = nil
	e.settings.designated = 0
	if e.suspicion.passesOver(e.o.Self) {
		e.outbox.round++ // as in a search, a server enters a new round when it stops passing over itself
	}
	e.suspicion.passedOver = nil
	e.announceWithdrawal(now)
}

// announceWithdrawal enters a new round, in which this server names no candidate.
func (e *Election) announceWithdrawal(now int64) {
	e.outbox.round++
	e.outbox.announceVote(messages.Vote{}, now)
	e.observeLeader()
}

// observeLeader reports, once, the leader that the other servers have elected while this server is withdrawn.
func (e *Election) observeLeader() {
	if l := e.servers.leaderToJoin(stance{round: e.outbox.round}); l != nil {
		e.outbox.reportElsewhere(l.From)
	}
}
