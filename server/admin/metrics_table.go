package admin

import (
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/engine/timeline"
)

// The tables in this file and the tags of engine.Metrics define Troupe's own metrics. Each row gives the name, the help text and the
// source of the value. A name ends with the metric's unit. Totals that an operator can reset with the four-letter word srst are still
// exported as counters, because Prometheus handles counter resets.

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
		func(s *metricSources) float64 { return float64(s.env.MemoryLimit()) }),
	gauge("zxid_epoch", "Epoch (upper 32 bits) of the last applied zxid.",
		func(s *metricSources) float64 { return float64(s.facts.Zxid.Epoch()) }),
	gauge("zxid_counter", "Counter (lower 32 bits) of the last applied zxid.",
		func(s *metricSources) float64 { return float64(s.facts.Zxid.Counter()) }),
}

// actorMetrics exports the counters and gauges of engine.Metrics.
var actorMetrics = slices.Concat(
	declaredRows(prometheus.CounterValue, (*engine.Counter).Load),
	declaredRows(prometheus.GaugeValue, (*atomic.Int64).Load),
)

var summaryMetrics = append(declaredSummaries(),
	partOfWrites(timeline.Prep),
	partOfWrites(timeline.Propose),
	partOfWrites(timeline.Log),
	partOfWrites(timeline.Fsync),
	partOfWrites(timeline.Commit),
	partOfWrites(timeline.Apply),
	partOfWrites(timeline.Reply),
)

func declaredRows[T any](kind prometheus.ValueType, load func(*T) int64) (rows []metricRow) {
	for _, f := range engine.MetricFields[T]() {
		if f.Name != "" {
			value := func(s *metricSources) float64 { return float64(load(f.Of(s.metrics))) / float64(f.PerSecond) }
			rows = append(rows, metricRow{desc: declaredDesc(f), kind: kind, value: value})
		}
	}
	return rows
}

func declaredSummaries() (rows []summaryRow) {
	for _, f := range engine.MetricFields[engine.Summary]() {
		if f.Name != "" {
			rows = append(rows, summaryRow{desc: declaredDesc(f), unit: float64(f.PerSecond), values: f.Of})
		}
	}
	return rows
}

func declaredDesc[T any](f engine.MetricField[T]) *prometheus.Desc {
	labels := prometheus.Labels{}
	if f.Label != "" {
		labels[f.Label] = f.LabelValue
	}
	return prometheus.NewDesc(prometheus.BuildFQName(metricsNamespace, "", f.Name), f.Help, nil, labels)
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
