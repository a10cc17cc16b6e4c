package election

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// settings are the peer actor's instructions for the current or the next search.
type settings struct {
	own               messages.Vote     // the vote for this server, with the history that it has on disk
	designated        messages.ServerID // see Election.Designate; 0 if there is none, or after the vote for it was abandoned
	awaited           messages.ServerID // see Start.AwaitFollower; the search updates it when that member stops following
	absentVoterWaitMs int64             // see Start.PatienceMs
	abstains          bool              // see Start.Abstain
	bootstrap         bool              // see Start.Bootstrap
	rollCall          bool              // see Start.RollCall
	readable          History           // see Start.Readable
}

// search is one attempt to find a leader. It exists from a Start until the decision, and may take several rounds. Its conclusions depend on
// the newest notifications of the other servers, and on a proposal of its own that only improves within a round.
//
// The function update lists the rules in their order of precedence. The rules for voting are in votes.go.
type search struct {
	// These belong to the Election and outlive the search.
	o         *Options
	servers   *electorate
	outbox    *outbox
	settings  *settings
	suspicion *suspicion

	proposal     messages.Vote     // the best vote of this round; Leader is 0 if there is none
	formerLeader messages.ServerID // the leader of the last role, if that role served and did not time out; otherwise 0

	// Each of these is the time at which a condition that has held since the previous input takes effect, or 0 if it does not hold.
	finalizeAt int64 // a quorum's choice becomes final
	neededAt   int64 // this server joins a leader that needs it
	splitAt    int64 // this server suspects its candidate, which the other voters do not accept
	pardonAt   int64 // this server votes for a suspect again
	avoidAt    int64 // this server stops avoiding a leader

	lateVoteUntil int64 // see awaitsBetterVote; 0 if this search has not waited

	// These keep the search from repeating its reports.
	reportedProposals []string      // the texts of proposed memberships
	reportedConfig    messages.Zxid // the version of the last newer membership
	reportedConfigAt  int64
	reportedMixed     bool // a voter follows ZooKeeper
}

// outcome is the result of a search.
type outcome struct {
	vote  messages.Vote
	round uint64 // the round that has elected the leader, which may be earlier than this server's
}

func (e *Election) newSearch(formerLeader messages.ServerID) *search {
	return &search{
		o: &e.o, servers: &e.servers, outbox: &e.outbox, settings: &e.settings, suspicion: &e.suspicion, formerLeader: formerLeader,
	}
}

// nextRound enters a new round and continues like update.
func (s *search) nextRound(now int64) *outcome {
	s.enter(s.outbox.round + 1)
	return s.update(now, true)
}

// update draws the conclusions from the notifications and the time. It returns nil while the search continues. changed specifies that this
// server's vote has changed since it was last announced.
func (s *search) update(now int64, changed bool) *outcome {
	candidate := s.proposal.Leader
	neededAt := s.neededAt
	s.neededAt = 0
	splitAt, pardonAt := s.expireSuspicion(now)

	revised := s.reviseVote()
	if changed || revised {
		s.finalizeAt = 0
		s.outbox.announceVote(s.proposal, now)
	}

	s.reportProposedMembers()
	if s.awaitsFollower() || s.awaitsMembers(now) {
		s.finalizeAt = 0
		return nil
	}
	if d := s.joinEstablished(now); d != nil {
		return d
	}
	if s.awaitsZooKeeper() {
		s.finalizeAt = 0
		return nil
	}
	if d := s.joinIfNeeded(neededAt, now); d != nil {
		return d
	}
	if d := s.conclude(now); d != nil {
		return d
	}

	if candidate != s.proposal.Leader {
		splitAt = 0
	}
	s.watchSuspicion(splitAt, pardonAt, now)
	return nil
}

// wakeAt returns the time of the earliest timer.
func (s *search) wakeAt() int64 {
	earliest := s.outbox.resendAt
	for _, at := range []int64{s.finalizeAt, s.neededAt, s.splitAt, s.pardonAt, s.avoidAt} {
		if at != 0 {
			earliest = min(earliest, at)
		}
	}
	return earliest
}

// joinEstablished decides for a leader that already has a quorum. It returns nil if there is none, or if this server does not join it yet.
func (s *search) joinEstablished(now int64) *outcome {
	l := s.servers.leaderToJoin(stance{round: s.outbox.round, candidate: s.proposal.Leader, hasFirstData: s.hasFirstData()})
	if l == nil || s.avoids(l, now) {
		return nil
	}
	if l.From == s.proposal.Leader && s.awaitsBetterVote(now) {
		return nil
	}
	return &outcome{vote: l.Vote, round: l.Round}
}

// reportProposedMembers reports a membership that another server has acknowledged and that this server does not know. If there are several,
// each input reports one.
func (s *search) reportProposedMembers() {
	known := []string{"", s.servers.text, s.servers.proposed.Acknowledged, s.servers.proposed.Heard}
	for _, n := range s.servers.notifications() {
		if slices.Contains(known, n.Proposed) || slices.Contains(s.reportedProposals, n.Proposed) {
			continue
		}
		s.reportedProposals = append(s.reportedProposals, n.Proposed)
		s.outbox.pending.Proposed = &ProposedElsewhere{From: n.From, Members: n.Proposed}
		return
	}
}

// awaitsMembers reports whether another server has a newer membership, and emits NewerMembers if so. A membership that is known to be
// outdated decides nothing.
func (s *search) awaitsMembers(now int64) bool {
	var newest *messages.Notification
	for _, n := range s.servers.notifications() {
		if n.Config > s.servers.version && n.Members != "" && (newest == nil || n.Config > newest.Config) {
			newest = n
		}
	}
	if newest == nil {
		return false
	}
	if newest.Config > s.reportedConfig || now-s.reportedConfigAt >= s.o.MinNotificationMs {
		s.reportedConfig, s.reportedConfigAt = newest.Config, now
		s.outbox.pending.Newer = &NewerMembers{From: newest.From, Version: newest.Config, Members: newest.Members}
	}
	return true
}
