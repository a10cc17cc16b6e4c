package cluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Options describe one member of an ensemble.
type Options struct {
	// JoinToken is the secret that a learner must have unless it is a member. If it is empty, any server may follow.
	JoinToken string

	Self       link.Identity
	Membership messages.Membership // as the configuration says it
	// Reconfig lets the members change: then they are kept in the data folder, and what is kept there counts. Without it the
	// configuration counts, and what other servers say until the next start.
	Reconfig bool
	// BootstrapExpect is how many servers must be present to elect the first leader of a new ensemble; 0 means all voters.
	BootstrapExpect int
	// SeekVote lets this server follow without a vote while it is an observer, because it is to get one.
	SeekVote bool
	// Joined means that this server became a member with --join, and not from a configured list.
	Joined bool
	// Moved lists the members, including this one, that are known to run at other addresses than the stored membership has.
	Moved []messages.Member
	// Files keeps the configuration files in step with the members, for people and for the next start; nil: there are none.
	Files MembershipFiles
	// MoveClients lets clients connect where a line of this server says, which has a client port, and no longer where it was. It is
	// called when that has changed, and again after an error; nil: clients stay where they are.
	MoveClients    func(own messages.Member) error
	ListenOnAllIPs bool // for other servers, not only at the address in this server's own line
	Network        link.Network
	Several        link.SeveralOptions // how members are dialled that have several addresses

	Tick      time.Duration
	InitLimit int           // ticks for a learner to connect and catch up
	SyncLimit int           // ticks for which a member may be silent, or behind
	EpochWait time.Duration // for which a new leader waits for a quorum's epochs; 0: 2 s, but not more than InitLimit

	// HoldClients is how long clients stay connected at most while this server has no leader; 0: they are disconnected at once.
	HoldClients time.Duration
	// LeaderTimeout is the silence after which a quorum replaces its leader. If it is 0, or not below SyncLimit, only SyncLimit applies.
	LeaderTimeout time.Duration

	// Preferred means that a leader that is not preferred should transfer the leadership to this server.
	Preferred bool
	// KeepsLeadership, if not nil, reports whether this server must postpone such a transfer. It must not block.
	KeepsLeadership func() bool
	// CanLead, if not nil, reports whether a preferred member may be the successor. It must not block.
	CanLead func(messages.ServerID) bool

	CommitLogCount int     // committed transactions kept in memory for learners that come back
	CommitLogBytes int64   // their maximum size; 0 means 64 MiB, which is also the highest value
	MaxSnapSyncs   int     // learners that are sent a snapshot at a time; 0: no limit
	MaxDiffSyncs   int     // learners that are sent a part of the log at a time; 0: no limit
	SnapshotFactor float64 // log to send instead of a snapshot, relative to its size; below 0: always the snapshot
	ObserverLog    bool    // an observer keeps a log
	ReadOnlyMode   bool    // reads are served while there is no leader
	LeaderRefuses  bool    // clients get no session while this server leads
	// An observer that has lost its leader looks for one after a random part of each of these: many observers shall not
	// come back at once.
	ObserverReconnectDelay time.Duration
	ObserverElectionDelay  time.Duration

	ElectionDial    time.Duration // to open a connection for elections or to the leader; 0: 500 ms
	ElectionSilence time.Duration // for which a member may be silent on it, 1.5 s or more; 0: 2 s
	LeaderDial      time.Duration // for which a learner tries to connect to an elected leader; 0: 1.5 s

	NotifyMin   time.Duration
	NotifyMax   time.Duration
	LastCounter uint32 // transactions of an epoch after which the next one begins; 0: shortly before there are no more

	// Alone says that this server is its ensemble's only member and shall look like a server that runs alone, which it is after a restart.
	Alone bool
	// Follow is the ZooKeeper ensemble that this server follows until its own ensemble takes over; nil: none.
	Follow *FollowOptions

	Actors    *stage.Options
	Auth      *auth.Registry
	Store     *persistence.Store
	Listeners []*actor.PID
	InProcess *actor.PID // the one of Listeners whose clients are in this process, and exempt from LeaderRefuses; may be nil
	// The ports for the other servers are opened before anything else, so that a port in use is told first.
	QuorumAcceptor   engine.Acceptor
	ElectionAcceptor engine.Acceptor
	// ElectionTries is how often the election port is tried when another process has it, counting the try that left no ElectionAcceptor;
	// 0: no limit.
	ElectionTries int
	Calls         *actor.PID // takes the calls of other members, see package call; nil: there are none
	Commands      *actor.PID
	Board         *StatusBoard // what commands and metrics read
	Progress      func(persistence.Progress)
	Ready         func()
	// Lagging, if not nil, is called when a pipeline runs without serving clients because its data is too old, or starts while the lease has
	// lapsed. It is for the simulation.
	Lagging func(*actors.View)
	Failed  func(error)
	// Stopping, if not nil, reports whether the server is shutting down.
	Stopping func() bool
}

// MembershipFiles are configuration files that name the members. What goes wrong with them costs the files, not the membership.
type MembershipFiles interface {
	// Propose notes members that may be in effect soon.
	Propose(m messages.Membership) error
	// Withdraw takes that note back: they never will be.
	Withdraw() error
	// Activate makes the files name members that are in effect. The note goes.
	Activate(m messages.Membership) error
}

// FollowOptions specify the ZooKeeper ensemble that a server follows.
type FollowOptions struct {
	// ZooKeeper specifies the servers to follow and how to connect to them. The peer actor fills in Runtime, Status and Sums.
	ZooKeeper zookeeper.Options
	// Leader creates the actor that talks to ZooKeeper. If it is nil, zookeeper.NewLeader is used.
	Leader func(o zookeeper.Options, start zookeeper.Start, owner *actor.PID) *actor.Props
	// IgnoreDigests skips the comparison of the tree with ZooKeeper's digests (digest.enabled=false).
	IgnoreDigests bool
}
