package election

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A leader that is not established may have a quorum only together with the voters that are looking. If these voters are too few to
// elect another leader, they and that leader would wait for each other until initLimit expires. They therefore join it.

// The delay before joining gives a leader that has just lost its quorum time to step down. It doubles for each further attempt to join
// the same leader, so that a leader that can never be established prevents neither an election nor read-only mode.
const (
	minNeededDelayMs = 200
	maxNeededDelayMs = 60_000
)

// neededJoin is the last attempt to join a leader that needed this server.
type neededJoin struct {
	leader  messages.ServerID
	round   uint64
	delayMs int64
}

// joinIfNeeded joins a leader that has needed this server for long enough, and reports whether it did. dueAt is the value that neededAt
// had before the current input.
func (e *Election) joinIfNeeded(dueAt, now int64) bool {
	l := e.leaderInNeed()
	if l == nil || e.avoids(l, now) {
		return false
	}
	attempt := neededJoin{leader: l.From, round: l.Round, delayMs: minNeededDelayMs}
	if last := e.lastNeeded; last.leader == l.From && last.round == l.Round {
		attempt.delayMs = min(2*last.delayMs, maxNeededDelayMs)
	}
	if dueAt == 0 {
		dueAt = now + attempt.delayMs
	}
	if now < dueAt {
		e.neededAt = dueAt
		return false
	}
	e.lastNeeded = attempt
	e.decide(l.Vote, l.Round, now)
	return true
}

// leaderInNeed returns the notification of a leader that needs this server for a quorum, or nil. It ignores a leader with other
// members, which may have split off.
func (e *Election) leaderInNeed() *messages.Notification {
	looks := func(id messages.ServerID) bool {
		n := e.heard[id]
		return id == e.o.Self || n != nil && n.State == messages.Looking && n.Vote.Leader != 0 && e.counts(id, n)
	}
	if !e.casts() || e.quorum(looks) {
		return nil
	}
	for _, leader := range slices.Sorted(maps.Keys(e.heard)) {
		// Epochs are not compared, because a follower may announce the new epoch before its leader does.
		follows := func(id messages.ServerID) bool {
			n := e.heard[id]
			return n != nil && n.State != messages.Looking && n.Vote.Leader == leader && n.Members == e.members && e.counts(id, n)
		}
		l := e.heard[leader]
		if l.State == messages.Leading && (l.Vote.Epoch != 0 && !e.bootstrap || !e.dataMayWait(leader)) && follows(leader) && e.mayLead(leader) &&
			e.followed(func(id messages.ServerID) bool { return follows(id) || looks(id) }) {
			return l
		}
	}
	return nil
}

// dataMayWait reports whether a connected voter that has not joined a first leader may have data. That voter must be able to outvote an
// empty leader in the next election, so this server does not help to establish the leader.
func (e *Election) dataMayWait(leader messages.ServerID) bool {
	return e.own.Epoch != 0 || e.own.Zxid != 0 || slices.ContainsFunc(e.rules[0].Voters(), func(id messages.ServerID) bool {
		n := e.heard[id]
		if n == nil || n.State != messages.Looking {
			return e.up[id] && (n == nil || n.Vote.Leader != leader)
		}
		return n.Vote.Leader == 0 || n.Vote.Epoch != 0 || n.Vote.Zxid != 0
	})
}
