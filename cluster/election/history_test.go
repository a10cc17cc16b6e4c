package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestCompareHistories(t *testing.T) {
	z := messages.MakeZxid
	for _, c := range []struct {
		a, b History
		want int
	}{
		{History{5, z(5, 2), false}, History{5, z(5, 1), false}, 1},
		{History{5, z(3, 1), false}, History{3, z(3, 9), false}, 1},
		{History{5, z(3, 1), false}, History{3, z(3, 9), true}, 1},
		{History{5, z(3, 9), true}, History{4, z(3, 1), false}, 1},
		{History{5, z(3, 9), true}, History{4, z(4, 1), false}, -1},
		{History{5, z(3, 9), true}, History{4, z(3, 9), false}, 0},
	} {
		if got, reverse := c.a.Compare(c.b), c.b.Compare(c.a); got != c.want || reverse != -c.want {
			t.Errorf("%+v compared with %+v is %d, and the reverse is %d; want %d", c.a, c.b, got, reverse, c.want)
		}
	}
}

func TestRollCallKeepsANewerPartialHistory(t *testing.T) {
	winner := messages.Vote{Leader: 2, Epoch: 1, Zxid: messages.MakeZxid(1, 5)}
	for last, wantJoin := range map[messages.Zxid]bool{winner.Zxid: true, winner.Zxid + 1: false} {
		e := bootstrapping(0)
		e.servers.text = "members"
		e.start(Start{RollCall: true, Readable: History{Epoch: 1, Last: last, Partial: true}}, 0)
		round := e.Round()
		for _, n := range []messages.Notification{
			{From: 1, State: messages.Looking}, {From: 2, State: messages.Looking},
			{From: 1, State: messages.Following}, {From: 2, State: messages.Leading},
		} {
			n.Round, n.Vote, n.Members = round, winner, "members"
			e.Notified(&n, 1)
		}
		own := e.outbox.notification
		if e.Looking() == wantJoin || (own.Members != "") != wantJoin || (own.Vote.Leader == 2) != wantJoin {
			t.Errorf("with a history up to %v, the server announces %+v", last, own)
		}
	}
}

func TestAbsentServerAnnouncesNoMembers(t *testing.T) {
	e := bootstrapping(0)
	e.servers.text = "members"
	for _, absent := range []bool{true, false} {
		e.start(Start{Abstain: true, Absent: absent}, 0)
		if members := e.outbox.notification.Members; (members == "") != absent {
			t.Errorf("absent is %v, and the server announces the members %q", absent, members)
		}
	}
}
