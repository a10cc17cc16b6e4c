package election

// A server whose disk is stalled can neither lead nor follow, and its peer actor may be blocked. The election therefore withdraws the
// server without the peer actor: it sends the notifications of a server that abstains, and joins no leader.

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
	if e.stalled = stalled; !stalled {
		if e.awaitsStart {
			return e.flush()
		}
		return e.Start(e.own, now)
	}
	e.awaitsStart, e.out.withdrawn = true, true
	if e.notification != nil { // otherwise this server is still loading its data, and has announced nothing
		e.looking, e.designated = true, 0
		e.enter(e.round + 1)
		e.update(now, true)
	}
	return e.flush()
}

// observeLeader reports, once, the leader that the other servers have elected while this server is withdrawn.
func (e *Election) observeLeader() {
	e.finalizeAt = 0
	if l := e.leaderToJoin(); l != nil && l.From != e.reportedLeader {
		e.reportedLeader = l.From
		e.out.Elsewhere = &LeaderElsewhere{Leader: l.From}
	}
}
