package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// decidesAt returns the time of the decision if no further notification arrives after the one that has returned out at the time 0.
func decidesAt(e *Election, out Output) (now int64) {
	for out.Elected == nil && now <= dataWaitMs {
		now = out.WakeAt
		out = e.Tick(now)
	}
	return now
}

func TestFollowerGivesUpItsElectedLeader(t *testing.T) {
	leads := notification(3, messages.Leading, 2, 3, 3, ownZxid)
	for name, c := range map[string]struct {
		event func(e *Election, now int64)
		now   int64
		gone  bool
	}{
		"it is looking again":         {func(e *Election, now int64) { e.Notified(newerVote(3, 2), now) }, 1, true},
		"it leads in a later round":   {func(e *Election, now int64) { e.Notified(leads, now) }, 1, false},
		"it is unreachable":           {func(e *Election, now int64) { e.LinkDown(3, now) }, 1, true},
		"the role is established":     {func(e *Election, now int64) { e.established(); e.LinkDown(3, now) }, 1, false},
		"the synchronization is long": {func(e *Election, now int64) { e.LinkDown(3, now) }, youngTermMs + 1, false},
	} {
		e, reports := electedAmongThree(t, 3), 0
		c.event(e, c.now)
		for i := range int64(4) {
			if e.Tick(c.now+(i+1)*goneGraceMs).gone != nil {
				reports++
			}
		}
		if reports > 1 || (reports == 1) != c.gone {
			t.Errorf("%s: the leader is reported as gone %d times", name, reports)
		}
	}
}

// A quorum votes for server 3 in round 2. It waits for server 4 only if that server's last notification shows a better history of its own.
func TestQuorumWaitsForALateVote(t *testing.T) {
	const noWait = 50 // the finalize wait
	for name, c := range map[string]struct {
		late    *messages.Notification
		elected bool // server 3 has not waited
		want    int64
	}{
		"a longer log":               {late: newerVote(4, 1), want: lateVoteMs},
		"the candidate has decided":  {late: newerVote(4, 1), elected: true, want: lateVoteMs},
		"a later epoch":              {late: notification(4, messages.Looking, 1, 4, 4, ownZxid), want: lateVoteMs},
		"only a higher id":           {late: voteFor(4, 4), want: noWait},
		"another server's history":   {late: notification(4, messages.Looking, 1, 5, 3, ownZxid+1), want: noWait},
		"a leader without followers": {late: notification(4, messages.Leading, 1, 4, 3, ownZxid+1), want: noWait},
		"an older membership":        {late: withMembers(newerVote(4, 1), 9, membershipText(9)), want: noWait},
	} {
		e := linked(majorityOf(1, 2, 3, 4, 5))
		e.Start(ownHistory, 0)
		e.Start(ownHistory, 0)
		e.Notified(c.late, 0)
		e.Notified(notification(2, messages.Looking, 2, 3, 3, ownZxid), 0)
		out := e.Notified(notification(3, messages.Looking, 2, 3, 3, ownZxid), 0)
		if c.elected {
			out = e.Notified(notification(3, messages.Leading, 2, 3, 3, ownZxid), 0)
		}
		if got := decidesAt(e, out); got != c.want {
			t.Errorf("%s: elected after %d ms of simulated time, want %d", name, got, c.want)
		}
	}
}

func TestQuorumWaitsForTheFormerLeader(t *testing.T) {
	for name, c := range map[string]struct {
		event func(e *Election)
		waits bool
	}{
		"it is connected":                   {func(*Election) {}, true},
		"it is disputed":                    {func(e *Election) { e.Dispute(3, true, 0) }, false},
		"it has transferred the leadership": {func(e *Election) { e.Over(1, 3) }, false},
	} {
		e := electedAmongThree(t, 3)
		e.established()
		e.Notified(notification(3, messages.Leading, 1, 3, 3, ownZxid), 0)
		c.event(e)
		e.Start(ownHistory, 0)
		if got := decidesAt(e, e.Notified(notification(2, messages.Looking, 2, 2, 3, ownZxid), 0)); (got == lateVoteMs) != c.waits {
			t.Errorf("%s: elected after %d ms of simulated time", name, got)
		}
	}
}

// Server 1 has adopted a relayed vote for server 3, whose own vote is worse. That disproves the relayed history, unless server 3 only
// prefers a server with the same history that server 1 does not list.
func TestCandidateThatVotesForAnotherServer(t *testing.T) {
	for name, c := range map[string]struct {
		vote  messages.Vote
		stays bool
	}{
		"an unlisted server":      {messages.Vote{Leader: 9, Epoch: 3, Zxid: ownZxid}, true},
		"a listed server":         {messages.Vote{Leader: 2, Epoch: 3, Zxid: ownZxid}, false},
		"one with an older epoch": {messages.Vote{Leader: 9, Epoch: 2, Zxid: ownZxid}, false},
		"one with a shorter log":  {messages.Vote{Leader: 9, Epoch: 3, Zxid: ownZxid - 1}, false},
	} {
		e := linked(majorityOf(1, 2, 3, 4, 5))
		e.Start(ownHistory, 0)
		e.Notified(voteFor(2, 3), 0)
		e.Notified(notification(3, messages.Looking, 1, c.vote.Leader, c.vote.Epoch, c.vote.Zxid), 0)
		if got := announced(e); (got == 3) != c.stays {
			t.Errorf("%s: this server votes for %d", name, got)
		}
	}
}
