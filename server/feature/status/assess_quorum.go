package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/probes"
)

// The two claims of a report need opposite evidence. "Down" requires that no write can commit, so a voter that does not respond to the
// queried server still counts if another member vouches for it (acknowledges). "Ok" requires that a failure would be survived, so a voter
// counts only if it responds itself and has no known problem (reliable).

// responds reports whether a member has responded, even if only to say that it waits to join.
func (a *assessment) responds(id messages.ServerID) bool {
	answer := a.answers[id]
	return answer.Facts != nil || answer.Unjoined
}

// inBroadcast reports whether a member responds and is in the broadcast phase with the current leader.
func (a *assessment) inBroadcast(id messages.ServerID) bool {
	f := a.answers[id].Facts
	if a.Leader == 0 || a.outsider(id) || f == nil {
		return false
	}
	l, known := a.learner(id)
	return f.Leader == a.Leader && f.established() && (!known || l.Connected)
}

// inSync reports whether a member is in the broadcast phase and its request pipeline responds.
func (a *assessment) inSync(id messages.ServerID) bool {
	f := a.answers[id].Facts
	return a.inBroadcast(id) && (f == nil || f.Responsive)
}

// vouched reports whether a member does not respond, but the leader receives its heartbeats.
func (a *assessment) vouched(id messages.ServerID) bool {
	l, _ := a.learner(id)
	return !a.responds(id) && l.Synced && !l.Silent
}

// full reports whether a member's disk is known to be full.
func (a *assessment) full(id messages.ServerID) bool {
	l, _ := a.learner(id)
	f := a.answers[id].Facts
	return l.Connected && l.DiskFull || f != nil && f.LogFull
}

// takesPart reports whether a member takes part in the broadcast and has a disk that responds.
func (a *assessment) takesPart(id messages.ServerID) bool {
	f := a.answers[id].Facts
	return a.vouched(id) || a.inBroadcast(id) && (f == nil || !f.DiskStalled)
}

// acknowledges reports whether a member acknowledges writes.
func (a *assessment) acknowledges(id messages.ServerID) bool { return a.takesPart(id) && !a.full(id) }

// current reports whether a member is in sync and does not lag.
func (a *assessment) current(id messages.ServerID) bool {
	l, _ := a.learner(id)
	f := a.answers[id].Facts
	return a.inSync(id) && (f == nil || f.Serving) && l.LagSeconds < int64(maxLag/time.Second)
}

// voters returns the input for the rules that status shares with /safe-to-stop.
func (a *assessment) voters() probes.Voters {
	v := probes.Voters{
		Rule: a.rule, Leader: a.Leader, InSync: func(id messages.ServerID) bool { return a.current(id) && !a.full(id) },
		Conditions: map[messages.ServerID]feature.Condition{},
	}
	for id, answer := range a.answers {
		if answer.Facts != nil {
			v.Conditions[id] = answer.Facts.Condition
		}
	}
	return v
}

// quorum determines whether clients can write and whether the ensemble can survive another failure.
func (a *assessment) quorum() {
	v := a.voters()
	a.Voters, a.OneMoreLoss = len(a.rule.Voters()), !v.SurvivesAny()
	for i := range a.Members {
		m := &a.Members[i]
		if m.InSync = v.Reliable(m.ID); m.InSync && a.rule.Votes(m.ID) {
			a.VotersInStep++
		}
	}
	met, expected, waits := a.awaitsBootstrap()
	switch {
	case waits:
		a.find(AwaitsBootstrap, Down, 0, "waiting for bootstrap: found %d of %d servers; %s%s", met, expected,
			quorum.FoundingAdvice(a.missingFounders(), a.Voters, expected), aside(a.unresolved()))
	case a.Leader != 0 && !a.responds(a.Leader):
		a.leaderSilent()
	case a.Leader != 0 && a.rule.Quorum(a.takesPart) && !slices.ContainsFunc(a.ids(), a.inSync):
		a.find(NotServing, Down, 0, "no member's request pipeline responds, so writes are unavailable")
	case a.Leader != 0 && a.rule.Quorum(a.takesPart):
		a.Writable = a.rule.Quorum(a.acknowledges) && !a.full(a.Leader)
		a.tolerance(v)
		a.commits()
	default:
		a.waits(v)
	}
}

// leaderSilent assesses an ensemble whose leader does not respond to the queried server, but has learners that do. A learner gives up its
// leader within syncLimit, and a leader steps down within syncLimit after it has lost its quorum.
func (a *assessment) leaderSilent() {
	a.Writable = true
	learners := slices.DeleteFunc(a.ids(), func(id messages.ServerID) bool { return a.answers[id].Facts == nil || !a.inBroadcast(id) })
	if learners = slices.DeleteFunc(learners, func(id messages.ServerID) bool { return id == a.Asked }); len(learners) == 0 {
		a.find(LeaderSilent, Degraded, a.Leader, "server %d still follows the leader, server %d, but gets no status from it (%s): "+
			"the leader may have just failed, or the link between the two is slow", a.Asked, a.Leader, a.answers[a.Leader].Problem)
		return
	}
	a.find(LeaderSilent, Degraded, a.Leader, "server %d cannot reach the leader, server %d (%s), but that leader is still "+
		"followed by %s: check the network between the two, unless the leader has just failed", a.Asked, a.Leader,
		a.answers[a.Leader].Problem, text.Servers(learners))
}

