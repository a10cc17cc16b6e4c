package admin

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
)

// The tables in this file define Troupe's own metrics. Each row gives the name, the help text and the source of the value. A name ends
// with the metric's unit. Totals that an operator can reset with the four-letter word srst are still exported as counters, because
// Prometheus handles counter resets.

var (
	buildInfoDesc = metricDesc("build_info", "Always 1. The labels hold this server's version "+
		"information.", "version", "zookeeper", "commit", "go")
	sizeDesc        = metricDesc("disk_used_bytes", "Disk space used, by kind of file.", "kind")
	freeDesc        = metricDesc("disk_free_bytes", "Free space on the file system of the transaction log.")
	certificateDesc = metricDesc("certificate_expiry_timestamp_seconds",
		"Unix time at which the certificate, CA certificate or CRL in a file expires.", "used_for", "file")
	lifetimeDesc = metricDesc("certificate_lifetime_seconds",
		"Validity period of the certificate, CA certificate or CRL in a file.", "used_for", "file")
	watchesDesc = metricDesc("watches", "Active watches of all kinds.")
	firedDesc   = metricDesc("watches_fired", "Watches fired per change, by event type.", "event")
	partDesc    = metricDesc("write_part_seconds", "Latency breakdown of writes from this server's clients, measured on the slowest write "+
		"of each batch. Parts: prep (until the write is validated or, on a learner, until the leader's proposal arrives), propose (until it "+
		"is sent to the log), log (until its fsync starts), fsync, commit (until this server learns that a quorum has it), apply (until it is "+
		"in the tree), reply (until the reply is written to the socket).", "part")
	closedDesc = metricDesc("connections_closed_total", "Client connections that have ended, by reason.", "reason")
	endedDesc  = metricDesc("sessions_ended_total", "Sessions that have ended, by reason. Each is counted on one member.", "reason")
	errorsDesc = metricDesc("request_errors_total", "Replies with an error, by ZooKeeper's error code and its meaning. A failed multi counts "+
		"with the code of its failed operation.", "code", "error")
	busyDesc = metricDesc("actor_busy_seconds_total", "Sampled time for which each kind of actor has kept an event loop busy. It includes "+
		"CPU time and blocking; for the sync actor it is mostly fsync time.", "actor")
)

var serverMetrics = []metricRow{
	gauge("serving", "1 while the server is serving clients, 0 otherwise.", func(s *metricSources) float64 {
		return oneIf(s.env.View() != nil)
	}),
	gauge("uptime_seconds", "Time since this server was started.", func(s *metricSources) float64 {
		return s.env.Uptime().Seconds()
	}),
	gauge("connections", "Open client connections.", func(s *metricSources) float64 {
		return float64(s.env.Runtime.Conns.Len())
	}),
	gauge("tls_handshakes", "Client TLS handshakes in progress.", func(s *metricSources) float64 {
		return float64(s.env.TLSHandshakes())
	}),
	gauge("requests_outstanding", "Requests that have been read but not yet replied to.", func(s *metricSources) float64 {
		return float64(max(s.env.Runtime.Outstanding(), 0))
	}),
	gauge("disk_full", "1 while writes are rejected because the transaction log's disk is nearly full, 0 otherwise.",
		func(s *metricSources) float64 { return oneIf(s.metrics.DiskFull.Load()) }),
	gauge("disk_stalled", "1 while a disk operation has been in progress for longer than syncLimit (for snapshots and reads, initLimit), "+
		"0 otherwise.", func(s *metricSources) float64 {
		stall := s.env.Runtime.DiskStall()
		return oneIf(stall.Stalled || stall.BackgroundStalled)
	}),
	gauge("disk_oldest_operation_seconds", "Age of the oldest disk operation in progress, or 0 if there is none.",
		func(s *metricSources) float64 {
			stall := s.env.Runtime.DiskStall()
			return max(stall.Age, stall.BackgroundAge).Seconds()
		}),
	gauge("snapshot_last_timestamp_seconds", "Unix time at which the newest snapshot was written, or 0 if there is none.",
		func(s *metricSources) float64 {
			_, written, ok := s.env.LastSnap()
			if !ok {
				return 0
			}
			return float64(written.UnixMilli()) / 1000
		}),
	gauge("snapshot_last_zxid", "Zxid of the last transaction in the newest snapshot, or 0 if there is none.",
		func(s *metricSources) float64 {
			zxid, _, _ := s.env.LastSnap()
			return float64(zxid)
		}),
	gauge("recovery_snapshot_seconds", "Time taken to load the snapshot when the state was last recovered from disk.",
		func(s *metricSources) float64 { return float64(s.metrics.StartLoadMs.Load()) / 1000 }),
	gauge("recovery_log_seconds", "Time taken to replay the log when the state was last recovered from disk.",
		func(s *metricSources) float64 { return float64(s.metrics.StartReplayMs.Load()) / 1000 }),
	gauge("recovery_log_transactions", "Transactions replayed when the state was last recovered from disk.",
		func(s *metricSources) float64 { return float64(s.metrics.StartReplayed.Load()) }),
}

