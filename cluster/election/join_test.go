package election

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

type notifications = []*messages.Notification

// joinCase is an ensemble as server 1 sees it. That server abstains in round 1, so it can only join a leader that others have elected.
// Unless the case changes them, the notifications are from round 7 and epoch 4, and carry the same membership version as server 1.
type joinCase struct {
	own, theirs string
	servers     []messages.ServerID   // the leader, then its followers
	change      func(n notifications) // modifies the notifications of servers
	disputed    messages.ServerID
	joins       bool
}

func (c joinCase) run(t *testing.T) {
	members, err := messages.ParseMembership(c.own)
	if err != nil {
		t.Fatal(err)
	}
	rule, err := quorum.RuleOf(members)
	if err != nil {
		t.Fatal(err)
	}
	e := New(DefaultOptions(1))
	e.SetRules([]quorum.Rule{rule}, 10, c.own, 0)
	e.Dispute(c.disputed, c.disputed != 0, 0)
	e.Abstain(true)
	e.Start(ownHistory, 0)
	var list notifications
	for _, id := range c.servers {
		list = append(list, withMembers(notification(id, messages.Following, 7, c.servers[0], 4, 0), 10, c.theirs))
	}
	list[0].State = messages.Leading
	if c.change != nil {
		c.change(list)
	}
	for _, n := range list[1:] {
		wantNobody(t, e.Notified(n, 1))
	}
	if out := e.Notified(list[0], 2); c.joins {
		wantElected(t, out, messages.Elected{State: messages.Following, Leader: c.servers[0], Round: list[0].Round})
	} else {
		wantNobody(t, out)
	}
}

// withoutWeight returns the servers 1 to 5, of which server 5 may not lead.
func withoutWeight() string {
	return strings.Replace(listOf(1, 2, 3, 4, 5), "version", "group.1=1:2:3:4:5\nweight.5=0\nversion", 1)
}

func TestLeaderIsJoinedOnlyWithAQuorumOfFollowers(t *testing.T) {
	type ids = []messages.ServerID
	five := listOf(1, 2, 3, 4, 5)
	bare, ample := ids{5, 4, 3}, ids{5, 4, 3, 2} // a quorum with the leader, and a quorum even without it
	for name, c := range map[string]joinCase{
		"a quorum":                     {servers: bare, joins: true},
		"an unrelated dispute":         {servers: bare, disputed: 9, joins: true},
		"a follower is looking":        {servers: bare, change: func(n notifications) { n[1].State = messages.Looking }},
		"a follower of another server": {servers: bare, change: func(n notifications) { n[1].Vote.Leader = 2 }},
		"a follower in another epoch":  {servers: bare, change: func(n notifications) { n[1].Vote.Epoch = 3 }},
		"the leader does not lead":     {servers: ample, change: func(n notifications) { n[0].State = messages.Following }},
		"the leader names another":     {servers: ample, change: func(n notifications) { n[0].Vote.Leader = 2 }},
		"the leader's version differs": {servers: ample, change: func(n notifications) { n[0].Config, n[0].Members = 20, "" }},
	} {
		c.own = five
		c.theirs = five
		t.Run(name, c.run)
	}
}

func TestLeaderWithTheSameMembers(t *testing.T) {
	// voting puts the leader in a round, and makes its followers servers that still vote for it.
	voting := func(leaderRound, voteRound uint64, version messages.Zxid) func(notifications) {
		return func(list notifications) {
			list[0].Round = leaderRound
			for _, n := range list[1:] {
				n.State, n.Round, n.Config = messages.Looking, voteRound, version
			}
		}
	}
	newer := func(n notifications) { n[1].Config, n[1].Members, n[2].Config, n[2].Members = 20, "", 20, "" }
	for name, c := range map[string]joinCase{
		"votes in this round":            {change: voting(1, 1, 10), joins: true},
		"votes in another round":         {change: voting(1, 2, 10)},
		"votes with an older membership": {change: voting(1, 1, 9)},
		"a leader of another round":      {change: voting(2, 1, 10)},
		"followers with a newer version": {change: newer},
		"a leader without weight":        {own: withoutWeight()},
	} {
		if c.own == "" {
			c.own = listOf(1, 2, 3, 4, 5)
		}
		c.theirs, c.servers = c.own, []messages.ServerID{5, 4, 3, 2}
		t.Run(name, c.run)
	}
}

// A server that wrongly reports itself as the leader must not hide a real leader with a higher id.
func TestUnusableLeaderIsSkipped(t *testing.T) {
	five := listOf(1, 2, 3, 4, 5)
	joinCase{
		own: five, theirs: five, servers: []messages.ServerID{5, 2, 4, 3}, joins: true,
		change: func(n notifications) {
			n[1].State = messages.Leading
			n[1].Vote.Leader = 2
		},
	}.run(t)
}

// Only this server's own membership decides whether a leader has a quorum.
func TestLeaderOfOtherMembersIsNotJoined(t *testing.T) {
	joinCase{own: listOf(1, 2, 3, 4, 5, 6, 7), theirs: listOf(1, 4, 5), servers: []messages.ServerID{5, 4}}.run(t)
}

func listOf(ids ...messages.ServerID) string {
	var b strings.Builder
	for _, id := range ids {
		fmt.Fprintf(&b, "server.%d=s%d:1:2\n", id, id)
	}
	return b.String() + "version=0"
}
