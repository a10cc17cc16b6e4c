package election

import "github.com/troupekeeper/troupe/messages"

// While members follow a ZooKeeper ensemble, none of them leads. They announce the state Observing with no leader, which every release
// can parse. Members that have no data and are not configured to follow must not bootstrap an ensemble among themselves, because the
// same clients would then see two different trees.

// FollowingMixed reports that one member follows a ZooKeeper ensemble and another does not. It may be sent repeatedly. Follows is 0
// when the member named by Start.AwaitFollower no longer follows ZooKeeper, and no other member is known to.
type FollowingMixed struct {
	Follows messages.ServerID
	Looks   messages.ServerID // the member that is looking for a leader in its own ensemble
}

// followsZooKeeper reports whether the sender of a notification follows ZooKeeper's leader.
func followsZooKeeper(n *messages.Notification) bool {
	return n != nil && n.State == messages.Observing && n.Vote.Leader == 0
}

// awaitsZooKeeper reports whether this server must not elect a leader because a voter follows ZooKeeper. A server with data does not
// wait, because it already belongs to an ensemble. If that ensemble took over from ZooKeeper, the voter still follows only because it
// was down during the takeover.
func (s *search) awaitsZooKeeper() bool {
	if s.settings.own.Zxid != 0 {
		return false
	}
	for _, n := range s.servers.notifications() {
		if followsZooKeeper(n) && s.servers.isVoter(n.From) {
			if !s.reportedMixed {
				s.reportedMixed = true
				s.outbox.pending.Mixed = &FollowingMixed{Follows: n.From, Looks: s.o.Self}
			}
			return true
		}
	}
	return false
}

// awaitsFollower reports whether the search must continue because another member is known to follow ZooKeeper. Only a notification from
// that member ends the wait, because an unreachable member may still be serving ZooKeeper's tree.
func (s *search) awaitsFollower() bool {
	if last := s.servers.heard[s.settings.awaited]; last != nil && !followsZooKeeper(last) {
		s.settings.awaited = 0
		for _, n := range s.servers.notifications() {
			if followsZooKeeper(n) && s.servers.isVoter(n.From) {
				s.settings.awaited = n.From
			}
		}
		s.outbox.pending.Mixed = &FollowingMixed{Follows: s.settings.awaited, Looks: s.o.Self}
	}
	return s.settings.awaited != 0
}

// reportMixed emits FollowingMixed if a notification shows that its sender follows ZooKeeper and this server does not, or the reverse.
func (e *Election) reportMixed(n *messages.Notification) {
	switch own := followsZooKeeper(e.outbox.notification); {
	case own && n.State == messages.Looking && e.servers.isVoter(n.From):
		e.outbox.pending.Mixed = &FollowingMixed{Follows: e.o.Self, Looks: n.From}
	case !own && followsZooKeeper(n) && e.settings.awaited == 0:
		e.outbox.pending.Mixed = &FollowingMixed{Follows: n.From, Looks: e.o.Self}
	}
}
