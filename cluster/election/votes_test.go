package election

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

func wantCandidate(t *testing.T, e *Election, candidate messages.ServerID, round uint64) {
	t.Helper()
	if n := e.outbox.notification; n.Vote.Leader != candidate || n.Round != round {
		t.Fatalf("votes for %d in round %d, want %d in round %d", n.Vote.Leader, n.Round, candidate, round)
	}
}

// Servers 1 and 2, which have no data, agree on server 2 at 1 ms. The notification arrives at 40 ms, and votes are repeated at 201 ms.
func TestFinalizeWaitIsInterrupted(t *testing.T) {
	for name, c := range map[string]struct {
		n      *messages.Notification
		wakeAt int64
	}{
		"not by a worse vote":           {notification(3, messages.Looking, 1, 1, 0, 0), 51},
		"by a better vote":              {notification(3, messages.Looking, 1, 3, 0, 0), 90},
		"by the loss of the quorum":     {notification(2, messages.Following, 1, 3, 0, 0), 201},
		"by a newer membership":         {withMembers(voteFor(3, 3), 20, membershipText(20)), 201},
		"by a follower of a ZooKeeper":  {followingZooKeeper(3), 201},
		"not by a server without votes": {voteFor(9, 3), 51},
	} {
		e := linked(majorityOf(1, 2, 3))
		e.Start(messages.Vote{}, 0)
		e.Notified(notification(2, messages.Looking, 1, 2, 0, 0), 1)
		if out := e.Notified(c.n, 40); out.WakeAt != c.wakeAt {
			t.Errorf("%s: wakes at %d, want %d", name, out.WakeAt, c.wakeAt)
		}
	}
}

// Servers 1 and 2 agree, and server 3 is unreachable. The membership arrives at 5000 ms.
func TestFinalizeWaitIsSkippedUnlessAVoterMayStillBeConnecting(t *testing.T) {
	for name, c := range map[string]struct {
		met    bool
		now    int64
		elects bool
	}{
		"shortly after the start":  {false, 5000 + firstContactMs - 1, false},
		"later":                    {false, 5000 + firstContactMs, true},
		"the voter has been heard": {true, 5001, true},
	} {
		e := New(DefaultOptions(1))
		e.SetRules([]quorum.Rule{majorityOf(1, 2, 3)}, 10, membershipText(10), 5000)
		e.Start(ownHistory, 5000)
		if c.met {
			e.Notified(notification(3, messages.Looking, 1, 3, 0, 0), 5000)
			e.LinkDown(3, 5000)
		}
		if out := e.Notified(voteFor(2, 1), c.now); (out.Elected != nil) != c.elects {
			t.Errorf("%s: elected %+v", name, out.Elected)
		}
	}
}

func TestVoteForADisputedServerIsNotAdopted(t *testing.T) {
	e := looker(t)
	e.Dispute(2, true, 1)
	e.Notified(voteFor(3, 2), 2)
	wantCandidate(t, e, 1, 1)
}

// A leader's notification does not state its history, so a lower zxid in it does not refute the votes for that leader.
func TestCandidateThatAlreadyLeadsKeepsItsVotes(t *testing.T) {
	e := linked(majorityOf(1, 2, 3, 4, 5))
	e.Start(ownHistory, 0)
	e.Notified(voteFor(3, 3), 1)
	wantNobody(t, e.Notified(notification(3, messages.Leading, 1, 3, 3, 0), 2))
	wantElected(t, e.Tick(52), messages.Elected{State: messages.Following, Leader: 3, Round: 1})
}

func TestDesignationOutlivesAnotherCandidate(t *testing.T) {
	e := linked(majorityOf(1, 2, 3))
	e.Designate(3)
	e.Start(ownHistory, 0)
	e.Notified(notification(2, messages.Looking, 1, 2, 3, ownZxid+1), 1)
	wantCandidate(t, e, 2, 1)
	e.LinkDown(2, 2)
	wantCandidate(t, e, 3, 2)
}

// Server 1 has only heard of a membership that adds server 4. Server 5 is in neither membership.
func TestMembersThatWereOnlyHeardOf(t *testing.T) {
	for name, c := range map[string]struct {
		n    *messages.Notification
		want messages.ServerID
	}{
		"a proposed member with a later epoch":    {notification(4, messages.Looking, 1, 4, 4, ownZxid), 4},
		"a proposed member with the same history": {voteFor(4, 4), 1},
		"a vote from a nonmember":                 {voteFor(5, 2), 1},
		"a vote for a nonmember":                  {notification(2, messages.Looking, 1, 5, 4, ownZxid), 1},
	} {
		t.Run(name, func(t *testing.T) {
			e := linked(majorityOf(1, 2, 3))
			e.SetProposal(KnownProposal{Rule: majorityOf(1, 2, 3, 4), Heard: "1 to 4"})
			e.LinkUp(5, 0)
			e.Start(ownHistory, 0)
			e.Notified(c.n, 1)
			wantCandidate(t, e, c.want, 1)
		})
	}
}

