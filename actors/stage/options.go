package stage

import (
	"cmp"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Options holds the settings of one server's actors. Comments give the zoo.cfg key where it differs from the field name. Package
// server/config maps the keys to these fields.
type Options struct {
	Conn          ConnOptions
	Prep          PrepOptions
	Sweep         SweepOptions
	Throttle      ThrottleOptions
	SnapCount     int   // maximum transactions between two snapshots; the minimum is half of this; but see SnapByTreeSize
	SnapSizeLimit int64 // maximum bytes of log between two snapshots
	SnapRetain    int   // snapshots to keep when purging; 0 turns purging off
	// SnapByTreeSize keeps the cost of snapshots proportional to the log. SnapCount then counts operations instead of transactions, and
	// triggers a snapshot only once the log since the last one has outgrown the tree.
	SnapByTreeSize bool
	// PurgeInterval is the time between two purges (autopurge.purgeInterval). If it is 0, a purge follows each snapshot.
	PurgeInterval time.Duration
	FsyncWarning  time.Duration
	Flush         FlushOptions
	SessionServer messages.ServerID // the top byte of session ids, except that 255 becomes 0
	Passwords     Passwords         // password type for new sessions

	// StepSize is the number of operations of a large write that a stage handles before other actors run. Zero means 512.
	StepSize int

	// ClientMemory limits the memory of watches and sessions (maxClientMemory). If it is nil, there is no limit.
	ClientMemory *ClientMemory

	Stages []Custom // custom stages, in order within each hook point
	Keeper *Keeper  // ClickHouse Keeper's extensions (keeper.compatible); set it with SetKeeper
	// KeeperZone is the value of /keeper/availability_zone (keeper.availabilityZone). If it is empty, that node does not exist.
	KeeperZone string

	// Settings for ensemble members.
	LocalSessions  bool // new sessions are known only to this server (localSessionsEnabled)
	LocalUpgrading bool // a local session becomes global when it creates an ephemeral node (localSessionsUpgradingEnabled)
	FollowerCommit bool // a follower that is a quorum together with the leader commits without waiting for it
}

// Passwords selects how passwords of new sessions are generated (session.passwords). Regardless of this setting, every server checks a
// client against the password stored in the tree.
type Passwords string

const (
	// PasswordsAuto means PasswordsZooKeeper while the server follows ZooKeeper, and PasswordsRandom otherwise. The empty string has
	// the same meaning.
	PasswordsAuto Passwords = "auto"
	// PasswordsRandom generates unpredictable passwords, which ZooKeeper would not accept.
	PasswordsRandom Passwords = "random"
	// PasswordsZooKeeper derives the password from the session id as ZooKeeper does, so sessions survive a migration back to ZooKeeper.
	PasswordsZooKeeper Passwords = "zookeeper"
)

// The defaults of an ensemble's members. Both the server's configuration and the test kit for stages use them.
const (
	DefaultHoldClients    = 5 * time.Second
	DefaultLeaderTimeout  = time.Second
	DefaultInitLimit      = 10 // ticks
	DefaultSyncLimit      = 5  // ticks
	DefaultCommitLogCount = 500
	DefaultSnapshotFactor = 0.33
)

// DefaultOptions returns the default settings.
func DefaultOptions() Options {
	return Options{
		Conn:          DefaultConnOptions(),
		Prep:          PrepOptions{ExtendedTypes: true, MaxEphemerals: 1_000_000, MaxEphemeralBytes: 256 << 20},
		Sweep:         SweepOptions{Interval: time.Minute, PerMinute: 10_000},
		SnapCount:     100_000,
		SnapSizeLimit: 4 << 30,
		SnapRetain:    3,
		FsyncWarning:  time.Second,
		SessionServer: 1,
	}
}

// FlushOptions delays log fsyncs so that more transactions can share one. Without a delay, only the transactions that arrived during
// the previous fsync share the next.
type FlushOptions struct {
	Delay time.Duration // maximum time between fsyncs while transactions are pending (flushDelay); 0 disables the delay
	Idle  time.Duration // the delay ends if no new transaction arrives for this long (maxWriteQueuePollTime)
	Batch int           // batch size that ends the delay (maxBatchSize); 0 means no limit
}

// ConnOptions holds the limits for client connections.
type ConnOptions struct {
	MaxFrame         int           // maximum request size in bytes (jute.maxbuffer)
	MinTimeout       int32         // minimum session timeout, in milliseconds
	MaxTimeout       int32         // maximum session timeout, in milliseconds
	TickMs           int64         // session deadlines are multiples of this
	OutstandingLimit int64         // weight of the requests in the pipeline that busy connections share (globalOutstandingLimit)
	HandshakeTimeout time.Duration // how long a connection may remain without a session
	// KeeperMaxFrame replaces MaxFrame for ClickHouse's sessions (keeper.maxRequestSize). Zero means MaxFrame; see KeeperFrameLimit.
	KeeperMaxFrame int
	// RejectOversized answers a request above the size limit with an error and keeps the connection open (oversizedRequests=error).
	RejectOversized bool
	// RefuseInResults reports a refused multi only in its results, without an error in the reply's header (refusedMulti=results).
	RefuseInResults bool
	// HideAddresses omits the client addresses from the member list that ZooKeeper's clients read (hideClientAddresses).
	HideAddresses bool
	// PendingOutput is the number of unwritten bytes at which a connection stops reading, so that a client that does not read its replies
	// cannot fill the server's memory.
	PendingOutput int
	// OutputLimit is the number of unwritten bytes above which a connection is closed. PendingOutput alone is not enough, because watch
	// events keep accumulating for a client that has stopped reading, even if it sends no requests.
	OutputLimit int
	// KeeperReplyLimit is the maximum size in bytes of the reply to one of Keeper's reads.
	KeeperReplyLimit int
	// OutputBudget is the memory, in bytes, that the pending output of all connections may use (maxUnreadBytes). Above it, the connections
	// that hold the most are closed, unless their clients keep reading the replies that they have requested.
	OutputBudget int64
	// RequestBudget limits the total size, in bytes, of unanswered large requests across all connections. Above it, connections that have
	// such requests stop reading. It also limits the memory of the requests that wait in connections.
	RequestBudget int64
	// LargeRequest is the size in bytes above which a request counts as large (largeRequestThreshold); 0 disables the check. LargeRequests
	// limits the total size of unanswered large requests across all connections (largeRequestMaxBytes). A connection is closed if its
	// request would exceed that total.
	LargeRequest  int
	LargeRequests int64
	Throttle      ConnThrottle
	// MaxWatches is the maximum number of watches per connection (maxWatchesPerConnection). Zero means no limit.
	MaxWatches int
	// Words lists the known four-letter words. A false value means that the word is disabled, so the connection does not wait for the
	// word's argument.
	Words map[string]bool
	// RejectReason, if not empty, explains why sessions cannot be opened at the moment. Four-letter words are still answered.
	RejectReason      string
	ReadOnly          bool // only clients that accept a read-only server get a session
	LinearizableReads bool // all reads are linearizable (reads.linearizable)
	// PromptTouches reports a client's activity at the resolution jute.TouchesPerTimeout, and not only once per tick. The members of an
	// ensemble need this because their ticks are not aligned: the leader could otherwise expire a session up to one tick early.
	PromptTouches bool
	// ProvesSessions announces to clients that syncs prove their sessions to be alive; see jute.AppendProvesSessions.
	ProvesSessions bool
	// CertificateScheme is the scheme that authenticates client certificates (ssl.authProvider). If it is empty, certificates give no
	// identity.
	CertificateScheme string
	RequireScheme     []string // if not empty, a client must authenticate with one of these schemes
	Keeper            *Keeper  // the same value as Options.Keeper
}

// KeeperFrameLimit returns the maximum size in bytes of a request from ClickHouse, which /keeper/max_request_size publishes.
func (o *ConnOptions) KeeperFrameLimit() int { return cmp.Or(o.KeeperMaxFrame, o.MaxFrame) }

// ConnThrottle limits the rate at which sessions are opened and reattached, using a token bucket (connection_throttle_*).
type ConnThrottle struct {
	Tokens     int           // size of the bucket; 0 disables the throttle
	FillCount  int           // tokens added per FillTime
	FillTime   time.Duration // refill interval
	Opened     int           // cost of opening a session, in tokens
	Reattached int           // cost of reattaching a session, in tokens
	// FreezeTime is the interval between adjustments of the drop probability, which is the probability of rejecting a client at random. A
	// negative value disables random drops.
	FreezeTime    time.Duration
	DropIncrease  float64 // added to the drop probability when the bucket is empty
	DropDecrease  float64 // subtracted from it when the fraction of missing tokens is at most DecreaseRatio
	DecreaseRatio float64
}

// DefaultConnOptions returns ZooKeeper's defaults for a tick of 2 s.
func DefaultConnOptions() ConnOptions {
	return ConnOptions{
		MaxFrame:         jute.DefaultFrameLimit,
		MinTimeout:       4000,
		MaxTimeout:       40000,
		TickMs:           2000,
		OutstandingLimit: 1000,
		HandshakeTimeout: 10 * time.Second,
		PendingOutput:    1 << 20,
		OutputLimit:      256 << 20,
		KeeperReplyLimit: 256 << 20,
		OutputBudget:     64 << 20,
		RequestBudget:    32 << 20,
		MaxWatches:       1_000_000,
	}
}

// ThrottleOptions limits the number of requests in the pipeline. Excess requests wait to enter the pipeline, in arrival order.
type ThrottleOptions struct {
	MaxRequests int // limit for this server's clients (request_throttle_max_requests); 0 disables the throttle
	// DropStale drops stale waiting requests and closes their connection (request_throttle_drop_stale). The next two fields define which
	// requests are stale.
	DropStale       bool
	StaleConnection bool // requests whose connection has closed (request_stale_connection_check)
	StaleLatency    bool // requests older than their session timeout (request_stale_latency_check)
	// StallTime is the interval between checks for stale requests while the pipeline is full and makes no progress
	// (request_throttle_stall_time). Zero disables these checks.
	StallTime time.Duration
	// OpWait is the maximum time that a request may wait to enter the pipeline (throttled_op_wait_time). Requests that wait longer fail
	// with messages.ErrThrottledOp. Zero means no limit.
	OpWait time.Duration
}

// SweepOptions controls when containers and TTL nodes are deleted.
type SweepOptions struct {
	Interval  time.Duration // time between sweeps (znode.container.checkIntervalMs)
	PerMinute int           // maximum deletes per minute (znode.container.maxPerMinute)
	NeverUsed time.Duration // age at which a container that never had a child is deleted; 0 means never
}

// PrepOptions holds the rules for validating writes.
type PrepOptions struct {
	ExtendedTypes   bool // enables TTL nodes
	EnforceQuota    bool // enforces hard quotas
	ReconfigEnabled bool
	Change          messages.ChangeRules // rules for reconfigurations
	Admins          []messages.Identity  // identities besides the superuser that may use put (admin.admins)
	// RootACL, if not empty, is the ACL that the root and the system nodes of a new database receive (sasl.rootUsers).
	RootACL []messages.ACL
	// MaxEphemerals limits the number of ephemeral nodes per session (maxEphemeralsPerSession), and MaxEphemeralBytes the total size of
	// their paths (maxEphemeralBytesPerSession). Zero means no limit.
	MaxEphemerals     int
	MaxEphemeralBytes int64
	// MemoryLimit returns the size of the tree in bytes above which writes may not grow it. A nil function or the result 0 means no limit.
	MemoryLimit func() int64
	// MaxUnapplied is the size in bytes of proposed but unapplied transactions at which further writes wait. Zero means 64 MiB, which is also
	// the highest value. A leader queues at most four times as much for each learner.
	MaxUnapplied int
	// MaxTxn is the maximum size in bytes of a transaction or a write request. Zero means messages.MaxTxnBytes.
	MaxTxn int
	// MaxEnded is the maximum size in bytes of the paths in one CloseSessionTxn. Zero means 8 MiB.
	MaxEnded int
	// Keeper is the same value as Options.Keeper.
	Keeper *Keeper
}

// TxnLimit returns MaxTxn, or its default if it is 0.
func (o *PrepOptions) TxnLimit() int { return cmp.Or(o.MaxTxn, messages.MaxTxnBytes) }
