package zab

import (
	"fmt"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
)

// Zab needs only a quorum of promises, because every committed transaction is on a quorum. That does not hold before an ensemble's first
// term: a server that ran standalone, or that imported or restored data, may have the only copy. The first leader therefore waits for more
// promises, and yields to a newer history as any leader does. It publishes the roster only after a quorum has its history, because
// servers with a roster elect later leaders without waiting.

// bootstraps reports whether this term creates a new ensemble: there is no confirmed id, and no connected server has been a member.
func (r *leaderRoster) bootstraps() bool {
	if !r.neverMember() {
		return false
	}
	for _, s := range r.leader.learners { // iteration order does not matter
		if s.credentials.Member {
			return false
		}
	}
	return true
}

// neverMember reports whether this server has never been a member and knows of no confirmed ensemble id.
func (r *leaderRoster) neverMember() bool {
	return r.LeaderIdentity != nil && !r.Credentials.Member && !r.current.Confirmed
}

// lacksRoster reports whether a former member without an ensemble id needs new directories for its quorum. Those may have replaced disks
// with acknowledged writes, and only a roster would keep them from voting.
func (r *leaderRoster) lacksRoster(phase learnerPhase) bool {
	if r.LeaderIdentity == nil || !r.Credentials.Member || r.current.Ensemble != 0 {
		return false
	}
	return !r.leader.quorum(func(s *learnerState) bool { return s.phase >= phase && s.credentials.Member })
}

// awaitsBootstrap reports whether this term creates an ensemble or lacks its roster, and too few of the expected servers have reached a
// phase. Observers and servers outside the membership do not stand in for voters.
func (e *establishment) awaitsBootstrap(phase learnerPhase) bool {
	l := e.leader
	if !l.roster.bootstraps() && !l.roster.lacksRoster(phase) {
		return false
	}
	all := l.rules[0].Voters()
	voters, members := 1, 1
	for id, s := range l.learners { // iteration order does not matter
		if s.phase < phase {
			continue
		}
		_, member := l.members.Member(id)
		if l.voter(id) {
			voters++
		}
		if l.voter(id) || member {
			members++
		}
	}
	return members < l.roster.Expect || voters < min(l.roster.Expect, len(all))
}

// awaitsBootstrapPromises reports whether a leader that has never been a member lacks the promise of an expected server, or of a connected
// server that has data.
func (e *establishment) awaitsBootstrapPromises() bool {
	l := e.leader
	if !l.roster.neverMember() {
		return e.awaitsBootstrap(learnerPromised)
	}
	for _, s := range l.learners { // iteration order does not matter
		if s.phase < learnerPromised && !s.credentials.Empty {
			return true
		}
	}
	return e.awaitsBootstrap(learnerPromised)
}

// awaitsCopies reports whether the first leader has data that a quorum does not have yet.
func (r *leaderRoster) awaitsCopies() bool {
	l := r.leader
	return r.neverMember() && l.last != 0 && !l.quorum(func(s *learnerState) bool { return s.phase >= learnerSynced })
}

// addedWithoutData reports whether this server was added to an existing ensemble and has never had its history. It may vote, but must not
// lead: until they have learned the membership, such servers can be a quorum of their own list.
func (r *leaderRoster) addedWithoutData() bool {
	l := r.leader
	e, listed := roster.Entry(r.current, l.self)
	if !listed {
		return r.current.Confirmed && (l.current == 0 || r.Credentials.Empty)
	}
	return r.current.Confirmed && l.current == 0 && e.Version.Epoch() > r.current.Epoch
}

// endIfForked ends the term of a former member that has run standalone, if a learner shows that the ensemble continued in the meantime.
// Both histories then use the same zxids, and the learner's transactions may be committed. It reports whether the term has ended.
func (e *establishment) endIfForked(s *learnerState, m *messages.EpochAck) bool {
	l, r := e.leader, &e.leader.roster
	if e.step > awaitingPromises || r.LeaderIdentity == nil {
		return false
	}
	if r.Standalone == nil || r.Standalone.After == 0 {
		return false // this server has not left the ensemble to run standalone
	}
	if m.CurrentEpoch > r.Standalone.Epoch || m.Last <= r.Standalone.After {
		return false
	}
	conflict := fmt.Sprintf("it left the ensemble at %v, and server %d has continued to %v", r.Standalone.After, s.id, m.Last)
	l.send(ToPeer, 0, &TreeDiffers{Reason: conflict, Outvoted: true, Standalone: true})
	l.end("%s", conflict)
	return true
}