var treeMetrics = []metricRow{
	gauge("znodes", "Nodes in the tree. Like ZooKeeper's znode_count, it counts the root twice.",
		func(s *metricSources) float64 { return float64(s.facts.Nodes) }),
	gauge("ephemerals", "Ephemeral nodes in the tree.", func(s *metricSources) float64 { return float64(s.facts.Ephemerals) }),
	gauge("sessions", "Open sessions.", func(s *metricSources) float64 { return float64(s.facts.Sessions) }),
	gauge("tree_data_bytes", "Total size of all paths and data.", func(s *metricSources) float64 { return float64(s.facts.Bytes) }),
	gauge("tree_memory_bytes", "Memory that the tree's nodes, values, ACLs, sessions and index take.",
		func(s *metricSources) float64 { return float64(s.facts.Memory) }),
	gauge("tree_memory_limit_bytes", "Lowest maxTreeMemory of this server and the voters, or 0 if there is no limit.",
		func(s *metricSources) float64 { return float64(s.facts.Limit.Bytes) }),
	gauge("zxid_epoch", "Epoch (upper 32 bits) of the last applied zxid.",
		func(s *metricSources) float64 { return float64(s.facts.Zxid.Epoch()) }),
	gauge("zxid_counter", "Counter (lower 32 bits) of the last applied zxid.",
		func(s *metricSources) float64 { return float64(s.facts.Zxid.Counter()) }),
}

// actorMetrics exports the counters of engine.Metrics.
var actorMetrics = []metricRow{
	counter("requests_received_total", "Client requests received, including pings and four-letter words.",
		func(m *engine.Metrics) *engine.Counter { return &m.PacketsReceived }),
	counter("replies_sent_total", "Replies sent to clients, including those to four-letter words.",
		func(m *engine.Metrics) *engine.Counter { return &m.PacketsSent }),
	counter("received_bytes_total", "Bytes read from clients.",
		func(m *engine.Metrics) *engine.Counter { return &m.BytesReceived }),
	counter("sent_bytes_total", "Bytes written to clients.",
		func(m *engine.Metrics) *engine.Counter { return &m.BytesSent }),
	counter("session_requests_total", "Client handshakes, for both new and resumed sessions.",
		func(m *engine.Metrics) *engine.Counter { return &m.ConnRequests }),
	counter("connections_rejected_total", "Connections rejected on accept (maxClientCnxns, maxCnxns, open file limit, not serving).",
		func(m *engine.Metrics) *engine.Counter { return &m.ConnRejected }),
	counter("sessions_revalidated_total", "Sessions resumed by a reconnecting client.",
		func(m *engine.Metrics) *engine.Counter { return &m.ConnRevalidate }),
	counter("connections_sessionless_closed_total", "Connections closed because they did not open a session in time.",
		func(m *engine.Metrics) *engine.Counter { return &m.SessionlessExpired }),
	counter("tls_handshakes_failed_total", "Failed client TLS handshakes.",
		func(m *engine.Metrics) *engine.Counter { return &m.HandshakesFailed }),
	counter("tls_handshakes_exceeded_total", "TLS handshakes aborted because too many handshakes were waiting for data from their clients.",
		func(m *engine.Metrics) *engine.Counter { return &m.HandshakesExceeded }),
	counter("sessions_expired_total", "Sessions that expired because their client was silent.",
		func(m *engine.Metrics) *engine.Counter { return &m.StaleSessionsExpired }),
	counter("auth_failed_total", "Failed authentications.",
		func(m *engine.Metrics) *engine.Counter { return &m.AuthFailed }),
	counter("auth_missing_total", "Client connections closed for a wrong or missing login.",
		func(m *engine.Metrics) *engine.Counter { return &m.LoginMissing }),
	counter("connections_broken_total", "Connections closed because the client sent invalid frames, stopped reading or lacked permission.",
		func(m *engine.Metrics) *engine.Counter { return &m.BadFrames }),
	counter("requests_oversized_total", "Requests above the size limit (jute.maxbuffer or keeper.maxRequestSize).",
		func(m *engine.Metrics) *engine.Counter { return &m.Oversized }),
	counter("requests_malformed_total", "Requests that could not be decoded.",
		func(m *engine.Metrics) *engine.Counter { return &m.BadRecords }),
	counter("connections_throttled_total", "Times that reading from a connection was paused because too many requests were outstanding.",
		func(m *engine.Metrics) *engine.Counter { return &m.ThrottleWaits }),
	counter("proposals_total", "Transactions created from writes.",
		func(m *engine.Metrics) *engine.Counter { return &m.Proposals }),
	counter("commits_total", "Transactions applied to the tree.",
		func(m *engine.Metrics) *engine.Counter { return &m.Commits }),
	counter("snapshots_total", "Snapshots written.",
		func(m *engine.Metrics) *engine.Counter { return &m.Snapshots }),
	counter("snapshot_errors_total", "Snapshots that could not be written.",
		func(m *engine.Metrics) *engine.Counter { return &m.SnapshotErrors }),
	counter("fsync_slow_total", "Fsyncs of the transaction log that took longer than fsync.warningthresholdms.",
		func(m *engine.Metrics) *engine.Counter { return &m.FsyncSlow }),
	counter("writes_refused_disk_total", "Writes rejected because the disk was full.",
		func(m *engine.Metrics) *engine.Counter { return &m.WritesRejectedDisk }),
	counter("writes_refused_memory_total", "Writes of this server's clients that were rejected because of the tree's memory limit.",
		func(m *engine.Metrics) *engine.Counter { return &m.WritesRejectedMemory }),
	counter("quota_exceeded_total", "Writes that exceeded a quota or were rejected by one.",
		func(m *engine.Metrics) *engine.Counter { return &m.QuotaExceeded }),
	counter("containers_deleted_total", "Empty container nodes and expired TTL nodes that were deleted.",
		func(m *engine.Metrics) *engine.Counter { return &m.ContainersDeleted }),
	counter("watch_path_bytes_total", "Total size of the paths in watch events.",
		func(m *engine.Metrics) *engine.Counter { return &m.WatchBytes }),
	counter("actor_panics_total", "Actor panics, regardless of how they were handled.",
		func(m *engine.Metrics) *engine.Counter { return &m.Panics }),
	counter("actor_messages_unexpected_total", "Messages of a type that the receiving actor does not handle.",
		func(m *engine.Metrics) *engine.Counter { return &m.Unexpected }),
	counter("actor_stops_total", "Actors stopped after a failure that affected no other actor.",
		func(m *engine.Metrics) *engine.Counter { return &m.PrivateStops }),
	counter("actor_restarts_total", "Actors restarted after a failure.",
		func(m *engine.Metrics) *engine.Counter { return &m.ActorRestarts }),
	counter("pipeline_rebuilds_total", "Pipelines rebuilt from disk after a stage failed.",
		func(m *engine.Metrics) *engine.Counter { return &m.PipelineRebuilds }),
}

