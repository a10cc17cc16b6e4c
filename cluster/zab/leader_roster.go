package zab

import (
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// The leader maintains the roster: it creates the ensemble id, and admits new data directories. Package roster has the rules.
//
// The id is chosen as in single-decree Paxos, with the epoch as the ballot. First, a quorum promises the epoch and presents its
// rosters. The leader then proposes the id with the latest epoch in those rosters, or a new id if there is none, and confirms the id
// when a quorum has stored it. Members whose directories were stored without an id get one in the same way.

// LeaderIdentity is what a leader needs to maintain the roster and to compare trees.
type LeaderIdentity struct {
	Credentials messages.Credentials // this server's credentials
	// NewID and NowMs (Unix milliseconds) are used if the ensemble has no id yet.
	NewID messages.EnsembleID
	NowMs int64
	// Expect is how many servers, including this one, must be present to bootstrap an ensemble. 0 means a quorum.
	Expect int
	Digest uint64 // the digest of this server's tree when the term starts
	// Features holds this server's features and its list of the other servers' features.
	Features messages.MemberFeatures
	// Standalone is nil unless this server's history ends with standalone transactions that no quorum has.
	Standalone *persistence.StandaloneRun
	// RollCall is true if too few admitted directories are left for a quorum, and every voter is present (leader_roll_call.go).
	RollCall bool
}

type (
	// SaveRoster asks the peer to make a roster durable. The peer replies with a *messages.RosterAck.
	SaveRoster struct {
		Generation int
		Update     messages.RosterUpdate
	}

	// leaderRoster maintains the leader's roster, and tracks the progress of storing it.
	leaderRoster struct {
		*LeaderIdentity // nil if this leader maintains no roster
		leader          *Leader
		current         messages.Roster
		presented       [256]*messages.Credentials // by server id: the credentials from each learner's newest link
		proposed        bool                       // the ensemble id was proposed in this term, or is confirmed
		published       messages.RosterUpdate
		saved           uint64 // serial of the last update that is durable on this server
	}

	// learnerRoster is the roster state of one learner.
	learnerRoster struct {
		credentials *messages.Credentials
		isNew       bool // its directory is not admitted, so it does not count toward any quorum
		entered     bool // this leader has added the learner's directory to the roster for admission
		// serial numbers of the last update sent to the learner and of the last update that the learner has stored
		sent, saved uint64
	}
)

// introduce records the credentials of a learner's new link, before its LearnerInfo.
func (r *leaderRoster) introduce(server messages.ServerID, c *messages.Credentials) {
	r.presented[server] = c
}

// identify merges the roster of a learner that has just connected. It reports whether the leader may continue with that learner.
func (r *leaderRoster) identify(s *learnerState) bool {
	l := r.leader
	s.credentials = r.presented[s.id]
	if r.LeaderIdentity == nil {
		return true
	}
	if roster.Conflict(r.current, s.credentials.Roster) {
		l.drop(s, "it belongs to ensemble "+s.credentials.Roster.Ensemble.String()+", not to "+r.current.Ensemble.String())
		return false
	}
	r.current = roster.Merge(r.current, s.credentials.Roster)
	own := roster.StandingOf(&r.Credentials, r.current)
	if own == roster.Replaced || (own == roster.New && !l.inRollCall()) {
		l.end("this server's data directory has not been admitted to ensemble %v", r.current.Ensemble)
		return false
	}
	if r.addedWithoutData() {
		l.end("this server was added to ensemble %v and has none of its data, so a member that has the data must lead", r.current.Ensemble)
		return false
	}
	r.updateStandings()
	return l.learners[s.id] == s
}

// updateStandings applies the roster to the learners. It drops a learner that has lost its vote.
func (r *leaderRoster) updateStandings() {
	l := r.leader
	l.each(func(s *learnerState) {
		standing := roster.StandingOf(s.credentials, r.current)
		s.isNew = standing != roster.Voting
		if standing == roster.Replaced || (s.isNew && s.phase == learnerUp) {
			l.drop(s, "its data directory was replaced")
		}
	})
}

// stored records that an update is durable on a server, which may be this one.
func (r *leaderRoster) stored(server messages.ServerID, m *messages.RosterAck, now int64) {
	l := r.leader
	if server == l.self {
		r.saved = m.Serial
	} else if s := l.learners[server]; s != nil {
		s.saved = m.Serial
	}
	l.progress(now)
}

// maintain takes the next step that the learners' state allows, and publishes the result.
func (r *leaderRoster) maintain() {
	l := r.leader
	if r.LeaderIdentity == nil || l.inDiscovery() || l.ended {
		return
	}
	if !r.proposed && !r.proposeID() {
		return
	}
	if l.inRollCall() && !l.establishing.continueRollCall() {
		return
	}
	if r.saved == r.published.Serial && roster.Equal(r.current, r.published.Roster) {
		r.completeChanges()
	}
	r.enterMembers()
	r.publish()
}

// publish has the current roster stored on this server and on the learners.
func (r *leaderRoster) publish() {
	l := r.leader
	r.updateStandings()
	if !roster.Equal(r.current, r.published.Roster) {
		r.published = messages.RosterUpdate{Serial: r.published.Serial + 1, Roster: r.current}
		l.send(ToPeer, 0, &SaveRoster{Update: r.published})
	}
	update := r.published
	l.each(func(s *learnerState) {
		// A new directory receives the ensemble id only after it has the ensemble's data.
		if hasPromised(s) && (!s.isNew || s.phase >= learnerSynced) && s.sent != update.Serial {
			s.sent = update.Serial
			l.send(ToLearner, s.id, &update)
		}
	})
}

func hasPromised(s *learnerState) bool { return s.phase >= learnerPromised }

// proposeID chooses the ensemble id and reports whether it succeeded. It fails while the learners that have promised are no quorum, or lack
// the data of a first leader.
func (r *leaderRoster) proposeID() bool {
	l := r.leader
	if !r.current.Confirmed {
		if !l.quorum(hasPromised) || r.awaitsCopies() {
			return false
		}
		latest := r.current
		l.each(func(s *learnerState) {
			if hasPromised(s) && s.credentials.Roster.Epoch > latest.Epoch {
				latest = s.credentials.Roster
			}
		})
		if latest.Ensemble == 0 {
			latest = messages.Roster{Ensemble: r.NewID, CreatedMs: r.NowMs}
		}
		r.current, r.current.Epoch = latest, l.epoch
	}
	r.proposed = true
	return true
}

// completeChanges completes the changes that a quorum has stored: the ensemble id, and the admission of new directories.
func (r *leaderRoster) completeChanges() {
	l := r.leader
	stored := func(s *learnerState) bool { return s.saved == r.published.Serial }
	if !r.current.Confirmed {
		r.current.Confirmed = l.quorum(stored)
		return
	}
	if !l.quorum(stored) {
		return
	}
	l.each(func(s *learnerState) {
		if e, _ := roster.Entry(r.current, s.id); s.entered && stored(s) && e.Directory == s.credentials.Directory {
			r.admit(s.id, e.Directory)
		}
	})
}

// enterMembers brings the roster entries up to date with the membership and the learners.
func (r *leaderRoster) enterMembers() {
	l := r.leader
	for _, m := range l.lists.located().Members {
		if len(m.Addresses) == 0 {
			continue
		}
		address := m.Addresses[0].String()
		if e, _ := roster.Entry(r.current, m.ID); e.Address != address {
			e.Address = address
			r.current = roster.Write(r.current, e, l.epoch)
		}
	}
	r.admit(l.self, r.Credentials.Directory)
	// Every server that the bootstrap waited for is admitted, even if it has reconnected since its promise. Otherwise it could be admitted
	// only by a quorum of the other servers, and the ensemble could not start if one of those failed or had a different tree.
	admitAll := r.Expect > 1 && r.bootstraps()
	l.each(func(s *learnerState) {
		switch {
		case s.phase < learnerPromised && !admitAll:
		case roster.StandingOf(s.credentials, r.current) == roster.Voting:
			r.admit(s.id, s.credentials.Directory)
		case s.phase == learnerSynced && l.Active() && !s.entered:
			// The entry is written even if an earlier leader wrote an identical entry, because a quorum must store it after this
			// synchronization.
			s.entered = true
			r.enter(s.id, s.credentials.Directory)
		}
	})
}

// enter starts the admission of a directory. From then on the previous directory counts as replaced.
func (r *leaderRoster) enter(server messages.ServerID, directory messages.DirectoryID) {
	e, _ := roster.Entry(r.current, server)
	e.Directory, e.Admitted = directory, false
	r.current = roster.Write(r.current, e, r.leader.epoch)
}

func (r *leaderRoster) admit(server messages.ServerID, directory messages.DirectoryID) {
	if e, _ := roster.Entry(r.current, server); e.Directory != directory || !e.Admitted {
		e.Directory, e.Admitted = directory, true
		r.current = roster.Write(r.current, e, r.leader.epoch)
	}
}

// settled reports whether the leader may start to serve. The ensemble id must be durable before any write is acknowledged.
func (r *leaderRoster) settled() bool {
	return r.saved == r.published.Serial && (!r.proposed || r.current.Confirmed)
}

// admitted reports whether a synchronized learner may start to serve. It ensures that a follower that serves clients also counts toward
// quorums.
func (r *leaderRoster) admitted(s *learnerState) bool {
	return s.phase >= learnerSynced && !s.isNew && (s.observer || s.saved == r.published.Serial)
}
