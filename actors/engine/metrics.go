package engine

import (
	"math"
	"reflect"
	"sync/atomic"

	"github.com/troupekeeper/troupe/actors/engine/metric"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
	"github.com/troupekeeper/troupe/messages"
)

// What Metrics consist of.
type (
	// Counter only rises, except when an operator resets it.
	Counter = metric.Counter
	// CounterSet has a Counter for each name that was counted.
	CounterSet = metric.CounterSet
	// Summary keeps minimum, maximum, sum, count and percentiles of observed values.
	Summary = metric.Summary
	// SummarySet has a Summary for each key.
	SummarySet = metric.SummarySet
	// SummaryValues is the state of a Summary at one moment.
	SummaryValues = metric.SummaryValues
)

// Metrics holds what the actors measure. The tags of a field declare how the metrics page and the four-letter word mntr export it:
//
//   - metric is its name on the metrics page, without "troupe_". A Counter is a counter there, a Summary a summary, and an atomic.Int64
//     a gauge. The name of a time ends in "_seconds", and the value is converted.
//   - help is the help text for that name.
//   - label is NAME=VALUE, for fields that share a name and its help text.
//   - mntr lists ZooKeeper's keys for a Counter, a Summary or a SummarySet, separated by spaces. The metrics page has them too. The
//     suffix ",detailed" adds percentiles. A key must measure what ZooKeeper measures under that name.
//   - unit is "us" or "ms", the unit in which a time is recorded.
//
// Each field needs metric or mntr. A field with metric:"-" is not exported, or only by code that reads it by name.
type Metrics struct {
	StageMetrics
	Timeline timeline.Timeline `metric:"-"` // of writes
	Busy     metric.BusyTimes  `metric:"-"` // of actors
	Jobs     Jobs              `metric:"-"`

	// PathObserver, if not nil, is called for each answered operation and each watch event. It is called concurrently, on the path of
	// requests, and must not block.
	PathObserver atomic.Pointer[func(PathTraffic)] `metric:"-"`
	// NewConnObserver and StepObserver are set while a trace needs them.
	NewConnObserver atomic.Pointer[func(*ConnStats) ConnObserver] `metric:"-"`
	StepObserver    atomic.Pointer[StepObserver]                  `metric:"-"`
	// QuotaObserver, if not nil, is called with the path of a hard quota for each write that it rejects. It must not block.
	QuotaObserver atomic.Pointer[func(root string)] `metric:"-"`
	// ClientObserver, if not nil, is called by Notify. It is called concurrently, also under the tree's lock, and must not block.
	ClientObserver atomic.Pointer[func(ClientEvent)] `metric:"-"`

	ConnsClosed    [messages.EndReasons]Counter   `metric:"-"`
	SessionsEnded  [messages.EndStage + 1]Counter `metric:"-"` // each is counted on one server: that of the client, or the one that has decided the end
	Errors         ErrorCounters                  `metric:"-"`
	PauseTime      Summary                        `mntr:"jvm_pause_time_ms,detailed" unit:"us"` // lateness of a periodic timer
	PausedUs       Counter                        `metric:"-"`                                  // total time for which the process did not get a CPU, without short delays
	LongestPauseMs atomic.Int64                   `metric:"-"`                                  // upper bound for the pauses that the status reports at the moment, or 0 if it reports none

	PacketsReceived      Counter    `metric:"requests_received_total" help:"Client requests received, including pings and four-letter words."`
	PacketsSent          Counter    `metric:"replies_sent_total" help:"Replies sent to clients, including those to four-letter words."`
	BytesReceived        Counter    `metric:"received_bytes_total" mntr:"bytes_received_count" help:"Bytes read from clients."`
	BytesSent            Counter    `metric:"sent_bytes_total" mntr:"response_bytes" help:"Bytes written to clients."`
	ConnRequests         Counter    `metric:"session_requests_total" mntr:"connection_request_count" help:"Client handshakes, for both new and resumed sessions."`
	ConnRejected         Counter    `metric:"connections_rejected_total" mntr:"connection_rejected" help:"Connections rejected on accept (maxClientCnxns, maxCnxns, open file limit, not serving)."`
	ConnRevalidate       Counter    `metric:"sessions_revalidated_total" mntr:"connection_revalidate_count" help:"Sessions resumed by a reconnecting client."`
	Revalidate           Counter    `mntr:"revalidate_count"`      // sessions that learners have asked to resume for their clients
	ConnDropped          Counter    `mntr:"connection_drop_count"` // connections that the other side has ended, or that broke
	SessionlessExpired   Counter    `metric:"connections_sessionless_closed_total" mntr:"sessionless_connections_expired" help:"Connections closed because they did not open a session in time."`
	HandshakesFailed     Counter    `metric:"tls_handshakes_failed_total" mntr:"unsuccessful_handshake" help:"Failed client TLS handshakes."`
	HandshakesExceeded   Counter    `metric:"tls_handshakes_exceeded_total" mntr:"tls_handshake_exceeded" help:"TLS handshakes aborted because too many handshakes were waiting for data from their clients."`
	StaleSessionsExpired Counter    `metric:"sessions_expired_total" mntr:"stale_sessions_expired" help:"Sessions that expired because their client was silent."`
	LoginMissing         Counter    `metric:"auth_missing_total" help:"Client connections closed for a wrong or missing login."`
	AuthFailed           Counter    `metric:"auth_failed_total" help:"Failed authentications."`
	InsecureAdmin        Counter    `mntr:"insecure_admin_count"`  // connections without TLS to an admin port that speaks it, too
	EnsembleAuthSuccess  Counter    `mntr:"ensemble_auth_success"` // clients that named this ensemble (scheme "ensemble"), …
	EnsembleAuthFail     Counter    `mntr:"ensemble_auth_fail"`    // … another one, …
	EnsembleAuthSkip     Counter    `mntr:"ensemble_auth_skip"`    // … or none
	BadFrames            Counter    `metric:"connections_broken_total" help:"Connections closed because the client sent invalid frames, stopped reading or lacked permission."`
	BadRecords           Counter    `metric:"requests_malformed_total" help:"Requests that could not be decoded."`
	Commits              Counter    `metric:"commits_total" mntr:"request_commit_queued" help:"Transactions applied to the tree."`
	Proposals            Counter    `metric:"proposals_total" mntr:"proposal_count" help:"Transactions created from writes."`
	CommitsDecided       Counter    `mntr:"commit_count"`                       // commits as the leader or a standalone server
	OtherHistory         Counter    `mntr:"digest_mismatches_count"`            // leaders whose data is not this server's under the same zxid
	QuitLeading          Counter    `mntr:"quit_leading_due_to_disloyal_voter"` // terms of this leader that ended before a quorum had come
	BackupsLimited       Counter    `mntr:"snapshot_rate_limited_count"`        // calls of ZooKeeper's command snapshot that came too soon
	RestoresLimited      Counter    `mntr:"restore_rate_limited_count"`         // calls of its command restore that came too soon
	RestoreErrors        Counter    `mntr:"restore_error_count"`                // failed calls of that command restore
	LearnerProposals     Counter    `mntr:"learner_proposal_received_count"`    // proposals that a follower has got from its leader
	LearnerCommits       Counter    `mntr:"learner_commit_received_count"`      // committed transactions that a learner has heard of
	DiffSyncs            Counter    `mntr:"diff_count"`                         // learners that this leader has sent transactions
	SnapSyncs            Counter    `mntr:"snap_count"`                         // learners that it has sent a snapshot
	PrepRequests         Counter    `mntr:"prep_processor_request_queued"`      // writes that have reached prep
	Snapshots            Counter    `metric:"snapshots_total" help:"Snapshots written."`
	SnapshotErrors       Counter    `metric:"snapshot_errors_total" mntr:"snapshot_error_count" help:"Snapshots that could not be written."`
	FsyncSlow            Counter    `metric:"fsync_slow_total" help:"Fsyncs of the transaction log that took longer than fsync.warningthresholdms."`
	OutstandingQueued    Counter    `mntr:"outstanding_changes_queued"` // changes that entered prep's overlay
	OutstandingRemoved   Counter    `mntr:"outstanding_changes_removed"`
	ThrottleWaits        Counter    `metric:"connections_throttled_total" help:"Times that reading from a connection was paused because too many requests were outstanding."`
	RequestStalls        Counter    `mntr:"request_throttle_wait_count"` // batches of requests that had to wait before a full pipeline
	StaleRequests        Counter    `mntr:"stale_requests"`              // stale requests that were passed on
	StaleDropped         Counter    `mntr:"stale_requests_dropped"`      // stale requests that were dropped before the pipeline
	LargeRejected        Counter    `mntr:"large_requests_rejected"`     // large requests that didn't fit, and whose connections were closed
	Oversized            Counter    `metric:"requests_oversized_total" help:"Requests above the size limit (jute.maxbuffer or keeper.maxRequestSize)."`
	LimitWaits           Counter    `metric:"-"`           // completed waits of connections for a client limit
	ThrottledOps         Counter    `mntr:"throttled_ops"` // requests answered with ErrThrottledOp
	QuotaExceeded        Counter    `metric:"quota_exceeded_total" help:"Writes that exceeded a quota or were rejected by one."`
	QuotaRejected        CounterSet `metric:"-"` // writes beyond a hard quota, by the first name of their paths
	Ops                  OpCounters `metric:"-"`
	TTLNodesCreated      Counter    `mntr:"ttl_node_created_count"`
	TTLNodesDeleted      Counter    `mntr:"ttl_node_deleted_count"`
	ContainersDeleted    Counter    `metric:"containers_deleted_total" help:"Empty container nodes and expired TTL nodes that were deleted."`
	WatchBytes           Counter    `metric:"watch_path_bytes_total" mntr:"watch_bytes" help:"Total size of the paths in watch events."`
	Unexpected           Counter    `metric:"actor_messages_unexpected_total" help:"Messages of a type that the receiving actor does not handle."`
	Panics               Counter    `metric:"actor_panics_total" help:"Actor panics, regardless of how they were handled."`
	DeadLetters          Counter    `metric:"-"`
	PrivateStops         Counter    `metric:"actor_stops_total" help:"Actors stopped after a failure that affected no other actor."`
	ActorRestarts        Counter    `metric:"actor_restarts_total" help:"Actors restarted after a failure."`
	PipelineRebuilds     Counter    `metric:"pipeline_rebuilds_total" mntr:"unrecoverable_error_count" help:"Pipelines rebuilt from disk after a stage failed."`

	ReadLatency           Summary      `metric:"read_seconds" mntr:"readlatency,detailed" unit:"us" help:"Latency of read requests."`
	UpdateLatency         Summary      `metric:"write_seconds" mntr:"updatelatency,detailed" unit:"us" help:"Latency of write requests."`
	Latency               Summary      `metric:"request_seconds" unit:"us" help:"Latency of all requests, from reading the request to sending the reply."`
	FsyncTime             Summary      `metric:"fsync_seconds" mntr:"fsynctime sync_processor_queue_flush_time_ms,detailed" unit:"us" help:"Duration of an fsync of the transaction log."`
	SyncBatch             Summary      `metric:"fsync_batch_transactions" mntr:"sync_processor_batch_size" help:"Transactions per fsync."`
	SnapshotTime          Summary      `metric:"snapshot_seconds" mntr:"snapshottime" unit:"ms" help:"Time to write a snapshot."`
	RestoreTime           Summary      `mntr:"restore_time" unit:"ms"` // of ZooKeeper's command restore
	NodeCreatedWatches    Summary      `metric:"watches_fired" label:"event=created" mntr:"node_created_watch_count" help:"Watches fired per change, by event type."`
	NodeDeletedWatches    Summary      `metric:"watches_fired" label:"event=deleted" mntr:"node_deleted_watch_count" help:"Watches fired per change, by event type."`
	NodeChangedWatches    Summary      `metric:"watches_fired" label:"event=data_changed" mntr:"node_changed_watch_count" help:"Watches fired per change, by event type."`
	NodeChildrenWatches   Summary      `metric:"watches_fired" label:"event=children_changed" mntr:"node_children_watch_count" help:"Watches fired per change, by event type."`
	PrepQueue             Summary      `metric:"prep_batch_requests" mntr:"prep_processor_queue_size" help:"Requests per batch at the prep stage."`
	PrepTime              Summary      `mntr:"prep_process_time" unit:"us"` // of a request
	ElectionTime          Summary      `mntr:"election_time" unit:"ms"`
	FollowerSyncTime      Summary      `mntr:"follower_sync_time" unit:"ms"`                      // to get the leader's history as a follower …
	ObserverSyncTime      Summary      `mntr:"observer_sync_time" unit:"ms"`                      // … or an observer
	ProposalLatency       Summary      `mntr:"proposal_latency,detailed" unit:"ms"`               // from the making of a transaction until a follower has it, …
	ProposalAckLatency    Summary      `mntr:"proposal_ack_creation_latency,detailed" unit:"ms"`  // … until a server acknowledges it, …
	QuorumAckLatency      Summary      `mntr:"quorum_ack_latency,detailed" unit:"ms"`             // … until a quorum has, on the leader, …
	CommitPropagation     Summary      `mntr:"commit_propagation_latency,detailed" unit:"ms"`     // … until a learner hears that it is committed, …
	PropagationLatency    Summary      `mntr:"propagation_latency,detailed" unit:"ms"`            // … until it is in a server's tree
	AckLatency            SummarySet   `mntr:"ack_latency,detailed" unit:"ms"`                    // … until a server acknowledges it, as the leader sees it, by server
	LearnerPackets        SummarySet   `mntr:"learner_handler_qp_size"`                           // messages that waited together to be written to a learner, by server
	LearnerPacketTime     SummarySet   `mntr:"learner_handler_qp_time_ms,detailed" unit:"us"`     // time that they have waited
	SnapsInFlight         Summary      `mntr:"inflight_snap_count"`                               // learners that are sent a snapshot, whenever that changes …
	DiffsInFlight         Summary      `mntr:"inflight_diff_count"`                               // … or transactions
	UnavailableTime       Summary      `mntr:"unavailable_time" unit:"ms"`                        // without a role that serves clients, …
	LeaderUnavailableTime Summary      `mntr:"leader_unavailable_time" unit:"ms"`                 // … of a server that led then
	TokenDeficit          Summary      `mntr:"connection_token_deficit"`                          // tokens missing in the bucket for new connections after each one
	ThrottleQueue         Summary      `mntr:"request_throttle_queue_time_ms,detailed" unit:"us"` // time of requests before the pipeline, where their number is limited
	LastResponseSize      atomic.Int64 `metric:"-"`
	MinResponseSize       atomic.Int64 `metric:"-"`
	MaxResponseSize       atomic.Int64 `metric:"-"`
	LastProposalSize      atomic.Int64 `metric:"-"` // bytes, as the following two; -1 before the first
	MinProposalSize       atomic.Int64 `metric:"-"`
	MaxProposalSize       atomic.Int64 `metric:"-"`
	StartLoadMs           atomic.Int64 `metric:"recovery_snapshot_seconds" unit:"ms" help:"Time taken to load the snapshot when the state was last recovered from disk."`
	StartReplayMs         atomic.Int64 `metric:"recovery_log_seconds" unit:"ms" help:"Time taken to replay the log when the state was last recovered from disk."`
	StartReplayed         atomic.Int64 `metric:"recovery_log_transactions" help:"Transactions replayed when the state was last recovered from disk."`
	LastFsync             LastFsync    `metric:"-"`
	WritesRejectedDisk    Counter      `metric:"writes_refused_disk_total" help:"Writes rejected because the disk was full."`
	WritesRejectedMemory  Counter      `metric:"writes_refused_memory_total" help:"Writes of this server's clients that were rejected because of the tree's memory limit."`
	DiskFull              atomic.Bool  `metric:"-"`
	LocalSessions         atomic.Int64 `metric:"-"` // how many there are at the moment
	dropProbability       atomic.Uint64
}