var summaryMetrics = []summaryRow{
	{desc: metricDesc("request_seconds", "Latency of all requests, from reading the request to sending the reply."), unit: 1e6,
		values: func(m *engine.Metrics) *engine.Summary { return &m.Latency }},
	{desc: metricDesc("read_seconds", "Latency of read requests."), unit: 1e6,
		values: func(m *engine.Metrics) *engine.Summary { return &m.ReadLatency }},
	{desc: metricDesc("write_seconds", "Latency of write requests."), unit: 1e6,
		values: func(m *engine.Metrics) *engine.Summary { return &m.UpdateLatency }},
	{desc: metricDesc("fsync_seconds", "Duration of an fsync of the transaction log."), unit: 1e6,
		values: func(m *engine.Metrics) *engine.Summary { return &m.FsyncTime }},
	{desc: metricDesc("fsync_batch_transactions", "Transactions per fsync."), unit: 1,
		values: func(m *engine.Metrics) *engine.Summary { return &m.SyncBatch }},
	{desc: metricDesc("prep_batch_requests", "Requests per batch at the prep stage."), unit: 1,
		values: func(m *engine.Metrics) *engine.Summary { return &m.PrepQueue }},
	{desc: metricDesc("snapshot_seconds", "Time to write a snapshot."), unit: 1e3,
		values: func(m *engine.Metrics) *engine.Summary { return &m.SnapshotTime }},
	{desc: firedDesc, labels: []string{"created"}, unit: 1,
		values: func(m *engine.Metrics) *engine.Summary { return &m.NodeCreatedWatches }},
	{desc: firedDesc, labels: []string{"deleted"}, unit: 1,
		values: func(m *engine.Metrics) *engine.Summary { return &m.NodeDeletedWatches }},
	{desc: firedDesc, labels: []string{"data_changed"}, unit: 1,
		values: func(m *engine.Metrics) *engine.Summary { return &m.NodeChangedWatches }},
	{desc: firedDesc, labels: []string{"children_changed"}, unit: 1,
		values: func(m *engine.Metrics) *engine.Summary { return &m.NodeChildrenWatches }},
	partOfWrites(timeline.Prep),
	partOfWrites(timeline.Propose),
	partOfWrites(timeline.Log),
	partOfWrites(timeline.Fsync),
	partOfWrites(timeline.Commit),
	partOfWrites(timeline.Apply),
	partOfWrites(timeline.Reply),
}

func partOfWrites(p timeline.Part) summaryRow {
	return summaryRow{desc: partDesc, labels: []string{p.String()}, unit: 1e6,
		values: func(m *engine.Metrics) *engine.Summary { return &m.Timeline.Parts[p] }}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

var _ prometheus.Collector = (*metricsCollector)(nil)
