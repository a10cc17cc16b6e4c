package election

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

func listOf(ids ...messages.ServerID) string {
	var b strings.Builder
	for _, id := range ids {
		fmt.Fprintf(&b, "server.%d=s%d:1:2\n", id, id)
	}
	return b.String() + "version=0"
}

// A looking server finds a leader whose configuration lists different members. It joins only if both lists describe the same ensemble,
// because otherwise another ensemble's history would replace its data.
func TestLeaderWithOtherMembers(t *testing.T) {
	type ids = []messages.ServerID
	for name, c := range map[string]struct {
		own, theirs ids
		follow      ids // the first one is the leader
		joins       bool
	}{
		"restarted, the ensemble grows":             {ids{1, 2, 3, 4, 5}, ids{1, 2, 3}, ids{3, 2}, true},
		"new, and started too early":                {ids{1, 4, 5, 6, 7}, ids{4, 5, 6}, ids{6, 5}, true},
		"restarted, the leader is to leave":         {ids{1, 2, 3}, ids{1, 2, 3, 4, 5}, ids{5, 4, 3}, true},
		"the leader has no quorum of its own":       {ids{1, 2, 3, 4, 5}, ids{1, 2, 3}, ids{3}, false},
		"a member went its own way":                 {ids{1, 2, 3}, ids{3}, ids{3}, false},
		"another ensemble that lists this server":   {ids{1, 2, 3}, ids{1, 8, 9}, ids{9, 8}, false},
		"another ensemble that lists a known one":   {ids{1, 2, 3}, ids{2, 8, 9}, ids{9, 8, 2}, false},
		"another ensemble that lists all, followed": {ids{1, 2, 3}, ids{1, 2, 3, 7, 8, 9, 10}, ids{10, 9, 8, 7}, false},
	} {
		e := New(DefaultOptions(1))
		e.SetRules([]quorum.Rule{quorum.NewMajority(c.own)}, 0, listOf(c.own...), 0)
		for _, id := range c.follow {
			e.LinkUp(id, 0)
		}
		e.Start(messages.Vote{Epoch: 3, Zxid: messages.MakeZxid(3, 5)}, 0)
		var joined *messages.Elected
		var place *LeaderPlace
		for i, id := range c.follow {
			n := &messages.Notification{
				From: id, State: messages.Following, Round: 9, Members: listOf(c.theirs...), Vote: messages.Vote{Leader: c.follow[0], Epoch: 4},
			}
			if i == 0 {
				n.State = messages.Leading
			}
			if out := e.Notified(n, 1); out.Elected != nil {
				joined, place = out.Elected, out.Place
			}
		}
		if (joined != nil) != c.joins || joined != nil && joined.Leader != c.follow[0] {
			t.Errorf("%s: joined %+v, want %v", name, joined, c.joins)
		}
		if known := quorum.NewMajority(c.own).Votes(c.follow[0]); joined != nil && known != (place == nil) {
			t.Errorf("%s: it is told of the leader's place: %v", name, place)
		}
	}
}
