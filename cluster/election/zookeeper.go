package election

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// While members follow a ZooKeeper ensemble none of them leads. They say that they observe nobody, which every release can read. A member
// without data that isn't configured to follow must not found an ensemble with others of its kind: the same clients would find two truths.

// FollowingMixed reports that of two members only one follows a ZooKeeper ensemble. It may be repeated. Follows is 0 when the member
// that Start.AwaitFollower named no longer follows, and no other member is known to.
type FollowingMixed struct {
	Follows messages.ServerID
	Looks   messages.ServerID // for a leader of their own
}

// followsZooKeeper tells whether a server's leader is a ZooKeeper's.
func followsZooKeeper(n *messages.Notification) bool {
	return n != nil && n.State == messages.Observing && n.Vote.Leader == 0
}

// waitForZooKeeper tells whether this server elects nobody because a voter follows ZooKeeper. A server with data has an ensemble already:
// if that has taken over from a ZooKeeper, the voter was away then.
func (e *Election) waitForZooKeeper() bool {
	if e.own.Zxid != 0 {
		return false
	}
	for _, id := range slices.Sorted(maps.Keys(e.heard)) {
		if followsZooKeeper(e.heard[id]) && e.isVoter(id) {
			if !e.mixed {
				e.mixed = true
				e.out.Mixed = &FollowingMixed{Follows: id, Looks: e.o.Self}
			}
			return true
		}
	}
	return false
}

// awaitsFollower reports whether the search must not end, because a member is known to follow a ZooKeeper. Only a notification of that
// member ends the wait: it may still serve ZooKeeper's tree while it is unreachable.
func (e *Election) awaitsFollower() bool {
	if n := e.heard[e.awaited]; n != nil && !followsZooKeeper(n) {
		e.awaited = 0
		for _, id := range slices.Sorted(maps.Keys(e.heard)) {
			if followsZooKeeper(e.heard[id]) && e.isVoter(id) {
				e.awaited = id
			}
		}
		e.out.Mixed = &FollowingMixed{Follows: e.awaited, Looks: e.o.Self}
	}
	return e.awaited != 0
}

// seeks reports a notification that shows that only one of its sender and this server follows a ZooKeeper.
func (e *Election) seeks(n *messages.Notification) {
	switch own := followsZooKeeper(e.notification); {
	case own && n.State == messages.Looking && e.isVoter(n.From):
		e.out.Mixed = &FollowingMixed{Follows: e.o.Self, Looks: n.From}
	case !own && followsZooKeeper(n) && e.awaited == 0:
		e.out.Mixed = &FollowingMixed{Follows: n.From, Looks: e.o.Self}
	}
}
