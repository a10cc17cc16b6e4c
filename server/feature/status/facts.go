package status

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

// State is a server's current state.
type State string

// The states of servers that respond. The values match ZooKeeper's srvr and mntr.
const (
	Leader     State = "leader"
	Follower   State = "follower"
	Observer   State = "observer"
	Standalone State = "standalone"
	ReadOnly   State = "read-only" // it has no leader and serves only reads
	Looking    State = "looking"
)

// Away is the state of a member that neither responds nor follows the leader. Unknown is the state of a member that does not respond,
// if there is no leader to report whether the member is following.
const (
	Away    State = "away"
	Unknown State = "unknown"
)

// Facts is one server's report on itself. An unavailable number is null in JSON.
type Facts struct {
	ID                  messages.ServerID `json:"id"`                    // 0 if standalone
	Host                string            `json:"host"`                  // the machine's host name
	ClientAddress       string            `json:"client_address"`        // host:port; empty if there is none
	SecureClientAddress string            `json:"secure_client_address"` // the same for the TLS-only port
	AdminAddress        string            `json:"admin_address"`         // host:port of the admin port; empty if there is none
	Release             string            `json:"release"`               // the Troupe release
	Commit              string            `json:"commit"`                // the source commit; empty if unknown
	Version             string            `json:"version"`               // the full version string, including the ZooKeeper version
	Build               string            `json:"build"`                 // the main module and its version; empty unless it is a custom build
	UptimeSeconds       int64             `json:"uptime_seconds"`

	Stages []Stage `json:"stages"` // in the configured order

	State        State             `json:"state"`
	StateSeconds int64             `json:"state_seconds"` // time in this state
	Serving      bool              `json:"serving"`       // it is serving clients
	Responsive   bool              `json:"responsive"`    // its request pipeline replies, or it is not serving
	Phase        string            `json:"phase"`         // election, discovery, synchronization or broadcast; empty if standalone
	Leader       messages.ServerID `json:"leader"`        // its leader (itself on the leader), or 0
	Epoch        uint32            `json:"epoch"`
	Zxid         string            `json:"zxid"`       // the last applied zxid, in hexadecimal with 0x
	Membership   string            `json:"membership"` // in the format of /zookeeper/config; empty if standalone
	Learners     []Learner         `json:"learners"`   // on a leader, its current and former learners

	feature.Condition
	// CommitWaitSeconds is, on a leader, the age of the oldest proposal that is not committed.
	CommitWaitSeconds int64            `json:"commit_wait_seconds"`
	Abstains          bool             `json:"abstains"`             // it is looking for a leader, but does not vote
	Lagging           bool             `json:"lagging"`              // it follows a leader, but its data is too old to serve clients
	Unresolved        []UnresolvedName `json:"unresolved,omitempty"` // host names of members that it cannot resolve
	Outage            *Outage          `json:"outage,omitempty"`     // absent if it is serving, or no role has ended yet
	// Loopback explains that it listens for members on a loopback address by mistake. It is normally empty.
	Loopback string `json:"loopback,omitempty"`
	// Recoverable is true if it abstains, but has a history with which troupe recover could continue.
	Recoverable bool `json:"recoverable,omitempty"`
	// LeaseLapsed is true while its clients wait because its leader, which may be itself, has lost contact with a quorum.
	LeaseLapsed bool         `json:"lease_lapsed,omitempty"`
	FalseAlarms *FalseAlarms `json:"false_alarms,omitempty"` // absent if there was none

	EnsembleID       string                  `json:"ensemble_id"`       // 16 hexadecimal digits; empty if it has none yet
	Excluded         *Exclusion              `json:"excluded"`          // null unless it is excluded from voting or serving
	Refusals         []Refusal               `json:"refusals"`          // servers that it is refusing because of their identity
	SecondLeaders    []recovery.SecondLeader `json:"second_leaders"`    // servers removed by a recovery that still serve clients
	ExpectedVoters   int                     `json:"expected_voters"`   // see Collector.ExpectedVoters
	AwaitsBootstrap  bool                    `json:"awaits_bootstrap"`  // it waits for other servers, and has never had a leader
	ReconfigDisabled bool                    `json:"reconfig_disabled"` // it has reconfigEnabled=false, so it refuses membership changes

	Founders   int    `json:"founders,omitempty"`    // how many servers it waits for to bootstrap an ensemble
	MemberList string `json:"member_list,omitempty"` // its server.N lines, if they differ from its membership

	LeaderPrefer []string `json:"leader_prefer,omitempty"` // the entries of its leader.prefer

	Following *Following `json:"following"`        // null unless it follows a ZooKeeper ensemble before a takeover
	Keeper    *Keeper    `json:"keeper,omitempty"` // absent unless it has keeper.compatible=true

	PurgeOff   bool        `json:"purge_off,omitempty"` // it has autopurge.purgeInterval=0
	TreeMemory *TreeMemory `json:"tree_memory"`

	// Znodes and the next three are 0 while it serves no tree, regardless of the data on its disk.
	Znodes              int64  `json:"znodes"`
	DataBytes           int64  `json:"data_bytes"` // size of paths and data, as ZooKeeper counts it
	Ephemerals          int64  `json:"ephemerals"`
	Sessions            int64  `json:"sessions"`
	Watches             *int64 `json:"watches"`
	Connections         int64  `json:"connections"`
	OutstandingRequests int64  `json:"outstanding_requests"`

	Load         Load          `json:"load"`
	Totals       Totals        `json:"totals,omitzero"`
	Disks        []Disk        `json:"disks"`
	LogFull      bool          `json:"log_full"`     // the log's disk is full, so the server acknowledges no writes
	MemoryBytes  int64         `json:"memory_bytes"` // memory held from the operating system
	FilesOpen    int64         `json:"files_open"`   // -1 if the system does not report it; the same for FilesAllowed
	FilesAllowed int64         `json:"files_allowed"`
	Certificates []Certificate `json:"certificates"`
	Backup       Backup        `json:"backup"`
	Security     *Security     `json:"security"` // null if unknown

	// BackupKeys identifies the keys in its backup.keyFile. The first one encrypts.
	BackupKeys []string `json:"backup_keys,omitempty"`

	// LongestPauseMs is an upper bound for the recent pauses of the process, or 0 if it reports none.
	LongestPauseMs int64 `json:"longest_pause_ms,omitempty"`

	findings    []feature.Finding // of the server's features
	history     *recovery.State   // nil unless it is looking for a leader
	clockOffset *time.Duration    // how far its clock is ahead of the queried server's; nil if unknown
}

