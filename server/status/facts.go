package status

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/recovery"
)

// State is what a server does at the moment.
type State string

// The states of servers that answer. They are the words of ZooKeeper's srvr and mntr.
const (
	Leader     State = "leader"
	Follower   State = "follower"
	Observer   State = "observer"
	Standalone State = "standalone"
	ReadOnly   State = "read-only" // it looks for a leader, and serves reads meanwhile
	Looking    State = "looking"
)

// Away is the state of a member that neither answers nor follows the leader; Unknown of one that doesn't answer, when nobody can tell
// whether it follows.
const (
	Away    State = "away"
	Unknown State = "unknown"
)

// Facts are what one server tells of itself. A number that can't be had is null in JSON.
type Facts struct {
	ID                  messages.ServerID `json:"id"`                    // 0: it runs alone
	Host                string            `json:"host"`                  // name of its machine
	ClientAddress       string            `json:"client_address"`        // host:port; "": there is none
	SecureClientAddress string            `json:"secure_client_address"` // the same for the port for TLS alone
	AdminAddress        string            `json:"admin_address"`         // host:port for HTTP; "": there is none
	Release             string            `json:"release"`               // of Troupe
	Commit              string            `json:"commit"`                // that it was built from; "" if unknown
	Version             string            `json:"version"`               // all of this in one text, with ZooKeeper's
	UptimeSeconds       int64             `json:"uptime_seconds"`

	State        State             `json:"state"`
	StateSeconds int64             `json:"state_seconds"` // how long it has lasted
	Serving      bool              `json:"serving"`       // clients are served
	Responsive   bool              `json:"responsive"`    // its request pipeline answers, or nothing is served
	Phase        string            `json:"phase"`         // election, discovery, synchronization or broadcast; "" if it runs alone
	Leader       messages.ServerID `json:"leader"`        // whom it follows, itself if it leads; 0: nobody
	Epoch        uint32            `json:"epoch"`
	Zxid         string            `json:"zxid"`       // of the last transaction in its tree: 0x and hexadecimal digits
	Membership   string            `json:"membership"` // in effect, in the form of /zookeeper/config; "" if it runs alone
	Learners     []Learner         `json:"learners"`   // of a leader: who follows it, and who did

	EnsembleID      string                  `json:"ensemble_id"`      // 16 hexadecimal digits; "": it has none yet
	Excluded        *Exclusion              `json:"excluded"`         // null unless it is kept from voting or serving
	Refusals        []Refusal               `json:"refusals"`         // servers that it is refusing because of their identity
	SecondLeaders   []recovery.SecondLeader `json:"second_leaders"`   // servers that a recovery gave up and that serve clients
	ExpectedVoters  int                     `json:"expected_voters"`  // see Collector.ExpectedVoters
	AwaitsBootstrap bool                    `json:"awaits_bootstrap"` // it has bootstrapExpect, and has never had a leader

	Following *Following `json:"following"` // the ZooKeeper ensemble that it is to take over from; null: none

	Znodes              int64  `json:"znodes"`
	DataBytes           int64  `json:"data_bytes"` // of paths and data, as ZooKeeper counts them
	Ephemerals          int64  `json:"ephemerals"`
	Sessions            int64  `json:"sessions"`
	Watches             *int64 `json:"watches"`
	Connections         int64  `json:"connections"`
	OutstandingRequests int64  `json:"outstanding_requests"`

	Load         Load          `json:"load"`
	Disks        []Disk        `json:"disks"`
	LogFull      bool          `json:"log_full"`     // the log has no free space: the server acknowledges no writes
	MemoryBytes  int64         `json:"memory_bytes"` // that the process has from the system
	FilesOpen    int64         `json:"files_open"`   // -1 where the system doesn't tell, as the next
	FilesAllowed int64         `json:"files_allowed"`
	Certificates []Certificate `json:"certificates"`
	Backup       Backup        `json:"backup"`
}

// Exclusion explains why a server does not vote or serve.
type Exclusion struct {
	Kind   string `json:"kind"`   // a cluster.ExclusionKind
	Reason string `json:"reason"` // includes the remedy
}

// Refusal is a server whose connections are refused because of its identity.
type Refusal struct {
	Server     messages.ServerID `json:"server"`
	EnsembleID string            `json:"ensemble_id"` // of that server; "": it has none
	Reason     string            `json:"reason"`
}

// Learner is what a leader knows of a server that follows it, or has done so under this leader.
type Learner struct {
	ID          messages.ServerID `json:"id"`
	Connected   bool              `json:"connected"`
	Synced      bool              `json:"synced"`       // it takes part in the broadcast
	Zxid        string            `json:"zxid"`         // the last that it has on disk; of an observer: that it was sent
	LagZxids    int64             `json:"lag_zxids"`    // transactions that it hasn't yet
	LagSeconds  int64             `json:"lag_seconds"`  // since when the leader has had the first of these
	AwaySeconds int64             `json:"away_seconds"` // since it was last connected
}

// Load is what clients of one server asked for in the last seconds.
type Load struct {
	OverSeconds float64 `json:"over_seconds"` // the time that the figures are about; 0: the server has just started
	Reads       Rate    `json:"reads"`
	Writes      Rate    `json:"writes"`
	Fsyncs      Rate    `json:"fsyncs"` // of the transaction log
}

// Rate is how often something happened, and how long it took. Without any there are no times.
type Rate struct {
	PerSecond     float64  `json:"per_second"`
	AverageMillis *float64 `json:"average_ms"`
	P99Millis     *float64 `json:"p99_ms"`
}

// Disk is the room for one folder of a server.
type Disk struct {
	Holds              string   `json:"holds"` // log, snapshots, or data: both
	Path               string   `json:"path"`
	UsedBytes          int64    `json:"used_bytes"` // by this server
	FreeBytes          int64    `json:"free_bytes"`
	HistorySeconds     int64    `json:"history_seconds"`       // how long the free room has been watched
	GrowthBytesPerHour *int64   `json:"growth_bytes_per_hour"` // what is lost of it, whoever takes it; null: the history is too short
	FullInHours        *float64 `json:"full_in_hours"`         // null: it doesn't get fuller, or nobody knows yet
}

// The kinds of certificates.
const (
	Key         = "key"
	Trust       = "trust" // authorities
	Revocations = "revocations"
)

// Certificate is a file with certificates, or with revoked ones, that ends.
type Certificate struct {
	UsedFor string    `json:"used_for"` // clients, members, admin or metrics
	Kind    string    `json:"kind"`
	File    string    `json:"file"`
	Ends    time.Time `json:"ends"`
}

// Backup is what a server knows of its scheduled backups.
type Backup struct {
	Configured   bool       `json:"configured"`
	EverySeconds int64      `json:"every_seconds"` // the time between two; 0 if none are configured
	Failures     int64      `json:"failures"`      // since the server's start
	LastGood     *time.Time `json:"last_good"`     // null: there is none yet
}
