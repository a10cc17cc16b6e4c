package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// announced returns the candidate or leader that the other servers hear from this one.
func announced(e *Election) messages.ServerID { return e.outbox.notification.Vote.Leader }

// newerVote returns a server's vote for itself, with a longer history than ownHistory.
func newerVote(id messages.ServerID, round uint64) *messages.Notification {
	return notification(id, messages.Looking, round, id, 3, ownZxid+1)
}

func abstention(id messages.ServerID) *messages.Notification {
	return notification(id, messages.Looking, 1, 0, 0, 0)
}

// electedAmongThree returns the election of server 1 after all three voters have chosen a leader in round 1.
func electedAmongThree(t *testing.T, leader messages.ServerID) *Election {
	t.Helper()
	e := linked(majorityOf(1, 2, 3))
	e.Start(ownHistory, 0)
	e.Notified(voteFor(2, leader), 0)
	if out := e.Notified(voteFor(3, leader), 0); out.Elected == nil || out.Elected.Leader != leader {
		t.Fatalf("elected %+v", out.Elected)
	}
	return e
}

// timeOut ends an established role after its commits have stalled.
func timeOut(e *Election, now int64) {
	e.established()
	e.term.stalled = true
	e.Start(ownHistory, now)
}

// Server 1 votes for server 5, which has the best history, but server 2 does not. Server 1 gives up its candidate only if server 3 would
// complete a quorum for another one.
func TestVoteThatStaysSplit(t *testing.T) {
	follows := func(round uint64, leader messages.ServerID) *messages.Notification {
		return notification(3, messages.Following, round, leader, 3, ownZxid)
	}
	for name, c := range map[string]struct {
		third, atTheEnd *messages.Notification
		disputed, split bool
	}{
		"it votes for itself":             {third: voteFor(3, 3), split: true},
		"it has elected this server":      {third: follows(1, 1), split: true},
		"it is silent":                    {},
		"it abstains":                     {third: abstention(3)},
		"it abstains at the last moment":  {third: voteFor(3, 3), atTheEnd: abstention(3)},
		"it is disputed":                  {third: voteFor(3, 3), disputed: true},
		"it knows a better candidate":     {third: notification(3, messages.Looking, 1, 6, 3, ownZxid+2)},
		"it has elected another server":   {third: follows(1, 4)},
		"it followed this server earlier": {third: follows(0, 1)},
	} {
		e := linked(majorityOf(1, 2, 3, 4, 5))
		e.Start(ownHistory, 0)
		e.Dispute(3, c.disputed, 0)
		e.Notified(newerVote(5, 1), 0)
		e.Notified(voteFor(2, 2), 0)
		if c.third != nil {
			e.Notified(c.third, 0)
		}
		if c.atTheEnd != nil {
			e.Notified(c.atTheEnd, splitVoteMs)
		}
		e.Tick(splitVoteMs)
		if got := announced(e); (got != 5) != c.split {
			t.Errorf("%s: this server votes for %d", name, got)
		}
	}
}

// Server 3 has led, and still has the best history. It is passed over only if it has wasted its term and the others can do without it.
func TestFormerLeaderIsPassedOver(t *testing.T) {
	for name, c := range map[string]struct {
		endTerm func(e *Election)
		passed  bool
	}{
		"its term was good":             {func(e *Election) { e.established(); e.Start(ownHistory, 1000) }, false},
		"its commits have stalled":      {func(e *Election) { timeOut(e, 1000) }, true},
		"it has failed quickly":         {func(e *Election) { e.Start(ownHistory, slowFailureMs-1) }, false},
		"it has failed slowly":          {func(e *Election) { e.Start(ownHistory, slowFailureMs) }, true},
		"it was unreachable":            {func(e *Election) { e.LinkDown(3, 0); timeOut(e, 1000) }, false},
		"the other voter abstains":      {func(e *Election) { timeOut(e, 1000); e.Notified(abstention(2), 1000) }, false},
		"the other voter is disputed":   {func(e *Election) { timeOut(e, 1000); e.Dispute(2, true, 1000) }, false},
		"a roll call needs its history": {func(e *Election) { e.settings.rollCall = true; timeOut(e, 1000) }, false},
	} {
		e := electedAmongThree(t, 3)
		c.endTerm(e)
		e.Notified(newerVote(3, 2), 1000)
		if got := announced(e); (got != 3) != c.passed {
			t.Errorf("%s: this server votes for %d", name, got)
		}
	}
}

// A leader that could not commit abstains, but only while the others may succeed without it.
func TestLeaderThatHasResignedVotesAgain(t *testing.T) {
	for name, event := range map[string]func(e *Election){
		"no other leader is found": func(e *Election) { e.Tick(pardonMs) },
		"another voter has failed": func(e *Election) { e.LinkDown(2, 1) },
	} {
		e := electedAmongThree(t, 1)
		timeOut(e, 0)
		before := announced(e)
		event(e)
		if after := announced(e); before != 0 || after != 1 {
			t.Errorf("%s: this server has voted for %d, and then for %d", name, before, after)
		}
	}
}

// After two timeouts, a server avoids the term in which they have happened, unless the others cannot elect another leader.
func TestOnlyTheFailingTermIsAvoided(t *testing.T) {
	for name, c := range map[string]struct {
		round           uint64
		disputed, joins bool
	}{
		"the same term":               {round: 1},
		"a later term":                {round: 9, joins: true},
		"the other voter is disputed": {round: 1, disputed: true, joins: true},
	} {
		e := electedAmongThree(t, 3)
		announce := func(round uint64) {
			e.Notified(notification(2, messages.Following, round, 3, 4, ownZxid), 0)
			e.Notified(notification(3, messages.Leading, round, 3, 4, ownZxid), 0)
		}
		timeOut(e, 0)
		announce(1)
		timeOut(e, 0)
		e.Dispute(2, c.disputed, 0)
		announce(c.round)
		if e.Looking() == c.joins {
			t.Errorf("%s: this server joins: %v", name, !e.Looking())
		}
	}
}
