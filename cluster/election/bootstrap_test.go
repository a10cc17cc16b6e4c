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
	e.bootstrap = true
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
			var now int64
			for out.Elected == nil && now <= dataWaitMs {
				now = out.WakeAt
				out = e.Tick(now)
			}
			if now != c.waitMs {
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
