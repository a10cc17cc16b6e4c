package admin

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// ensembleMetrics are exported only by members of an ensemble. Their values come from the same cluster.Status that the admin commands
// read.
var ensembleMetrics = []metricRow{
	ensembleGauge("ensemble_leading", "1 on the leader, 0 on other servers.", func(s cluster.Status) float64 {
		return oneIf(s.State == messages.Leading)
	}),
	ensembleGauge("ensemble_looking", "1 while this server is in leader election, 0 otherwise.", func(s cluster.Status) float64 {
		return oneIf(s.State == messages.Looking)
	}),
	ensembleGauge("ensemble_established", "1 while this server is in Zab's broadcast phase, 0 otherwise.",
		func(s cluster.Status) float64 { return oneIf(s.Phase == zab.PhaseBroadcast) }),
	ensembleGauge("ensemble_leader_id", "Id of this server's leader (its own id on the leader), or 0 during an election.",
		func(s cluster.Status) float64 { return float64(s.Leader) }),
	ensembleGauge("ensemble_epoch", "Epoch of the leader.", func(s cluster.Status) float64 { return float64(s.Epoch) }),
	ensembleGauge("ensemble_voters", "Number of voting members.", func(s cluster.Status) float64 {
		return float64(len(s.Members.Voters()))
	}),
	gauge("ensemble_voters_expected", "Expected number of voters: the higher of bootstrapExpect and the number before a recovery or "+
		"automatic removal. 0 if none of these applies.",
		func(s *metricSources) float64 { return float64(s.env.ExpectedVoters()) }),
	gauge("ensemble_refused_peers", "Servers whose connections are being refused because of their ensemble id or data directory.",
		func(s *metricSources) float64 { return float64(len(s.env.Refusals())) }),
	gauge("ensemble_second_leaders", "Servers that a recovery removed but that still serve clients under another leader.",
		func(s *metricSources) float64 { return float64(s.env.SecondLeaders()) }),
	gauge("ensemble_stage_differences", "Differences in enforcing stages and durable consumers between this server and the leader, or on "+
		"the leader between any members.",
		func(s *metricSources) float64 { all, _ := s.env.StageDifferences(); return float64(all) }),
	gauge("ensemble_leader_missing_stages", "Enforcing stages and durable consumers that the leader lacks, as far as this server knows.",
		func(s *metricSources) float64 { _, missing := s.env.StageDifferences(); return float64(missing) }),
	ensembleGauge("ensemble_observers", "Number of observers.", func(s cluster.Status) float64 {
		return float64(len(s.Members.Observers()))
	}),
	ensembleGauge("ensemble_learners", "Learners connected to this leader.", func(s cluster.Status) float64 {
		return float64(len(s.Learners))
	}),
	ensembleGauge("ensemble_followers_synced", "Followers that are in sync with this leader.", func(s cluster.Status) float64 {
		followers, _, _ := s.Synced()
		return float64(followers)
	}),
	ensembleGauge("ensemble_observers_synced", "Observers that are in sync with this leader.", func(s cluster.Status) float64 {
		_, _, observers := s.Synced()
		return float64(observers)
	}),
	ensembleGauge("ensemble_election_last_seconds", "Duration of the last leader election.", func(s cluster.Status) float64 {
		return float64(s.Elections.Last) / 1000
	}),
	{
		desc: metricDesc("ensemble_lookings_total", "Number of times this server has entered leader election."),
		kind: prometheus.CounterValue, value: func(s *metricSources) float64 { return float64(s.status.Looking) },
	},
	{
		desc: metricDesc("ensemble_false_alarms_total", "Number of times that the leader, or on the leader a quorum, seemed to have failed "+
			"but was only late."),
		kind: prometheus.CounterValue, value: func(s *metricSources) float64 { return float64(s.status.FalseAlarms) },
	},
	ensembleGauge("ensemble_leader_timeout_seconds", "Current wait for a silent leader: failover.leaderTimeout, or more after false alarms. "+
		"0 if this server has it turned off. Under a leader without it, syncLimit applies instead.",
		func(s cluster.Status) float64 { return s.LeaderTimeout.Seconds() }),
}

// followingMetrics are exported only while this server follows a ZooKeeper ensemble.
var followingMetrics = []metricRow{
	ensembleGauge("following_leader_found", "1 while this server is in sync with the leader of the ZooKeeper ensemble that it follows, 0 "+
		"otherwise.",
		func(s cluster.Status) float64 { return oneIf(s.Following.Phase == zookeeper.PhaseFollowing) }),
	ensembleGauge("following_behind", "Transactions by which this server lags behind the ZooKeeper leader.",
		func(s cluster.Status) float64 { return float64(s.Following.Behind()) }),
	ensembleGauge("following_writes_waiting", "Writes from this server's clients that are waiting for a reply from the ZooKeeper leader.",
		func(s cluster.Status) float64 { return float64(s.Following.Waiting) }),
}

func ensembleGauge(name, help string, value func(cluster.Status) float64) metricRow {
	return gauge(name, help, func(s *metricSources) float64 { return value(s.status) })
}

var (
	ensembleInfoDesc = metricDesc("ensemble_info", "Always 1. The label is the id of this server's ensemble. Absent until the server has an "+
		"ensemble id.",
		"ensemble_id")
	excludedDesc = metricDesc("member_excluded", "1 while this server is excluded from voting or serving for the reason in the label.",
		"server", "reason")
)

// collectExclusions exports one series for each kind of exclusion.
func collectExclusions(ch chan<- prometheus.Metric, s cluster.Status) {
	for _, kind := range []cluster.ExclusionKind{
		cluster.ExcludedNewDirectory, cluster.ExcludedReplaced, cluster.ExcludedOlderEnsemble, cluster.ExcludedDigest,
		cluster.ExcludedStandaloneData, cluster.ExcludedDamaged,
	} {
		excluded := s.Excluded != nil && s.Excluded.Kind == kind
		ch <- series(excludedDesc, prometheus.GaugeValue, oneIf(excluded), strconv.Itoa(int(s.ID)), string(kind))
	}
}
