package cluster

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// The followZookeeper setting may be enabled on only some members by mistake. The other members would then serve the same clients from
// a tree that is not ZooKeeper's. A member without the setting therefore stops serving when it learns that another member follows
// ZooKeeper. It records the other member's id on disk, because neither a restart nor a loss of contact resolves the conflict. It serves
// again when the other member no longer follows ZooKeeper.
//
// This rule does not apply once the ensemble has taken over: a member that still follows ZooKeeper was then merely down during the
// takeover.

// seekTimeoutMs is how long another member may look for a leader, while this server follows ZooKeeper, before this server logs an
// error. The delay is needed because a takeover reaches some members before others.
const seekTimeoutMs = 5000

// followingMixed handles the election's report that one member follows ZooKeeper and another does not.
func (a *peerActor) followingMixed(ctx actor.Context, m election.FollowingMixed) {
	if m.Looks != a.m.Self.ID {
		a.logSeeker(m.Looks)
		return
	}
	if a.m.Follow != nil || a.follower.mark.State != "" || m.Follows == a.follower.awaited {
		return
	}
	if _, member := a.members.Current().Member(m.Follows); member || m.Follows == 0 {
		a.awaitFollower(ctx, m.Follows)
	}
}

// logSeeker logs a member that keeps looking for a leader while this server follows ZooKeeper.
func (a *peerActor) logSeeker(id messages.ServerID) {
	f, now := &a.follower, a.m.now()
	if f.seekers == nil {
		f.seekers = map[messages.ServerID]int64{}
	}
	since, known := f.seekers[id]
	if !known {
		f.seekers[id] = now
		return
	}
	if a.follows() && now-since >= seekTimeoutMs {
		f.seekers[id] = now + followLogIntervalMs - seekTimeoutMs
		a.log.Error().Uint8("server", uint8(id)).Msg("another member is looking for a leader while this one follows ZooKeeper; upgrade that " +
			"member to this release and set followZookeeper in its configuration")
	}
}

// loadAwaitedFollower runs after a restart. If this server was waiting for another member to stop following ZooKeeper, it resumes
// waiting.
func (a *peerActor) loadAwaitedFollower() error {
	id, err := a.m.Store.FollowingPeer()
	switch {
	case err != nil || id == 0:
		return err
	case a.m.Follow != nil || a.follower.mark.State != "":
		return a.m.Store.SetFollowingPeer(0)
	}
	a.showAwaited(id)
	return nil
}

// awaitFollower stops serving until the given member no longer follows ZooKeeper. An id of 0 ends the wait.
func (a *peerActor) awaitFollower(ctx actor.Context, id messages.ServerID) {
	if err := a.m.Store.SetFollowingPeer(id); err != nil {
		a.log.Error().Err(err).Msg("failed to persist whether another member follows ZooKeeper; this server may use outdated information after " +
			"a restart")
	}
	a.showAwaited(id)
	reason := fmt.Sprintf("server %d is following ZooKeeper", id)
	switch s := a.state.(type) {
	case *looking:
		a.search(ctx, s.disk)
	case *readOnly:
		a.search(ctx, s.disk)
		s.end(ctx, reason, nil)
	case *endingReads:
		s.next = nil
		a.search(ctx, s.disk)
	case *leaving:
		s.rejoin = nil
	case *transferDraining:
		s.leave(ctx, reason, false)
	case *transferLooking:
		s.leave(ctx, reason, false)
	case interface {
		leave(ctx actor.Context, reason string, failed bool)
	}:
		if id != 0 { // if id is 0, the current role comes from the election that ended the wait, so the role continues
			s.leave(ctx, reason, false)
		}
	} // Every other state ends in a new search.
}

// showAwaited publishes, for status and metrics, which member this server is waiting for.
func (a *peerActor) showAwaited(id messages.ServerID) {
	if a.follower.awaited = id; id == 0 {
		a.log.Info().Msg("no member is known to follow ZooKeeper anymore; this server can serve clients again")
		a.m.Board.Following.Store(nil)
		return
	}
	reason := fmt.Sprintf("followZookeeper is set on server %d but not on this server: set it here and restart with an empty data "+
		"directory, or remove the setting from server %d and restart that server with an empty data directory; if server %d is permanently "+
		"gone, delete %s and restart", id, id, id, a.m.Store.FollowingPeerPath())
	a.log.Error().Uint8("server", uint8(id)).Msg("not serving clients: " + reason)
	a.m.Board.Following.Store(&zookeeper.Status{Phase: zookeeper.PhaseStopped, Reason: reason})
}

// inheritTakeOver records that this server's ensemble took over from ZooKeeper before this server became a member.
func (a *peerActor) inheritTakeOver(ctx actor.Context, zxid messages.Zxid) error {
	if err := a.endFollowing(zxid); err != nil {
		return err
	}
	if a.follower.awaited != 0 {
		a.awaitFollower(ctx, 0)
		a.publishTakeOver() // awaitFollower has cleared the status
	}
	return nil
}
