package peer

import (
	"fmt"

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

// mixed handles the election's report that one member follows ZooKeeper and another does not. It may wait.
func (f *following) mixed(e election.FollowingMixed) {
	if e.Looks != f.m.config.Self {
		f.logSeeker(e.Looks)
		return
	}
	if f.involved() || e.Follows == f.awaited {
		return
	}
	if _, member := f.m.members.Current().Member(e.Follows); member || e.Follows == 0 {
		f.await(e.Follows)
	}
}

// logSeeker logs a member that keeps looking for a leader while this server follows ZooKeeper.
func (f *following) logSeeker(id messages.ServerID) {
	now := f.m.nowMs()
	since, known := f.seekers[id]
	if !known {
		f.seekers[id] = now
		return
	}
	if f.active() && now-since >= seekTimeoutMs {
		f.seekers[id] = now + followLogIntervalMs - seekTimeoutMs
		f.m.log(Error, "another member is looking for a leader while this one follows ZooKeeper; upgrade that member to this release and set "+
			"followZookeeper in its configuration", "server", id)
	}
}

// await stops serving until the given member no longer follows ZooKeeper. An id of 0 ends the wait. It may wait.
func (f *following) await(id messages.ServerID) {
	m := f.m
	m.tryOnDisk(WriteAwaited{id},
		"failed to persist whether another member follows ZooKeeper; this server may use outdated information after a restart")
	m.then(func() {
		f.setAwaited(id)
		switch m.state.(type) {
		case *joining, *serving, *changeJoining:
			if id == 0 {
				return // the role comes from the election that ended the wait
			}
		}
		m.abandon(fmt.Sprintf("server %d is following ZooKeeper", id))
	})
}

// setAwaited records and publishes which member this server is waiting for.
func (f *following) setAwaited(id messages.ServerID) {
	f.awaited = id
	if id == 0 {
		f.m.log(Info, "no member is known to follow ZooKeeper anymore; this server can serve clients again")
		f.show(nil)
		return
	}
	reason := fmt.Sprintf("followZookeeper is set on server %d but not on this server: set it here and restart with an empty data "+
		"directory, or remove the setting from server %d and restart that server with an empty data directory; if server %d is permanently "+
		"gone, delete %s and restart", id, id, id, f.m.config.AwaitedFile)
	f.m.log(Error, "not serving clients: "+reason, "server", id)
	f.show(&zookeeper.Status{Phase: zookeeper.PhaseStopped, Reason: reason})
}