func TestOnlyUnknownProposalsAreReported(t *testing.T) {
	e := looker(t)
	e.SetProposal(KnownProposal{Acknowledged: "acknowledged", Heard: "heard"})
	proposing := func(text string) *messages.Notification {
		n := voteFor(2, 1)
		n.Proposed = text
		return n
	}
	for _, known := range []string{"", "acknowledged", "heard", membershipText(10)} {
		wantReport(t, e.Notified(proposing(known), 1).Proposed, nil)
	}
	want := &ProposedElsewhere{From: 2, Members: "unknown"}
	wantReport(t, e.Notified(proposing("unknown"), 2).Proposed, want)
	wantReport(t, e.Tick(3).Proposed, nil)
	wantReport(t, e.Start(ownHistory, 4).Proposed, want)
}

func TestNewestMembershipIsReportedUntilItIsAdopted(t *testing.T) {
	e := looker(t)
	announce := func(from messages.ServerID, version messages.Zxid) *NewerMembers {
		return e.Notified(withMembers(voteFor(from, from), version, membershipText(version)), 1).Newer
	}
	wantReport(t, announce(2, 20), &NewerMembers{From: 2, Version: 20, Members: membershipText(20)})
	wantReport(t, announce(3, 30), &NewerMembers{From: 3, Version: 30, Members: membershipText(30)})
	newest := &NewerMembers{From: 2, Version: 40, Members: membershipText(40)}
	wantReport(t, announce(2, 40), newest)
	wantReport(t, e.Tick(200).Newer, nil)
	wantReport(t, e.Tick(201).Newer, newest)
	wantReport(t, e.Start(ownHistory, 202).Newer, newest)
	rules := []quorum.Rule{majorityOf(1, 2, 3)}
	wantReport(t, e.SetRules(rules, 30, membershipText(30), 203).Newer, newest)
	wantReport(t, e.SetRules(rules, 40, membershipText(40), 204).Newer, nil)
}

// A newer version without its text cannot be adopted. It does not block the election, and its sender's vote does not count.
func TestNewerMembershipWithoutText(t *testing.T) {
	e := looker(t)
	wantReport(t, e.Notified(withMembers(voteFor(2, 1), 20, ""), 1).Newer, nil)
	wantNobody(t, e.Tick(100))
	e.Notified(voteFor(3, 1), 101)
	wantElected(t, e.Tick(151), messages.Elected{State: messages.Leading, Leader: 1, Round: 1})
}

func TestOtherLeaderIsReportedOncePerRole(t *testing.T) {
	e := looker(t)
	e.Notified(voteFor(3, 3), 1)
	e.Settled(messages.Following, 2, 3, 0)
	// Server 1 voted for server 3 in this round, but that vote no longer counts toward a quorum.
	wantReport(t, e.Notified(notification(3, messages.Leading, 1, 3, 4, 0), 2).Elsewhere, nil)
	wantReport(t, e.Notified(notification(2, messages.Following, 1, 3, 4, 0), 3).Elsewhere, &LeaderElsewhere{Leader: 3})
	wantReport(t, e.Tick(4).Elsewhere, nil)
	e.Settled(messages.Leading, 1, 3, 0)
	wantReport(t, e.Tick(5).Elsewhere, &LeaderElsewhere{Leader: 3})
}

// Server 1 has a leader in epoch 4. The versions of the two memberships decide whether server 2 belongs to a recovered ensemble.
func TestRecoveryIsRecognizedByTheEpochGap(t *testing.T) {
	recovered := messages.MakeZxid(4+messages.RecoveryGap, 1)
	for name, c := range map[string]struct {
		own, theirs messages.Zxid
		want        *LeaderElsewhere
	}{
		"the minimum gap":             {10, recovered, &LeaderElsewhere{Leader: 2}},
		"a smaller gap":               {10, messages.MakeZxid(3+messages.RecoveryGap, 1), nil},
		"both servers were recovered": {recovered, recovered, nil},
	} {
		t.Run(name, func(t *testing.T) {
			e := looker(t)
			e.SetRules([]quorum.Rule{majorityOf(1, 2, 3)}, c.own, membershipText(c.own), 0)
			e.Settled(messages.Leading, 1, 4, 0)
			wantReport(t, e.Notified(withMembers(voteFor(2, 2), c.theirs, membershipText(c.theirs)), 1).Elsewhere, c.want)
		})
	}
}

func TestNothingIsDecidedWithoutAMembership(t *testing.T) {
	e := linked()
	e.SetProposal(KnownProposal{Rule: majorityOf(1, 2, 3), Heard: "1 to 3"})
	e.Start(ownHistory, 0)
	e.Notified(voteFor(2, 2), 1)
	e.Notified(voteFor(3, 2), 1)
	wantNobody(t, e.Tick(1000))
	wantNobody(t, e.Notified(withMembers(notification(2, messages.Leading, 7, 2, 4, 0), 10, listOf(1, 2, 3)), 1001))
	wantNobody(t, e.Notified(withMembers(notification(3, messages.Following, 7, 2, 4, 0), 10, listOf(1, 2, 3)), 1002))
}

// While the server.N lines are being edited, server 3 may vote for a server that server 1 does not list.
func TestVoteForAnUnlistedServerStartsNoNewRound(t *testing.T) {
	e := linked(majorityOf(1, 2, 3))
	e.Start(messages.Vote{}, 0)
	e.Notified(notification(3, messages.Looking, 1, 3, 0, 0), 1)
	e.Notified(notification(3, messages.Looking, 1, 4, 0, 0), 2)
	wantCandidate(t, e, 3, 1)
}
