package cluster

import (
	"cmp"
	"encoding/binary"
	"io"
	"time"

	"github.com/troupekeeper/troupe/cluster/election"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zab"
)

// This file derives the settings of the machine, the election and the roles from Options.

func (m *member) machineConfig() peer.Config {
	c := peer.Config{
		Self: m.Self.ID, Membership: m.Membership, Reconfig: m.Reconfig, BootstrapExpect: m.BootstrapExpect, SeekVote: m.SeekVote,
		Joined: m.Joined, Moved: m.Moved, Alone: m.Alone, TLSPort: m.Actors.Prep.Change.TLSPort, FollowerCommit: m.Actors.FollowerCommit,
		HasFiles: m.Files != nil, StandaloneEnabled: m.Actors.Prep.Change.StandaloneEnabled, KeeperEnabled: m.Actors.Keeper.Enabled(),
		Tick: m.Tick, SyncLimit: m.Tick * time.Duration(m.SyncLimit), HoldClients: m.HoldClients,
		ObserverDelays: []time.Duration{m.ObserverReconnectDelay, m.ObserverElectionDelay},
		ObserverLog:    m.ObserverLog, ReadOnlyMode: m.ReadOnlyMode, LeaderRefuses: m.LeaderRefuses, Preferred: m.Preferred,
		DataDir: m.Store.Dir().EpochDir, AwaitedFile: m.Store.FollowingPeerPath(), Random: m.random,
	}
	if f := m.Follow; f != nil {
		c.Follow = &peer.FollowConfig{Servers: f.ZooKeeper.Servers, Self: f.ZooKeeper.Self, IgnoreDigests: f.IgnoreDigests}
	}
	return c
}

func (m *member) random() uint64 {
	var b [8]byte
	if _, err := io.ReadFull(m.rt.Random, b[:]); err != nil {
		panic("failed to read random bytes: " + err.Error())
	}
	return binary.BigEndian.Uint64(b[:])
}

// environment returns the dependencies of this server's leaders and learners.
func (m *member) environment() *zab.Environment {
	tick := m.Tick.Milliseconds()
	l := zab.Limits{
		Tick: tick, InitLimit: tick * int64(m.InitLimit), SyncLimit: tick * int64(m.SyncLimit),
		EpochWait: m.EpochWait.Milliseconds(), Window: m.CommitLogCount, WindowBytes: min(cmp.Or(m.CommitLogBytes, windowBytes), windowBytes),
		SnapSyncs: m.MaxSnapSyncs, DiffSyncs: m.MaxDiffSyncs, LastCounter: m.LastCounter,
		HeldBytes: m.learnerLinks().OutputLimit / 2, // they are put on the link together
	}
	if l.EpochWait <= 0 {
		l.EpochWait = min(2000, l.InitLimit)
	}
	if m.detects() {
		l.PingInterval = m.LeaderTimeout.Milliseconds() / pingsPerLeaderTimeout
	}
	return &zab.Environment{
		Runtime: m.rt, Self: m.Self, Network: m.Network, Store: m.Store, Status: m.Board, Limits: l,
		SnapshotFactor: m.SnapshotFactor, ObserverLog: m.ObserverLog, LeaderDial: cmp.Or(m.LeaderDial, leaderDial),
		DialTimeout: m.ElectionDial, Gate: roleGate{m},
		Preference: &zab.PreferenceChecks{KeepsLeadership: m.KeepsLeadership, CanLead: m.CanLead},
	}
}

// pingsPerLeaderTimeout is enough for Zab's heartbeats to keep the leader's lease alive without the election links.
const pingsPerLeaderTimeout = 4

// leaderDial is how long an elected leader may take to listen for learners. After that it has probably died, and a new election is faster.
const leaderDial = 1500 * time.Millisecond

// minSilence is three times the heartbeat interval of an election link, which other members do not shorten.
const minSilence = 1500 * time.Millisecond

// electionLinks returns the limits of election links.
func (m *member) electionLinks() link.Options {
	o := link.ElectionOptions()
	o.Heartbeats = m.detects()
	if m.ElectionSilence > 0 {
		o.SilenceLimit = max(m.ElectionSilence, minSilence)
	}
	return o
}

// learnerLinks returns the limits of a leader's links to its learners. A learner that keeps up must have space for all writes in flight.
func (m *member) learnerLinks() link.Options {
	o := link.LearningOptions()
	if m.Actors != nil && m.Actors.Prep.MaxUnapplied > 0 {
		o.OutputLimit = 4 * min(m.Actors.Prep.MaxUnapplied, o.OutputLimit/4)
	}
	return o
}

// windowBytes bounds the committed transactions that a leader keeps in memory. With large values they could otherwise take gigabytes.
const windowBytes = 64 << 20

func (m *member) electionOptions() election.Options {
	o := election.DefaultOptions(m.Self.ID)
	if m.NotifyMin > 0 {
		o.MinNotificationMs = m.NotifyMin.Milliseconds()
	}
	if m.NotifyMax > 0 {
		o.MaxNotificationMs = m.NotifyMax.Milliseconds()
	}
	// A later process uses higher rounds than an earlier one, so that no server mistakes an old notification for a new one.
	o.FirstRound = m.Self.Incarnation
	o.SyncLimitMs = m.Tick.Milliseconds() * int64(m.SyncLimit)
	return o
}

func (m *member) electionPeerOptions() election.PeerOptions {
	o := election.DefaultPeerOptions()
	o.Link, o.DialTimeout = m.electionLinks(), cmp.Or(m.ElectionDial, o.DialTimeout)
	return o
}