// factsResponse is the response to callFacts.
type factsResponse struct {
	*Facts
	Findings []feature.Finding `json:"feature_findings,omitempty"`
	History  *recovery.State   `json:"history,omitempty"`
	ClockMs  int64             `json:"clock_ms,omitempty"` // when the response was sent, in Unix milliseconds
}

// FalseAlarms describes the occasions on which a server's leader, or a leader's quorum, seemed to have failed but was only late.
type FalseAlarms struct {
	Count       int64 `json:"count"`        // since the server started
	LastSeconds int64 `json:"last_seconds"` // time since the last one
	TimeoutMs   int64 `json:"timeout_ms"`   // the server's current wait for a silent leader
}

// Exclusion explains why a server does not vote or serve.
type Exclusion struct {
	Kind   string `json:"kind"`   // a cluster.ExclusionKind
	Reason string `json:"reason"` // includes the remedy
	// Command resolves the exclusion. It is absent if the exclusion may end by itself, or if the remedy is not a command.
	Command string `json:"command,omitempty"`
}

// UnresolvedName is a member's host name that a server cannot resolve.
type UnresolvedName struct {
	Server messages.ServerID `json:"server"`
	Host   string            `json:"host"`
	Cached bool              `json:"cached"` // the last known addresses are used until the reporting server restarts
}

// Outage explains why a member has stopped serving, or has failed to start.
type Outage struct {
	Seconds     int64             `json:"seconds"`      // time since the first role ended
	Failures    int               `json:"failures"`     // consecutive attempts to lead or follow that ended before the member served
	LastSeconds int64             `json:"last_seconds"` // time since the last role ended
	Leader      messages.ServerID `json:"leader"`       // the leader of that role
	Reason      string            `json:"reason"`       // why that role ended
	Cause       string            `json:"cause"`        // different_data, quorum_port, or empty for any other reason
}

