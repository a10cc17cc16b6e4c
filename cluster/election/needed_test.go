package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// Server 5 leads but is not established. Server 1 joins it only if that gives it a quorum that the looking voters cannot form themselves.
func TestLeaderThatNeedsThisServer(t *testing.T) {
	type ids = []messages.ServerID
	type change = func(e *Election, leader *messages.Notification)
	dispute := func(id messages.ServerID) change {
		return func(e *Election, _ *messages.Notification) { e.Dispute(id, true, 0) }
	}
	for name, c := range map[string]struct {
		following, looking, abstaining ids
		change                         change
		joins                          bool
	}{
		"this server completes the quorum":       {following: ids{4}, joins: true},
		"two looking servers complete it":        {looking: ids{2}, joins: true},
		"an abstaining server elects no leader":  {following: ids{4}, looking: ids{2}, abstaining: ids{3}, joins: true},
		"a disputed server elects no leader":     {looking: ids{2, 3}, change: dispute(3), joins: true},
		"there is no quorum with this server":    {},
		"an abstaining server does not count":    {abstaining: ids{2}},
		"the looking servers can elect a leader": {following: ids{4}, looking: ids{2, 3}},
		"the leader is disputed":                 {following: ids{4}, looking: ids{2}, change: dispute(5)},
		"this server abstains":                   {following: ids{4}, change: func(e *Election, _ *messages.Notification) { e.Abstain(true) }},
		"this server bootstraps":                 {following: ids{4}, change: func(e *Election, _ *messages.Notification) { e.bootstrap = true }},
		"the leader bootstraps":                  {following: ids{4}, change: func(_ *Election, l *messages.Notification) { l.Vote.Epoch = 0 }},
		"the leader has other members": {
			following: ids{4}, looking: ids{2}, change: func(_ *Election, l *messages.Notification) { l.Members = listOf(5, 6, 7) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := linked(majorityOf(1, 2, 3, 4, 5))
			list := notifications{notification(5, messages.Leading, 7, 5, 3, ownZxid)}
			if c.change != nil {
				c.change(e, list[0])
			}
			e.Start(messages.Vote{Epoch: 3, Zxid: ownZxid + 1}, 0)
			for _, id := range c.following {
				list = append(list, notification(id, messages.Following, 7, 5, 4, ownZxid))
			}
			for _, id := range c.looking {
				list = append(list, voteFor(id, id))
			}
			for _, id := range c.abstaining {
				list = append(list, notification(id, messages.Looking, 1, 0, 0, 0))
			}
			for _, n := range list {
				wantNobody(t, e.Notified(n, 1))
			}
			if out := e.Tick(1 + minNeededDelayMs); c.joins {
				wantElected(t, out, messages.Elected{State: messages.Following, Leader: 5, Round: 7})
			} else {
				wantNobody(t, out)
			}
		})
	}
}

func TestDelayBeforeJoiningTheSameLeaderDoubles(t *testing.T) {
	e := linked(majorityOf(1, 2, 3))
	e.o.MinNotificationMs, e.o.MaxNotificationMs = 10_000, 10_000
	now := int64(0)
	for _, c := range []struct {
		round uint64
		delay int64
	}{{7, 200}, {7, 400}, {7, 800}, {20, 200}} {
		e.Start(ownHistory, now)
		if out := e.Notified(notification(3, messages.Leading, c.round, 3, 3, ownZxid), now); out.WakeAt != now+c.delay {
			t.Fatalf("the timer expires after %d ms, want %d", out.WakeAt-now, c.delay)
		}
		now += c.delay
		wantNobody(t, e.Tick(now-1))
		wantElected(t, e.Tick(now), messages.Elected{State: messages.Following, Leader: 3, Round: c.round})
	}
}
