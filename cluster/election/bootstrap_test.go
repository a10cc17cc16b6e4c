package election

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// bootstrapping returns the election of server 3 of 3, which has never been a member and whose history ends at last.
func bootstrapping(last messages.Zxid) *Election {
	e := New(DefaultOptions(3))
	e.SetRules([]quorum.Rule{quorum.NewMajority([]messages.ServerID{1, 2, 3})}, 0, "", 0)
	e.settings.bootstrap = true
	e.Start(messages.Vote{Zxid: last}, 0)
	return e
}

func TestEmptyFirstLeaderWaitsForVoters(t *testing.T) {
	for name, c := range map[string]struct {
		last             messages.Zxid
		linked, abstains bool // the state of server 1
		waitMs           int64
	}{
		"a voter that has not connected": {waitMs: firstContactMs},
		"a connected voter is silent":    {linked: true, waitMs: dataWaitMs},
		"a connected voter abstains":     {linked: true, abstains: true, waitMs: 50},
		"the candidate has data":         {last: 7, linked: true, waitMs: 50},
	} {
		t.Run(name, func(t *testing.T) {
			e := bootstrapping(c.last)
			if c.linked {
				e.LinkUp(1, 0)
			}
			if c.abstains {
				e.Notified(&messages.Notification{From: 1, State: messages.Looking, Members: "known"}, 0)
			}
			vote := messages.Vote{Leader: 3, Zxid: c.last}
			out := e.Notified(&messages.Notification{From: 2, State: messages.Looking, Round: e.Round(), Vote: vote}, 0)
			if now := decidesAt(e, out); now != c.waitMs {
				t.Errorf("elected after %d ms of simulated time, want %d", now, c.waitMs)
			}
		})
	}
}

func TestServerWithDataJoinsOnlyAnEstablishedFirstLeader(t *testing.T) {
	for name, c := range map[string]struct {
		last  messages.Zxid
		epoch uint32
		joins bool
	}{
		"data, and the leader is waiting":     {last: 7},
		"data, and the leader is established": {last: 7, epoch: 1, joins: true},
		"no data":                             {joins: true},
	} {
		t.Run(name, func(t *testing.T) {
			e, vote := bootstrapping(c.last), messages.Vote{Leader: 2, Epoch: c.epoch}
			e.Notified(&messages.Notification{From: 1, State: messages.Following, Round: 9, Vote: vote}, 0)
			out := e.Notified(&messages.Notification{From: 2, State: messages.Leading, Round: 9, Vote: vote}, 0)
			if joins := out.Elected != nil; joins != c.joins {
				t.Errorf("joins: %v, want %v", joins, c.joins)
			}
		})
	}
}

// Servers 1 and 3 vote for server 3. They wait for server 2 only while it may still cast a vote with data.
func TestEmptyFirstLeaderWaitsOnlyForAPossibleVote(t *testing.T) {
	for name, c := range map[string]struct {
		epoch           uint32
		second          *messages.Notification
		disputed, leads bool
		waits           bool
	}{
		"it is loading its data":       {second: withMembers(abstention(2), 10, ""), waits: true},
		"it has not seen this round":   {second: notification(2, messages.Looking, 0, 2, 0, 0), waits: true},
		"it votes for an empty server": {second: notification(2, messages.Looking, 1, 2, 0, 0)},
		"it is disputed":               {disputed: true},
		"the candidate has an epoch":   {epoch: 1},
		"the candidate leads already":  {leads: true},
	} {
		e := linked(majorityOf(1, 2, 3))
		e.settings.bootstrap = true
		e.Start(messages.Vote{}, 0)
		e.Dispute(2, c.disputed, 0)
		if c.second != nil {
			e.Notified(c.second, 0)
		}
		out := e.Notified(notification(3, messages.Looking, 1, 3, c.epoch, 0), 0)
		if c.leads {
			out = e.Notified(notification(3, messages.Leading, 1, 3, 0, 0), 0)
		}
		if got := decidesAt(e, out); (got == dataWaitMs) != c.waits {
			t.Errorf("%s: elected after %d ms of simulated time", name, got)
		}
	}
}

// A server with data stays away from a first leader only if it could outvote that leader.
func TestServerThatCannotOutvoteAFirstLeaderJoinsIt(t *testing.T) {
	for name, prepare := range map[string]func(e *Election){
		"it has been a member": func(e *Election) { e.settings.bootstrap = false },
		"it abstains":          func(e *Election) { e.Abstain(true) },
		"it has voted for it":  func(e *Election) { e.Notified(notification(3, messages.Looking, 1, 3, 0, 8), 0) },
	} {
		e := linked(majorityOf(1, 2, 3))
		e.settings.bootstrap = true
		e.Start(messages.Vote{Zxid: 7}, 0)
		prepare(e)
		e.Notified(notification(2, messages.Following, 9, 3, 0, 8), 0)
		if out := e.Notified(notification(3, messages.Leading, 9, 3, 0, 8), 0); out.Elected == nil {
			t.Errorf("%s, but does not join", name)
		}
	}
}