// Refusal is a server whose connections are refused because of its identity.
type Refusal struct {
	Server     messages.ServerID `json:"server"`
	EnsembleID string            `json:"ensemble_id"` // that server's ensemble id; empty if it has none
	Reason     string            `json:"reason"`
}

// Learner is the leader's view of a server that follows it, or has followed it during this term.
type Learner struct {
	ID          messages.ServerID `json:"id"`
	Connected   bool              `json:"connected"`
	Synced      bool              `json:"synced"`       // it is in the broadcast phase
	Zxid        string            `json:"zxid"`         // the last zxid on its disk; for an observer, the last one sent to it
	LagZxids    int64             `json:"lag_zxids"`    // transactions that it is missing
	LagSeconds  int64             `json:"lag_seconds"`  // age of the oldest missing transaction
	AwaySeconds int64             `json:"away_seconds"` // time since it was last connected
	Silent      bool              `json:"silent"`       // it is connected, but has missed a heartbeat
	DiskFull    bool              `json:"disk_full"`    // it logs no transactions because its disk is full
	// Address is the host:port from which it is connected.
	Address string `json:"address,omitempty"`
	// MemberList has the lines that it requests, if they differ from the membership.
	MemberList string `json:"member_list,omitempty"`
	// RoundTripMs is the recent average time from the leader's heartbeat to the reply. It is absent until that has been measured.
	RoundTripMs float64 `json:"round_trip_ms,omitempty"`
}

// Load is the recent client load on one server.
type Load struct {
	OverSeconds float64 `json:"over_seconds"` // length of the measurement window; 0 if the server has just started
	Reads       Rate    `json:"reads"`
	Writes      Rate    `json:"writes"`
	Fsyncs      Rate    `json:"fsyncs"` // fsyncs of the transaction log
}

// Totals is a server's work since its start. Two readings with the same StartedMs give its usage in between.
type Totals struct {
	StartedMs int64 `json:"started_ms"` // Unix milliseconds
	AtUs      int64 `json:"at_us"`      // the time of the reading, on the server's monotonic clock
	Writes    int64 `json:"writes"`     // transactions that it has applied
	Fsyncs    int64 `json:"fsyncs"`     // of the transaction log
	// The operating system counts these two for the whole process. They are 0 if it does not.
	CPUUs        int64 `json:"cpu_us"`
	WrittenBytes int64 `json:"written_bytes"`
}

// Rate is the frequency and latency of an operation. The latencies are nil if there were no operations.
type Rate struct {
	PerSecond     float64  `json:"per_second"`
	AverageMillis *float64 `json:"average_ms"`
	P99Millis     *float64 `json:"p99_ms"`
}

// Disk describes the disk space of one of a server's directories.
type Disk struct {
	Holds              string   `json:"holds"` // log, snapshots, or data (both)
	Path               string   `json:"path"`
	UsedBytes          int64    `json:"used_bytes"` // used by this server
	FreeBytes          int64    `json:"free_bytes"`
	Inodes             int64    `json:"inodes,omitempty"`      // absent if the file system has no fixed number of them
	FreeInodes         int64    `json:"free_inodes"`           // valid only with Inodes
	HistorySeconds     int64    `json:"history_seconds"`       // how long the free space has been monitored
	GrowthBytesPerHour *int64   `json:"growth_bytes_per_hour"` // loss of free and reclaimable space; null if the history is too short
	FullInHours        *float64 `json:"full_in_hours"`         // null if usage is not growing or there is no estimate yet
}

// The kinds of certificate files.
const (
	Key         = "key"
	Trust       = "trust" // CA certificates
	Revocations = "revocations"
)

// Certificate describes a certificate file or CRL and when it expires.
type Certificate struct {
	UsedFor string    `json:"used_for"` // clients, members, admin or metrics
	Kind    string    `json:"kind"`
	File    string    `json:"file"`
	Ends    time.Time `json:"ends"`
	// LifetimeSeconds is the validity period, to which the warnings are relative.
	LifetimeSeconds int64 `json:"lifetime_seconds,omitempty"`
}

// Backup is the state of a server's scheduled backups.
type Backup struct {
	Configured   bool       `json:"configured"`
	EverySeconds int64      `json:"every_seconds"` // the backup interval; 0 if backups are not configured
	Failures     int64      `json:"failures"`      // since the server started
	LastGood     *time.Time `json:"last_good"`     // null if there is none yet
}
