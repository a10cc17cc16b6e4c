package election

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// This file follows the term that an election has started, to notice early that it cannot succeed, and to learn from how it ended.

const (
	// goneGraceMs is how long a follower waits for a leader that is looking again, because it is often elected a second time.
	goneGraceMs = 200
	// youngTermMs is the age up to which a broken election link ends a role that is not established. An older role has connected to its
	// leader, and may be in the middle of a long synchronization.
	youngTermMs = 1500
	// slowFailureMs is the time from which a term that was never established counts as wasted.
	slowFailureMs = 500
	// goodTermMs is the length of a term after which all earlier failures are forgotten.
	goodTermMs = 60_000
)

// LeaderGone notifies the peer actor, once, that the leader of its role does not lead.
type LeaderGone struct{ Reason string }

// term is this server's role since the last decision.
type term struct {
	leader      messages.ServerID // 0 if the role was established without a decision, as after a restart of the election
	round       uint64
	began       int64
	established bool
	empty       bool  // the leader was elected without any data
	stalled     bool  // see Start.Stalled
	goneAt      int64 // when LeaderGone is due; 0: the leader seems to lead
	reported    bool  // LeaderGone was emitted
}

// watchLeader returns a report, once, if the leader has died or has started another election, and otherwise nil. Its followers would
// otherwise notice only by a timeout.
func (t *term) watchLeader(servers *electorate, now int64) *LeaderGone {
	if t.leader == 0 || t.leader == servers.self || t.reported {
		return nil
	}
	reason := ""
	switch n := servers.heard[t.leader]; {
	case n != nil && n.State == messages.Looking && n.Round > t.round:
		reason = "is looking for a leader again"
	case !servers.up[t.leader] && !t.established && now-t.began <= youngTermMs:
		reason = "is unreachable"
	}
	switch {
	case reason == "":
		t.goneAt = 0
	case t.goneAt == 0:
		t.goneAt = now + goneGraceMs
	case now >= t.goneAt:
		t.goneAt, t.reported = 0, true
		return &LeaderGone{Reason: fmt.Sprintf("the elected leader, server %d, %s", t.leader, reason)}
	}
	return nil
}

// established records that this server's role serves.
func (e *Election) established() {
	if e.term == nil {
		e.term = &term{}
	}
	e.term.established = true
	e.suspicion.lastNeeded = neededJoin{}
}

// endTerm discards the term, if there is one, and records how its leader has performed. It returns the leader if the next search should
// wait for its vote, and otherwise 0.
func (e *Election) endTerm(now int64) (formerLeader messages.ServerID) {
	t := e.term
	if t == nil {
		return 0
	}
	e.term = nil
	suspects := e.suspicion.suspects
	if t.established && now-t.began >= goodTermMs {
		clear(suspects)
	}
	led := t.leader == e.o.Self
	if (e.settings.bootstrap && !t.empty) || (!led && !e.servers.up[t.leader]) {
		return 0
	}
	e.suspicion.reconsiderAbstention(e.o.Self, t)
	_, suspected := suspects[t.leader]
	switch {
	case t.established && !t.stalled:
		delete(suspects, t.leader)
		if !led && e.transfers.currentEpoch == 0 {
			return t.leader
		}
	case led && !t.established && !suspected:
		// Only an established term shows that the other voters have the data, and so may elect a leader without this server.
	case !t.established && now-t.began < slowFailureMs:
		e.suspicion.raise(t.leader, 1)
	default:
		e.suspicion.timedOut(t, now+max(2*e.o.SyncLimitMs, minAvoidMs))
	}
	return 0
}

// checkLeader reports, once, that a quorum has another leader than this server. Two servers can both be elected when votes cross, and the
// one that is left without a quorum would otherwise notice only by a timeout.
func (e *Election) checkLeader() {
	own := e.outbox.notification.Vote
	if id := e.servers.recoveredServer(own.Epoch); id != 0 {
		e.outbox.reportElsewhere(id)
		return
	}
	l := e.servers.establishedLeader(stance{round: e.outbox.round}, nil)
	if l != nil && l.From != own.Leader {
		e.outbox.reportElsewhere(l.From)
	}
}

// recoveredServer returns a server of an ensemble that was recovered without the leader of an epoch (troupe recover), or 0. The recovered
// membership is the valid one, even if that leader has returned with a majority of the members that were given up.
func (c *electorate) recoveredServer(epoch uint32) messages.ServerID {
	for _, n := range c.notifications() {
		if n.Config > c.version && n.Config.Epoch() >= messages.RecoveryGap+epoch {
			return n.From
		}
	}
	return 0
}
