package election

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// The history of the server that looker returns.
var (
	ownZxid    = messages.MakeZxid(3, 5)
	ownHistory = messages.Vote{Epoch: 3, Zxid: ownZxid}
)

func majorityOf(ids ...messages.ServerID) quorum.Rule { return quorum.NewMajority(ids) }

// linked returns the election of server 1 before its first search. Its links to all voters are up.
func linked(rules ...quorum.Rule) *Election {
	e := New(DefaultOptions(1))
	e.SetRules(rules, 10, membershipText(10), 0)
	for _, rule := range rules {
		for _, id := range rule.Voters() {
			e.LinkUp(id, 0)
		}
	}
	return e
}

// voteFor returns a vote in round 1 for a candidate that has ownHistory.
func voteFor(from, candidate messages.ServerID) *messages.Notification {
	return notification(from, messages.Looking, 1, candidate, 3, ownZxid)
}

func withMembers(n *messages.Notification, version messages.Zxid, text string) *messages.Notification {
	n.Config, n.Members = version, text
	return n
}

// wantReport compares an optional field of an Output.
func wantReport[T comparable](t *testing.T, got, want *T) {
	t.Helper()
	if (got == nil) != (want == nil) || got != nil && *got != *want {
		t.Fatalf("reported %+v, want %+v", got, want)
	}
}

func wantRecipients(t *testing.T, out Output, want ...messages.ServerID) {
	t.Helper()
	var got []messages.ServerID
	for _, s := range out.Sends {
		got = append(got, s.To)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("sent to %v, want %v", got, want)
	}
}

func TestOptionLimits(t *testing.T) {
	const hour = 3_600_000
	for _, c := range []struct {
		finalize, minInterval, maxInterval int64
		valid                              bool
	}{
		{0, 1, 1, true},
		{hour, hour, hour, true},
		{hour + 1, 1, 1, false},
		{0, 1, hour + 1, false},
		{0, hour + 1, hour + 1, false},
	} {
		o := Options{Self: 1, FinalizeWaitMs: c.finalize, MinNotificationMs: c.minInterval, MaxNotificationMs: c.maxInterval}
		if err := o.Validate(); (err == nil) != c.valid {
			t.Errorf("%+v: error %v", c, err)
		}
	}
}

func TestInvalidCallsPanic(t *testing.T) {
	for name, call := range map[string]func(){
		"invalid options":    func() { New(Options{}) },
		"settled as looking": func() { looker(t).Settled(messages.Looking, 2, 3, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("no panic")
				}
			}()
			call()
		})
	}
}

func TestInputsFromInvalidIDsAreIgnored(t *testing.T) {
	for _, id := range []messages.ServerID{0, 1} {
		e := looker(t)
		wantRecipients(t, e.LinkUp(id, 1))
		wantRecipients(t, e.Notified(notification(id, messages.Looking, 9, 2, 3, ownZxid), 1))
		wantRecipients(t, e.Tick(200), 2, 3)
	}
}

func TestServerIsSilentUntilItHasAState(t *testing.T) {
	o := DefaultOptions(1)
	o.FirstRound = 100
	e := New(o)
	e.SetRules([]quorum.Rule{majorityOf(1, 2, 3)}, 10, membershipText(10), 0)
	wantRecipients(t, e.Notified(withMembers(voteFor(2, 2), 20, membershipText(20)), 1))
	wantRecipients(t, e.Settled(messages.Following, 3, 4, 0), 2)
}

func TestSettledServerSetsNoTimerAndRepeatsNothing(t *testing.T) {
	e := looker(t)
	e.Settled(messages.Following, 3, 4, 0)
	if out := e.LinkUp(2, 1); out.WakeAt != 0 {
		t.Errorf("wakes at %d", out.WakeAt)
	}
	wantRecipients(t, e.Tick(1000))
}

func TestSettledServerAnnouncesItsCurrentMembership(t *testing.T) {
	e := looker(t)
	e.Settled(messages.Following, 3, 4, 0)
	e.SetRules([]quorum.Rule{majorityOf(1, 2, 3, 4)}, 20, membershipText(20), 1)
	out := e.LinkUp(4, 2)
	wantRecipients(t, out, 4)
	wantReport(t, out.Sends[0].Notification, withMembers(notification(1, messages.Following, 1, 3, 4, 0), 20, membershipText(20)))
}

