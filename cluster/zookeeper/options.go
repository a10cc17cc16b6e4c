package zookeeper

import (
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Options specify the ZooKeeper ensemble to follow and how to connect to it.
type Options struct {
	Runtime *engine.Runtime
	// Self is this server's id in the ZooKeeper ensemble, from 1 to 254. It must differ from the ids of ZooKeeper's servers and of the
	// other servers in this ensemble. A leader that sees a follower's id twice miscounts the live followers.
	Self messages.ServerID
	// Servers lists ZooKeeper's servers as host:port, with the quorum port on which a leader accepts followers (usually 2888).
	Servers []string
	// Network connects to those servers, with or without TLS. It must not use the SASL exchange of links between Troupe servers.
	Network link.Network
	// Login authenticates this server to ZooKeeper, as quorum.auth.enableSasl requires. It is nil if ZooKeeper does not require that.
	Login sasl.Mechanism
	// InitLimit is the timeout for each step until this server is up to date, and SyncLimit is how long the leader may be silent
	// afterwards. They should match ZooKeeper's settings.
	InitLimit, SyncLimit time.Duration
	// MaxBuffer is ZooKeeper's jute.maxbuffer in bytes, or 0 for its default. A leader closes a connection that sends a larger request.
	MaxBuffer int
	// Members is the content of /zookeeper/config in the copy. It lists this server's ensemble, not ZooKeeper's servers, which will be
	// shut down.
	Members string
	// Status, if not nil, receives every status change.
	Status *atomic.Pointer[Status]
	// Sums, if not nil, receives ZooKeeper's tree digest for a transaction before the learner receives that transaction.
	Sums *Sums
}

// Start is this server's state when its learner starts.
type Start struct {
	// Tree is read only during the call to NewLeader.
	Tree *tree.Tree
	// Epoch is the highest epoch that this server has accepted. A leader of a lower epoch is not followed.
	Epoch uint32
}

// The actor of NewLeader and its owner exchange these messages in addition to those of a leader and a learner. Both are sent as values.
type (
	// EpochBegun notifies an up-to-date learner that ZooKeeper has a new leader. All transactions of earlier epochs were sent before this
	// message. Nothing more is sent until EpochKept confirms that those transactions, and then the epoch, are durable. The order matters
	// because a server with a new epoch and an old history could win an election although it lacks committed transactions.
	EpochBegun struct{ Epoch uint32 }
	// EpochKept is the owner's reply to EpochBegun.
	EpochKept struct{ Epoch uint32 }
)
