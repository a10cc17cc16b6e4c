package election

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// A leader that is not established may have a quorum only together with the voters that are looking. If these voters are too few to elect
// another leader, they and that leader would wait for each other until initLimit expires. They therefore join it. The usual cause is a
// server that has left during discovery. If it has already accepted the leader's epoch, its promise cannot count, so the leader steps down
// and the next election chooses a higher epoch.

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

// joinIfNeeded decides for a leader that has needed this server for long enough, or returns nil. dueAt is the value that neededAt had
// before the current input.
func (s *search) joinIfNeeded(dueAt, now int64) *outcome {
	l := s.leaderInNeed()
	if l == nil || s.avoids(l, now) {
		return nil
	}
	attempt := neededJoin{leader: l.From, round: l.Round, delayMs: minNeededDelayMs}
	if last := s.suspicion.lastNeeded; last.leader == l.From && last.round == l.Round {
		attempt.delayMs = min(2*last.delayMs, maxNeededDelayMs)
	}
	if dueAt == 0 {
		dueAt = now + attempt.delayMs
	}
	if now < dueAt {
		s.neededAt = dueAt
		return nil
	}
	s.suspicion.lastNeeded = attempt
	return &outcome{vote: l.Vote, round: l.Round}
}

// leaderInNeed returns the notification of a leader that needs this server for a quorum, or nil. It ignores a leader with other
// members, which may have split off.
func (s *search) leaderInNeed() *messages.Notification {
	servers := s.servers
	looks := func(id messages.ServerID) bool {
		if id == s.o.Self {
			return true
		}
		n := servers.heard[id]
		return n != nil && n.State == messages.Looking && n.Vote.Leader != 0 && servers.counts(n)
	}
	if !s.casts() || servers.quorum(looks) {
		return nil
	}
	for _, l := range servers.notifications() {
		leader := l.From
		// Epochs are not compared, because a follower may announce the new epoch before its leader does.
		follows := func(id messages.ServerID) bool {
			n := servers.heard[id]
			return n != nil && n.State != messages.Looking && n.Vote.Leader == leader && n.Members == servers.text && servers.counts(n)
		}
		if l.State != messages.Leading || !follows(leader) || !servers.mayLead(leader) {
			continue
		}
		first := l.Vote.Epoch == 0 || s.settings.bootstrap
		if first && s.dataMayWait(leader) {
			continue
		}
		if servers.followed(func(id messages.ServerID) bool { return follows(id) || looks(id) }) {
			return l
		}
	}
	return nil
}

// dataMayWait reports whether a connected voter that has not joined a first leader may have data. That voter must be able to outvote an
// empty leader in the next election, so this server does not help to establish the leader.
func (s *search) dataMayWait(leader messages.ServerID) bool {
	if s.settings.own.Epoch != 0 || s.settings.own.Zxid != 0 {
		return true
	}
	return slices.ContainsFunc(s.servers.rules[0].Voters(), func(id messages.ServerID) bool {
		n := s.servers.heard[id]
		if n == nil || n.State != messages.Looking {
			return s.servers.up[id] && (n == nil || n.Vote.Leader != leader)
		}
		return n.Vote.Leader == 0 || n.Vote.Epoch != 0 || n.Vote.Zxid != 0
	})
}