// Server 1 is in round 2 when it joins leader 3, which was elected in round 1 and has established epoch 4.
func TestSettledKeepsTheRoundAndEpochOfTheJoinedLeader(t *testing.T) {
	for name, c := range map[string]struct {
		leader messages.ServerID
		epoch  uint32
		want   *messages.Notification
	}{
		"an earlier epoch": {3, 3, notification(1, messages.Following, 1, 3, 4, ownZxid)},
		"a later epoch":    {3, 5, notification(1, messages.Following, 1, 3, 5, ownZxid)},
		"another leader":   {2, 3, notification(1, messages.Following, 2, 2, 3, ownZxid)},
	} {
		t.Run(name, func(t *testing.T) {
			e := looker(t)
			e.Start(ownHistory, 1)
			e.Notified(notification(3, messages.Leading, 1, 3, 4, 0), 2)
			e.Notified(notification(2, messages.Following, 1, 3, 4, 0), 2)
			out := e.Settled(messages.Following, c.leader, c.epoch, ownZxid)
			wantRecipients(t, out, 2, 3)
			wantReport(t, out.Sends[0].Notification, c.want)
		})
	}
}

func TestBroadcastReplacesTheDirectReply(t *testing.T) {
	// The vote for server 3 becomes credible when the link to that server comes up.
	e := looker(t)
	e.LinkDown(3, 1)
	wantRecipients(t, e.Notified(voteFor(2, 3), 2))
	wantRecipients(t, e.LinkUp(3, 3), 2, 3)

	// A vote from an earlier round arrives when the finalize wait has expired.
	e = looker(t)
	e.Notified(voteFor(2, 1), 1)
	wantRecipients(t, e.Notified(notification(3, messages.Looking, 0, 3, 0, 0), 51), 2, 3)
}

func TestNewLinkDiscardsThePreviousNotification(t *testing.T) {
	e := looker(t)
	e.Notified(notification(2, messages.Leading, 7, 2, 4, 0), 1)
	e.LinkUp(2, 2)
	wantNobody(t, e.Notified(notification(3, messages.Following, 7, 2, 4, 0), 3))
}

func TestDisputeEndsWithTheLink(t *testing.T) {
	e := looker(t)
	e.Dispute(2, true, 1)
	e.LinkDown(2, 2)
	e.Notified(voteFor(2, 1), 3)
	wantElected(t, e.Tick(53), messages.Elected{State: messages.Leading, Leader: 1, Round: 1})
}

func TestEndedLeadersAreNotJoined(t *testing.T) {
	for name, c := range map[string]struct {
		round uint64
		epoch uint32
		joins bool
	}{
		"the ended leader":  {5, 3, false},
		"an earlier leader": {4, 2, false},
		"a later round":     {6, 3, true},
		"a later epoch":     {5, 4, true},
	} {
		e := looker(t)
		e.Over(5, 3)
		e.Over(5, 9) // neither the same round nor a search without a transfer changes the limit
		e.Over(0, 9)
		e.Notified(notification(2, messages.Leading, c.round, 2, c.epoch, 0), 1)
		if out := e.Notified(notification(3, messages.Following, c.round, 2, c.epoch, 0), 2); (out.Elected != nil) != c.joins {
			t.Errorf("%s: elected %+v", name, out.Elected)
		}
	}
}

func TestTransferDiscardsNeitherVotesNorFollowersOfTheSuccessor(t *testing.T) {
	e := looker(t)
	e.Over(1, 3)
	e.Notified(voteFor(2, 1), 1)
	wantElected(t, e.Tick(51), messages.Elected{State: messages.Leading, Leader: 1, Round: 1})

	// The successor announces the old epoch until it is established. Server 1 has received its vote, but not that of its follower.
	e = looker(t)
	e.Over(1, 3)
	e.Notified(voteFor(2, 1), 1)
	e.Notified(notification(2, messages.Leading, 7, 2, 3, 0), 2)
	wantElected(t, e.Notified(notification(3, messages.Following, 7, 2, 3, 0), 3),
		messages.Elected{State: messages.Following, Leader: 2, Round: 7})
}
