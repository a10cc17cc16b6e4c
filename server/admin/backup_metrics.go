package admin

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/server/feature"
)

// startBackupMetrics exports the metrics of scheduled backups, if a schedule is configured.
func (a *Server) startBackupMetrics() (feature.Parts, error) {
	env := a.env
	if env.LastBackup == nil {
		return feature.Parts{}, nil
	}
	return feature.Parts{Metrics: []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: feature.Namespace, Name: "backup_last_success_timestamp_seconds",
			Help: "Unix time of the newest backup in backup.dir, or 0 if there is none. The leader saves the backups, so use the maximum across " +
				"all members.",
		}, func() float64 {
			at, ok := env.LastBackup()
			if !ok {
				return 0
			}
			return float64(at.UnixMilli()) / 1000
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: feature.Namespace, Name: "backup_reclaimable_bytes",
			Help: "Space on the file system of the transaction log that backup.dir gives back when the data needs it.",
		}, func() float64 {
			bytes, _ := env.Reclaimable(false)
			return float64(bytes)
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: feature.Namespace, Name: "backup_failures_total", Help: "Scheduled backups that failed. Each one is retried.",
		}, func() float64 { return float64(env.BackupFailures()) }),
	}}, nil
}