// tolerance adds the findings about the failures that an ensemble with a leader would not survive.
func (a *assessment) tolerance(v probes.Voters) {
	if !a.rule.Quorum(a.acknowledges) && !slices.ContainsFunc(a.Members, func(m Member) bool { return m.Facts != nil && m.Facts.LogFull }) {
		a.find(NoQuorum, Down, 0, "too few voters have free disk space: writes are unavailable until space is freed")
	}
	if pairs := v.Unlinked(v.Reliable); len(pairs) > 0 {
		consequence := ""
		if !v.Survives(a.Leader) && a.spares(v.Reliable) {
			consequence = ", so no new leader could be elected if the leader failed"
		}
		a.find(linkDown, Degraded, 0, "%s%s%s", linksDown(pairs), consequence, aside(a.unresolved()))
	}
	// The finding for a full disk explains its consequences itself.
	v.InSync = a.current
	switch {
	case a.spares(v.Reliable) && !a.rule.Quorum(v.Remaining(a.Leader)):
		a.find(OneMoreLoss, Degraded, 0, "a failure of the leader could stop writes: too few of the other voters have "+
			"usable files and a disk that is fast enough for an election")
	case !a.OneMoreLoss || a.spares(v.Reliable):
	case a.spares(a.rule.Votes):
		a.advise(OneMoreLoss, Degraded, 0, a.inspectMissing(v), "one more failure would stop writes: %d of %d voters are in sync%s",
			a.VotersInStep, a.Voters, aside(cmp.Or(a.keptOut(), a.hindrances(), a.cutOff())))
	case a.Voters == 1:
		a.find(NoSpare, Note, 0, "server %d is the only voter, so its failure would stop writes: use three or five "+
			"voters to survive a failure", a.Leader)
	default:
		a.find(NoSpare, Note, 0, "even with all %d voters up, a single failure would stop writes: use three or five "+
			"voters to survive a failure", a.Voters)
	}
}

// keptOut describes the first voter that a leader fails to synchronize because of its own files, or returns "".
func (a *assessment) keptOut() string {
	for _, id := range a.rule.Voters() {
		if leader := a.keptOutBy(id); leader != 0 {
			return fmt.Sprintf("server %d cannot read its own files to synchronize server %d", leader, id)
		}
	}
	return ""
}

// cutOff describes the first running voter that lags, or lacks a connection to the leader or to the queried server, or returns "".
func (a *assessment) cutOff() string {
	for _, id := range a.rule.Voters() {
		if a.vouched(id) {
			return fmt.Sprintf("server %d follows the leader, but does not respond to server %d", id, a.Asked)
		}
		if f := a.answers[id].Facts; f != nil && f.Lagging {
			return fmt.Sprintf("server %d is more than syncLimit behind the leader", id)
		}
		if f := a.answers[id].Facts; f != nil && !a.inBroadcast(id) && !f.Linked(a.Leader) {
			if own, err := messages.ParseMembership(f.Membership); err == nil && !slices.Contains(own.Voters(), a.Leader) {
				return fmt.Sprintf("the member list of server %d lacks the leader as a voter", id)
			}
			return fmt.Sprintf("server %d cannot reach the leader", id)
		}
	}
	return ""
}

// commits adds a finding if the leader's proposals are not being committed.
func (a *assessment) commits() {
	if a.leader != nil && a.leader.CommitWaitSeconds >= int64(maxLag/time.Second) {
		a.find(commitsStalled, Degraded, 0, "a write has been waiting for %s for a quorum to log it: the followers' disks "+
			"or their links to the leader, server %d, are too slow", spanOfSeconds(a.leader.CommitWaitSeconds), a.Leader)
	}
}

// spares reports whether a set of voters is still a quorum after losing any one of them.
func (a *assessment) spares(has func(messages.ServerID) bool) bool {
	return !slices.ContainsFunc(a.rule.Voters(), func(lost messages.ServerID) bool {
		return !a.rule.Quorum(func(id messages.ServerID) bool { return id != lost && has(id) })
	})
}

// inspectMissing returns the command that shows the first voter that cannot be relied on.
func (a *assessment) inspectMissing(v probes.Voters) string {
	for _, id := range a.rule.Voters() {
		if !a.responds(id) {
			return inspectCommand(id)
		}
	}
	for _, id := range a.rule.Voters() {
		if !v.Reliable(id) {
			return inspectCommand(cmp.Or(a.keptOutBy(id), id))
		}
	}
	return watchCommand
}

func inspectCommand(id messages.ServerID) string { return fmt.Sprintf("troupe status %d", id) }
