package words

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
)

// mntrCounter, mntrSummary and mntrSet each describe a group of mntr keys that are computed the same way. Every key measures what
// ZooKeeper measures under that name. Keys for events that cannot occur in Troupe are omitted.
type (
	mntrCounter struct {
		key   string
		value func(mntrSources) int64
	}
	mntrSummary struct {
		key      string
		detailed bool  // reports other percentiles in addition to the median
		unit     int64 // divisor that converts to ZooKeeper's unit (milliseconds for times)
		read     func(*engine.Metrics) (all, recent engine.SummaryValues)
	}
	// mntrSet has a summary for each server or namespace.
	mntrSet struct {
		key      string
		detailed bool
		unit     int64
		of       func(*engine.Metrics) *engine.SummarySet
	}
	// mntrSources holds the sources of the values.
	mntrSources struct {
		*engine.Metrics
		status *cluster.Status // all zero on a standalone server
	}
)

func counted(of func(*engine.Metrics) *engine.Counter) func(mntrSources) int64 {
	return func(s mntrSources) int64 { return of(s.Metrics).Load() }
}

type readSummary = func(*engine.Metrics) (all, recent engine.SummaryValues)

func observed(of func(*engine.Metrics) *engine.Summary) readSummary {
	return func(m *engine.Metrics) (all, recent engine.SummaryValues) { return of(m).Values(), of(m).Recent() }
}

// once returns a summary with a single observation, for values that are measured once at startup.
func once(of func(*engine.Metrics) int64) readSummary {
	return func(m *engine.Metrics) (all, recent engine.SummaryValues) {
		v := of(m)
		all = engine.SummaryValues{Min: v, Max: v, Sum: v, Count: 1, Avg: float64(v), P50: v, P90: v, P95: v, P99: v, P999: v}
		return all, all
	}
}

