package backup

import (
	"cmp"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/monitor"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Start adds the routes, and starts the task that records the timelines.
func (s *Service) Start() feature.Parts {
	return feature.Parts{Stop: s.TrackTimelines(s.env.Runtime), Routes: []feature.Route{
		s.env.Handle(List, feature.Rule{Need: access.Admin, SameOrigin: true}, s.list),
		s.env.HandleRaw(download, feature.DataRule, s.download).EnabledBy("admin.snapshot.enabled", s.env.Config.Admin.SnapshotEnabled),
	}}
}

// StartSchedule starts the backup schedule if backup.dir is set.
func (s *Service) StartSchedule() (feature.Parts, error) {
	env := s.env
	b := env.Config.Backup
	if b.Dir == "" {
		return feature.Parts{}, nil
	}
	every, err := b.Schedule()
	if err != nil {
		return feature.Parts{}, env.Config.Wrong("backup.every", err.Error())
	}
	keep, err := b.Retention()
	if err != nil {
		return feature.Parts{}, env.Config.Wrong("backup.keep", err.Error())
	}
	schedule := NewSchedule(s, ScheduleOptionsOf(env, s.Keys, b.Dir, every, keep))
	s.Schedule = schedule
	var search *feature.Task
	if stored := env.Auth.StoredUsers(); stored != nil {
		wait := &restoreWait{env: env, schedule: schedule}
		stored.AwaitsRestore = wait.awaits
		search = feature.StartTask(env.Runtime, feature.TaskOptions{Name: "backup-search", Interval: searchInterval, Run: wait.search})
	}
	finish := schedule.Start(env.Runtime)
	return feature.Parts{
		Stop: func() { search.Stop(); schedule.Cancel() }, Finish: finish,
		Metrics: schedule.metrics(),
		Findings: func() []feature.Finding {
			return slices.Concat(notRestored(env, schedule.Listed()), schedule.Findings(), shortened(schedule), lockedFiles(schedule))
		},
	}, nil
}

// Findings reports why a schedule fails. That is only a note on a server that does not save the backups at the moment.
func (s *Schedule) Findings() []feature.Finding {
	err := s.Problem()
	if err == nil {
		if err = cmp.Or(s.Damage(), s.Gap()); err != nil && s.o.Leads() {
			return []feature.Finding{{Code: "backup_failing", Degraded: true, Text: text.Printable(err.Error())}}
		}
		return nil
	}
	f := feature.Finding{
		Code: "backup_failing", Degraded: s.o.Leads(),
		Text: "scheduled backups fail and are retried every minute: " + text.Printable(err.Error()),
	}
	if bucket.IsURL(s.o.Dir) {
		f.Next = "troupe help object-storage"
	}
	return []feature.Finding{f}
}

// shortened reports that backups or archived logs have given way to the data, or that a log was purged before it was copied.
func shortened(schedule *Schedule) []feature.Finding {
	at, ok := schedule.Shortened()
	if !ok {
		return nil
	}
	return []feature.Finding{{
		Code: "backup_history_shortened",
		Text: "the backup history was shortened at " + stamp(at) + ": either old backups or logs were removed to leave disk space " +
			"for the data (enlarge the disk or move backup.dir), or the server purged log files before they were copied (backup.dir " +
			"was unavailable or slow; keep more snapshots), or a log file is unreadable",
	}}
}

// ScheduleOptionsOf returns the options for a schedule of a running server.
func ScheduleOptionsOf(env *feature.Env, keys *encryption.Keys, dir string, every config.Schedule, keep config.Retention) ScheduleOptions {
	return ScheduleOptions{
		FS: env.FS, Dir: dir, Every: every, Keep: keep, Store: env.Store, Keys: keys, VerifyRate: env.Config.Data.VerifyRate,
		Leads:   func() bool { return leads(env.View()) },
		Applied: func() messages.Zxid { return env.View().LastZxid() },
		Now:     func() time.Time { return time.UnixMilli(env.Runtime.Clock.WallMs()) },
		Log:     env.Log("backup"),
	}
}

func (s *Schedule) metrics() []prometheus.Collector {
	return []prometheus.Collector{
		monitor.Gauge("backup", s.Findings),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: feature.Namespace, Name: "backup_last_success_timestamp_seconds",
			Help: "Unix time of the newest backup in backup.dir, or 0 if there is none. The leader saves the backups, so use the maximum across " +
				"all members.",
		}, func() float64 {
			at, ok := s.Last()
			if !ok {
				return 0
			}
			return float64(at.UnixMilli()) / 1000
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: feature.Namespace, Name: "backup_reclaimable_bytes",
			Help: "Space on the file system of the transaction log that backup.dir gives back when the data needs it.",
		}, func() float64 {
			bytes, _ := s.Reclaimable(false)
			return float64(bytes)
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: feature.Namespace, Name: "backup_failures_total", Help: "Scheduled backups that failed. Each one is retried.",
		}, func() float64 { return float64(s.Failures()) }),
	}
}
