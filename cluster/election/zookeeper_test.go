package election

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// followingZooKeeper returns the notification of a member that follows a ZooKeeper ensemble.
func followingZooKeeper(from messages.ServerID) *messages.Notification {
	return notification(from, messages.Observing, 1, 0, 0, 0)
}

func TestMixedFollowingIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		follows bool // whether server 1 follows ZooKeeper
		n       *messages.Notification
		want    *FollowingMixed
	}{
		"only the sender follows":        {false, followingZooKeeper(2), &FollowingMixed{Follows: 2, Looks: 1}},
		"only this server follows":       {true, voteFor(2, 2), &FollowingMixed{Follows: 1, Looks: 2}},
		"both follow":                    {true, followingZooKeeper(2), nil},
		"neither follows":                {false, voteFor(2, 2), nil},
		"the looking server has no vote": {true, voteFor(9, 0), nil},
		"an observer of a member":        {false, notification(9, messages.Observing, 1, 2, 3, 0), nil},
		"a voter that abstains":          {false, notification(2, messages.Looking, 1, 0, 0, 0), nil},
	} {
		t.Run(name, func(t *testing.T) {
			e := looker(t)
			if c.follows {
				e.Settled(messages.Observing, 0, 0, 0)
			}
			wantReport(t, e.Notified(c.n, 1).Mixed, c.want)
		})
	}
}

func TestOnlyEmptyServersWaitForAVoterThatFollowsZooKeeper(t *testing.T) {
	for name, c := range map[string]struct {
		zxid     messages.Zxid
		follower messages.ServerID
		elects   bool
	}{
		"no data":                  {0, 3, false},
		"data":                     {ownZxid, 3, true},
		"the follower has no vote": {0, 9, true},
	} {
		e := linked(majorityOf(1, 2, 3))
		e.Start(messages.Vote{Zxid: c.zxid}, 0)
		e.Notified(followingZooKeeper(c.follower), 1)
		e.Notified(notification(2, messages.Looking, 1, 2, 0, c.zxid), 1)
		if out := e.Tick(100); (out.Elected != nil) != c.elects {
			t.Errorf("%s: elected %+v", name, out.Elected)
		}
	}
}

// The notification of an awaited member is not reported on arrival, but a server without data reports it once in each search.
func TestWaitForZooKeeperIsReportedOncePerSearch(t *testing.T) {
	e := linked(majorityOf(1, 2, 3))
	for range 2 {
		e.Start(messages.Vote{}, 0)
		e.settings.awaited = 2
		wantReport(t, e.Notified(followingZooKeeper(3), 1).Mixed, nil)
		e.settings.awaited = 0
		wantReport(t, e.Tick(2).Mixed, &FollowingMixed{Follows: 3, Looks: 1})
		wantReport(t, e.Tick(3).Mixed, nil)
	}
}

func TestSearchWaitsUntilNoVoterFollowsZooKeeper(t *testing.T) {
	e := linked(majorityOf(1, 2, 3, 4, 5))
	e.settings.awaited = 4
	e.Start(ownHistory, 0)
	for _, n := range []*messages.Notification{
		voteFor(2, 1), voteFor(3, 1), followingZooKeeper(4), followingZooKeeper(5), followingZooKeeper(9),
	} {
		wantReport(t, e.Notified(n, 1).Mixed, nil)
	}
	wantNobody(t, e.Tick(1000))

	// An unreachable member may still be serving ZooKeeper's tree.
	wantReport(t, e.LinkDown(4, 1001).Mixed, nil)
	wantNobody(t, e.Tick(2000))

	wantReport(t, e.Notified(voteFor(4, 1), 2001).Mixed, &FollowingMixed{Follows: 5, Looks: 1})
	wantNobody(t, e.Tick(3000))

	out := e.Notified(voteFor(5, 1), 3001)
	wantReport(t, out.Mixed, &FollowingMixed{Looks: 1})
	wantElected(t, out, messages.Elected{State: messages.Leading, Leader: 1, Round: 1})
}
