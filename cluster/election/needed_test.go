package election

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Server 5 leads but is not established. Server 1 joins it only if that gives it a quorum that the looking voters cannot form themselves.
func TestLeaderThatNeedsThisServer(t *testing.T) {
	type ids = []messages.ServerID
	type change = func(e *Election, leader *messages.Notification)
	dispute := func(id messages.ServerID) change {
		return func(e *Election, _ *messages.Notification) { e.Dispute(id, true, 0) }
	}
	bootstrap := func(e *Election, _ *messages.Notification) { e.settings.bootstrap = true }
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
		"this server bootstraps":                 {following: ids{4}, change: bootstrap},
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
		leader messages.ServerID
		round  uint64
		delay  int64
	}{{3, 7, 200}, {3, 7, 400}, {3, 7, 800}, {3, 20, 200}, {2, 20, 200}} {
		e.Start(ownHistory, now)
		if out := e.Notified(notification(c.leader, messages.Leading, c.round, c.leader, 3, ownZxid), now); out.WakeAt != now+c.delay {
			t.Fatalf("the timer expires after %d ms, want %d", out.WakeAt-now, c.delay)
		}
		now += c.delay
		wantNobody(t, e.Tick(now-1))
		wantElected(t, e.Tick(now), messages.Elected{State: messages.Following, Leader: c.leader, Round: c.round})
	}
}

// Server 5 is an ensemble's first leader, and only server 4 follows it. Server 1 completes its quorum only if neither itself nor server 2
// may have data that would win the next election.
func TestFirstLeaderThatNeedsThisServer(t *testing.T) {
	looking := func(candidate messages.ServerID, epoch uint32, zxid messages.Zxid) *messages.Notification {
		return notification(2, messages.Looking, 1, candidate, epoch, zxid)
	}
	for name, c := range map[string]struct {
		own    messages.Vote
		second *messages.Notification
		joins  bool
	}{
		"both are empty":               {second: looking(2, 0, 0), joins: true},
		"this server has an epoch":     {own: messages.Vote{Epoch: 1}, second: looking(2, 0, 0)},
		"this server has transactions": {own: messages.Vote{Zxid: 1}, second: looking(2, 0, 0)},
		"the other has an epoch":       {second: looking(2, 1, 0)},
		"the other has transactions":   {second: looking(2, 0, 1)},
		"the other has not voted":      {second: looking(0, 0, 0)},
		"the other is silent":          {},
		"the other has another leader": {second: notification(2, messages.Following, 1, 3, 0, 0)},
	} {
		e := linked(majorityOf(1, 2, 3, 4, 5))
		e.settings.bootstrap = true
		e.LinkDown(3, 0)
		e.Start(c.own, 0)
		if c.second != nil {
			e.Notified(c.second, 0)
		}
		e.Notified(notification(4, messages.Following, 7, 5, 0, 0), 0)
		e.Notified(notification(5, messages.Leading, 7, 5, 0, 0), 0)
		if joins := e.Tick(minNeededDelayMs).Elected != nil; joins != c.joins {
			t.Errorf("%s: this server joins: %v", name, joins)
		}
	}
}

func TestFollowerOfAnotherLeaderCompletesNoQuorum(t *testing.T) {
	e := linked(majorityOf(1, 2, 3, 4, 5))
	e.Start(ownHistory, 0)
	e.Notified(notification(4, messages.Following, 7, 3, 3, ownZxid), 0)
	e.Notified(notification(5, messages.Leading, 7, 5, 3, ownZxid), 0)
	wantNobody(t, e.Tick(minNeededDelayMs))
}

func TestLeaderWithoutWeightIsNotJoined(t *testing.T) {
	rule, err := quorum.NewHierarchical([][]messages.ServerID{{1, 2, 3, 4}}, map[messages.ServerID]int{4: 0})
	if err != nil {
		t.Fatal(err)
	}
	e := linked(rule)
	e.Start(ownHistory, 0)
	e.Notified(notification(3, messages.Following, 7, 4, 3, ownZxid), 0)
	e.Notified(notification(4, messages.Leading, 7, 4, 3, ownZxid), 0)
	wantNobody(t, e.Tick(minNeededDelayMs))
}