// OpCounters counts the answered requests of this server's clients for each of ZooKeeper's operations.
type OpCounters [messages.OpWhoAmI - messages.OpCloseSession + 1]Counter

// Of returns the counter of an operation, which must be in the range from OpCloseSession to OpWhoAmI.
func (c *OpCounters) Of(op messages.OpCode) *Counter { return &c[op-messages.OpCloseSession] }

// DropProbability is that with which clients who ask for a session are turned away at random (connection_throttle_freeze_time).
func (m *Metrics) DropProbability() float64 { return math.Float64frombits(m.dropProbability.Load()) }

// SetDropProbability notes it.
func (m *Metrics) SetDropProbability(p float64) { m.dropProbability.Store(math.Float64bits(p)) }

// newMetrics makes an empty set.
func newMetrics() *Metrics {
	m := &Metrics{}
	m.LastResponseSize.Store(-1)
	m.MinResponseSize.Store(-1)
	m.MaxResponseSize.Store(-1)
	m.resetProposals()
	return m
}

func (m *Metrics) resetProposals() {
	m.LastProposalSize.Store(-1)
	m.MinProposalSize.Store(-1)
	m.MaxProposalSize.Store(-1)
}

// ProposalSize notes the size of a leader's proposal. One actor at a time calls it.
func (m *Metrics) ProposalSize(size int64) {
	m.LastProposalSize.Store(size)
	if low := m.MinProposalSize.Load(); low < 0 || size < low {
		m.MinProposalSize.Store(size)
	}
	if size > m.MaxProposalSize.Load() {
		m.MaxProposalSize.Store(size)
	}
}

