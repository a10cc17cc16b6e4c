package admin

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/server/admin/command"
)

// backupMetrics returns the metrics of scheduled backups, or nil if no schedule is configured.
func backupMetrics(env *command.Environment) []prometheus.Collector {
	if env.LastBackup == nil {
		return nil
	}
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: metricsNamespace, Name: "backup_last_success_timestamp_seconds",
			Help: "Unix time of the newest backup in backup.dir, or 0 if there is none. The leader saves the backups, so use the maximum across " +
				"all members.",
		}, func() float64 {
			at, ok := env.LastBackup()
			if !ok {
				return 0
			}
			return float64(at.UnixMilli()) / 1000
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: metricsNamespace, Name: "backup_failures_total", Help: "Scheduled backups that failed. Each one is retried.",
		}, func() float64 { return float64(env.BackupFailures()) }),
	}
}