var mntrCounters = append([]mntrCounter{
	{"bytes_received_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.BytesReceived })},
	{"commit_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.CommitsDecided })},
	{"connection_drop_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.ConnDropped })},
	{"connection_rejected", counted(func(m *engine.Metrics) *engine.Counter { return &m.ConnRejected })},
	{"connection_request_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.ConnRequests })},
	{"connection_revalidate_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.ConnRevalidate })},
	{"diff_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.DiffSyncs })},
	{"digest_mismatches_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.OtherHistory })},
	{"ensemble_auth_fail", counted(func(m *engine.Metrics) *engine.Counter { return &m.EnsembleAuthFail })},
	{"ensemble_auth_skip", counted(func(m *engine.Metrics) *engine.Counter { return &m.EnsembleAuthSkip })},
	{"ensemble_auth_success", counted(func(m *engine.Metrics) *engine.Counter { return &m.EnsembleAuthSuccess })},
	{"insecure_admin_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.InsecureAdmin })},
	{"large_requests_rejected", counted(func(m *engine.Metrics) *engine.Counter { return &m.LargeRejected })},
	{"learner_commit_received_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.LearnerCommits })},
	{"learner_proposal_received_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.LearnerProposals })},
	{"looking_count", func(s mntrSources) int64 { return s.status.Looking }},
	{"outstanding_changes_queued", counted(func(m *engine.Metrics) *engine.Counter { return &m.OutstandingQueued })},
	{"outstanding_changes_removed", counted(func(m *engine.Metrics) *engine.Counter { return &m.OutstandingRemoved })},
	{"prep_processor_request_queued", counted(func(m *engine.Metrics) *engine.Counter { return &m.PrepRequests })},
	{"proposal_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.Proposals })},
	{"quit_leading_due_to_disloyal_voter", counted(func(m *engine.Metrics) *engine.Counter { return &m.QuitLeading })},
	{"request_commit_queued", counted(func(m *engine.Metrics) *engine.Counter { return &m.Commits })},
	{"request_throttle_wait_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.RequestStalls })},
	{"response_bytes", counted(func(m *engine.Metrics) *engine.Counter { return &m.BytesSent })},
	{"restore_error_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.RestoreErrors })},
	{"restore_rate_limited_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.RestoresLimited })},
	{"revalidate_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.Revalidate })},
	{"sessionless_connections_expired", counted(func(m *engine.Metrics) *engine.Counter { return &m.SessionlessExpired })},
	{"snap_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.SnapSyncs })},
	{"snapshot_error_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.SnapshotErrors })},
	{"snapshot_rate_limited_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.BackupsLimited })},
	{"stale_replies", counted(func(m *engine.Metrics) *engine.Counter { return &m.StaleReplies })},
	{"stale_requests", counted(func(m *engine.Metrics) *engine.Counter { return &m.StaleRequests })},
	{"stale_requests_dropped", counted(func(m *engine.Metrics) *engine.Counter { return &m.StaleDropped })},
	{"stale_sessions_expired", counted(func(m *engine.Metrics) *engine.Counter { return &m.StaleSessionsExpired })},
	{"sync_processor_request_queued", func(s mntrSources) int64 { return s.SyncBatch.Values().Sum }},
	{"throttled_ops", counted(func(m *engine.Metrics) *engine.Counter { return &m.ThrottledOps })},
	{"tls_handshake_exceeded", counted(func(m *engine.Metrics) *engine.Counter { return &m.HandshakesExceeded })},
	{"ttl_node_created_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.TTLNodesCreated })},
	{"ttl_node_deleted_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.TTLNodesDeleted })},
	{"unrecoverable_error_count", counted(func(m *engine.Metrics) *engine.Counter { return &m.PipelineRebuilds })},
	{"unsuccessful_handshake", counted(func(m *engine.Metrics) *engine.Counter { return &m.HandshakesFailed })},
	{"watch_bytes", counted(func(m *engine.Metrics) *engine.Counter { return &m.WatchBytes })},
}, opCounters()...)

// Divisors that convert a summary's values to ZooKeeper's unit, which for times is milliseconds.
const (
	unscaled = 1
	inMicros = 1000
)

var mntrSummaries = []mntrSummary{
	{"close_session_prep_time", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.PrepCloseTime })},
	{"commit_commit_proc_req_queued", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.CommitsQueued })},
	{"commit_process_time", false, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.CommitTime })},
	{"commit_propagation_latency", true, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.CommitPropagation })},
	{"connection_token_deficit", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.TokenDeficit })},
	{"dbinittime", false, unscaled, once(func(m *engine.Metrics) int64 { return m.StartLoadMs.Load() + m.StartReplayMs.Load() })},
	{"election_time", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ElectionTime })},
	{"follower_sync_time", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.FollowerSyncTime })},
	{"fsynctime", false, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.FsyncTime })},
	{"inflight_diff_count", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.DiffsInFlight })},
	{"inflight_snap_count", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SnapsInFlight })},
	{"jvm_pause_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.PauseTime })},
	{"leader_unavailable_time", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.LeaderUnavailableTime })},
	{"learner_request_processor_queue_size", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.LearnerQueue })},
	{"local_write_committed_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.LocalCommitTime })},
	{"node_changed_watch_count", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.NodeChangedWatches })},
	{"node_children_watch_count", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.NodeChildrenWatches })},
	{"node_created_watch_count", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.NodeCreatedWatches })},
	{"node_deleted_watch_count", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.NodeDeletedWatches })},
	{"observer_sync_time", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ObserverSyncTime })},
	{"pending_session_queue_size", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SessionsWaiting })},
	{"prep_process_time", false, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.PrepTime })},
	{"prep_processor_queue_size", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.PrepQueue })},
	{"prep_processor_queue_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.PrepQueueTime })},
	{"propagation_latency", true, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.PropagationLatency })},
	{"proposal_ack_creation_latency", true, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ProposalAckLatency })},
	{"proposal_latency", true, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ProposalLatency })},
	{"proposal_process_time", false, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.ProposeTime })},
	{"quorum_ack_latency", true, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.QuorumAckLatency })},
	{"read_commit_proc_issued", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadsPassed })},
	{"read_commit_proc_req_queued", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadsQueued })},
	{"read_commitproc_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadCommitTime })},
	{"read_final_proc_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadFinalTime })},
	{"readlatency", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadLatency })},
	{"reads_after_write_in_session_queue", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadsBehindWrite })},
	{"reads_issued_from_session_queue", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.ReadsReleased })},
	{"request_throttle_queue_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.ThrottleQueue })},
	{"requests_in_session_queue", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SessionQueue })},
	{"restore_time", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.RestoreTime })},
	{"server_write_committed_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.ForeignCommitTime })},
	{"session_queues_drained", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SessionsReleased })},
	{"snapshottime", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SnapshotTime })},
	{"startup_snap_load_time", false, unscaled, once(func(m *engine.Metrics) int64 { return m.StartLoadMs.Load() })},
	{"startup_txns_load_time", false, unscaled, once(func(m *engine.Metrics) int64 { return m.StartReplayMs.Load() })},
	{"startup_txns_loaded", false, unscaled, once(func(m *engine.Metrics) int64 { return m.StartReplayed.Load() })},
	{"sync_process_time", false, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.SyncTime })},
	{"sync_processor_batch_size", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SyncBatch })},
	{
		"sync_processor_queue_and_flush_time_ms", true, inMicros,
		observed(func(m *engine.Metrics) *engine.Summary { return &m.SyncTotalTime }),
	},
	{"sync_processor_queue_flush_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.FsyncTime })},
	{"sync_processor_queue_size", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.SyncQueue })},
	{"sync_processor_queue_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.SyncQueueTime })},
	{"unavailable_time", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.UnavailableTime })},
	{"updatelatency", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.UpdateLatency })},
	{
		"write_batch_time_in_commit_processor", false, inMicros,
		observed(func(m *engine.Metrics) *engine.Summary { return &m.CommitWritesTime }),
	},
	{"write_commit_proc_issued", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.CommitsQueued })},
	{"write_commit_proc_req_queued", false, unscaled, observed(func(m *engine.Metrics) *engine.Summary { return &m.WritesQueued })},
	{"write_commitproc_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.WriteCommitTime })},
	{"write_final_proc_time_ms", true, inMicros, observed(func(m *engine.Metrics) *engine.Summary { return &m.WriteFinalTime })},
}

var mntrSets = []mntrSet{
	{"ack_latency", true, unscaled, func(m *engine.Metrics) *engine.SummarySet { return &m.AckLatency }},
	{"learner_handler_qp_size", false, unscaled, func(m *engine.Metrics) *engine.SummarySet { return &m.LearnerPackets }},
	{"learner_handler_qp_time_ms", true, inMicros, func(m *engine.Metrics) *engine.SummarySet { return &m.LearnerPacketTime }},
	{"read_per_namespace", false, unscaled, func(m *engine.Metrics) *engine.SummarySet { return &m.NamespaceReads }},
	{"write_per_namespace", false, unscaled, func(m *engine.Metrics) *engine.SummarySet { return &m.NamespaceWrites }},
}