// ResponseSize notes the size of a reply that carries data.
func (m *Metrics) ResponseSize(size int64) {
	m.LastResponseSize.Store(size)
	if low := m.MinResponseSize.Load(); low < 0 || size < low {
		m.MinResponseSize.Store(size)
	}
	if size > m.MaxResponseSize.Load() {
		m.MaxResponseSize.Store(size)
	}
}

// ResetServer is the effect of the four-letter word srst.
func (m *Metrics) ResetServer() {
	m.PacketsReceived.Store(0)
	m.PacketsSent.Store(0)
	m.FsyncSlow.Store(0)
	m.Latency.Reset()
	m.ReadLatency.Reset()
	m.UpdateLatency.Reset()
	m.LastResponseSize.Store(-1)
	m.MinResponseSize.Store(-1)
	m.MaxResponseSize.Store(-1)
	m.resetProposals()
}

// StageMetrics holds what the stages of a pipeline measure of themselves. Metrics explains the tags. Numbers are those of one batch
// unless the comment says otherwise.
type StageMetrics struct {
	PrepQueueTime Summary `mntr:"prep_processor_queue_time_ms,detailed" unit:"us"` // of a request, from the stage before until prep looks at it
	PrepCloseTime Summary `mntr:"close_session_prep_time,detailed" unit:"us"`      // to list what ends with a session
	ProposeTime   Summary `mntr:"proposal_process_time" unit:"us"`                 // to hand proposals on

	SyncQueue     Summary `mntr:"sync_processor_queue_size"`                                 // transactions that waited for the disk together
	SyncQueueTime Summary `mntr:"sync_processor_queue_time_ms,detailed" unit:"us"`           // of a transaction, until it is written
	SyncTime      Summary `mntr:"sync_process_time" unit:"us"`                               // to write it, without the fsync
	SyncTotalTime Summary `mntr:"sync_processor_queue_and_flush_time_ms,detailed" unit:"us"` // until it is durable

	CommitTime        Summary `mntr:"commit_process_time" unit:"us"`                          // of a batch in the commit stage
	CommitWritesTime  Summary `mntr:"write_batch_time_in_commit_processor" unit:"us"`         // of its transactions
	ReadsQueued       Summary `mntr:"read_commit_proc_req_queued"`                            // reads that were in the stage
	WritesQueued      Summary `mntr:"write_commit_proc_req_queued"`                           // requests of this server's clients that waited for their outcome
	CommitsQueued     Summary `mntr:"commit_commit_proc_req_queued write_commit_proc_issued"` // transactions
	ReadsPassed       Summary `mntr:"read_commit_proc_issued"`                                // reads that had nothing to wait for
	SessionsWaiting   Summary `mntr:"pending_session_queue_size"`                             // sessions with a request in flight, at the outcome of each
	SessionQueue      Summary `mntr:"requests_in_session_queue"`                              // length of a session's queue, whenever it changes
	SessionsReleased  Summary `mntr:"session_queues_drained"`                                 // sessions whose requests got their outcome
	ReadsReleased     Summary `mntr:"reads_issued_from_session_queue"`                        // reads that had waited for those
	ReadsBehindWrite  Summary `mntr:"reads_after_write_in_session_queue"`                     // of them, behind each write
	ReadCommitTime    Summary `mntr:"read_commitproc_time_ms,detailed" unit:"us"`             // of a read in the stage
	WriteCommitTime   Summary `mntr:"write_commitproc_time_ms,detailed" unit:"us"`            // of a write of this server's clients, including the quorum
	LocalCommitTime   Summary `mntr:"local_write_committed_time_ms,detailed" unit:"us"`       // of this server's clients' transactions, since their commit
	ForeignCommitTime Summary `mntr:"server_write_committed_time_ms,detailed" unit:"us"`      // the same for other servers' clients

	ReadFinalTime   Summary    `mntr:"read_final_proc_time_ms,detailed" unit:"us"`  // to answer a read; where reads and writes come together they share the time
	WriteFinalTime  Summary    `mntr:"write_final_proc_time_ms,detailed" unit:"us"` // to apply and answer a write
	NamespaceReads  SummarySet `mntr:"read_per_namespace"`
	NamespaceWrites SummarySet `mntr:"write_per_namespace"` // bytes of path and data of each request, by the first name of its path
	StaleReplies    Counter    `mntr:"stale_replies"`       // requests whose clients had gone when it was their turn

	LearnerQueue Summary `mntr:"learner_request_processor_queue_size"` // requests that reached a learner's request stage together
}

// BeginPeriod lets Summary.Recent forget what is older than the last period. It is called every PeriodSeconds.
func (m *Metrics) BeginPeriod() { beginPeriods(reflect.ValueOf(m).Elem()) }

// PeriodSeconds is how long a period lasts.
const PeriodSeconds = 300

func beginPeriods(v reflect.Value) {
	for i := range v.NumField() {
		if !v.Type().Field(i).IsExported() {
			continue
		}
		switch f := v.Field(i).Addr().Interface().(type) {
		case *Summary:
			f.BeginPeriod()
		case *SummarySet:
			for _, s := range f.Each() {
				s.BeginPeriod()
			}
		case *StageMetrics:
			beginPeriods(v.Field(i))
		case *timeline.Timeline:
			f.BeginPeriod()
		}
	}
}

// WatchSummary returns the summary that counts how many watches one event fires.
func (m *Metrics) WatchSummary(e messages.EventType) *Summary {
	switch e {
	case messages.EventNodeCreated:
		return &m.NodeCreatedWatches
	case messages.EventNodeDeleted:
		return &m.NodeDeletedWatches
	case messages.EventNodeDataChanged:
		return &m.NodeChangedWatches
	}
	return &m.NodeChildrenWatches
}
