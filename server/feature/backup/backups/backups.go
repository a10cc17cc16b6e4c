package backups

import (
	"cmp"
	"context"
	"net"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/feature/monitor"
	"github.com/troupekeeper/troupe/server/feature/restore"
	"github.com/troupekeeper/troupe/server/feature/users"
)

// Start adds the backup and restore services to env, and starts the task that records the timelines.
func Start(env *words.Environment) (feature.Parts, error) {
	keys, err := encryption.Load(env.Config.Backup.KeyFile)
	if err != nil {
		return feature.Parts{}, env.Config.Wrong("backup.keyFile", err.Error())
	}
	env.BackupKeys = keys
	initial, err := users.ReadInitial(env.Config)
	if err != nil {
		return feature.Parts{}, err
	}
	s, system := server{env}, env.Runtime.System
	env.Backups = backup.New(backup.Options{
		Members: env.Members, Root: system.Root, View: env.View, Leader: s.leader, Release: env.Build.Version,
		Store: env.Store, FS: env.FS, Clock: env.Runtime.Clock,
	})
	role := actors.StandaloneName()
	if env.Board != nil {
		role = cluster.PeerName()
	}
	env.Restores = restore.New(restore.Options{
		Members: env.Members, Root: system.Root, Role: system.NewLocalPID(role), View: env.View, Leader: s.leader, Epoch: s.epoch,
		Store: env.Store, FS: env.FS, Dir: path.Join(env.Config.Data.Dir, "troupe", "backups"), Archive: env.Config.Backup.Dir,
		Clock: env.Runtime.Clock, Release: env.Build.Version, Backups: env.Backups, Keeper: env.Keeper, Connect: s.connect,
		Stalled: func() bool { return env.Runtime.DiskStall().Stalled }, Clients: s.clients, FollowerCommit: env.Config.Ensemble.FollowerCommit,
		Keys: keys, InitialUsers: initial,
	})
	return feature.Parts{Stop: env.Backups.TrackTimelines(env.Runtime)}, nil
}

// StartSchedule starts the backup schedule if backup.dir is set. It must be called after Start.
func StartSchedule(env *words.Environment) (feature.Parts, error) {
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
	schedule := NewSchedule(env, b.Dir, every, keep)
	env.LastBackup, env.BackupFailures, env.Reclaimable = schedule.Last, schedule.Failures, schedule.Reclaimable
	var search *feature.Task
	if stored := env.Auth.StoredUsers(); stored != nil {
		wait := &restoreWait{env: env, schedule: schedule}
		stored.AwaitsRestore = wait.awaits
		search = feature.StartTask(env.Runtime, feature.TaskOptions{Name: "backup-search", Interval: searchInterval, Run: wait.search})
	}
	finish := schedule.Start(env.Runtime)
	findings := func() []feature.Finding { return Findings(env, schedule) }
	return feature.Parts{
		Stop: func() { search.Stop(); schedule.Cancel() }, Finish: finish,
		Metrics: []prometheus.Collector{monitor.Gauge("backup", findings)},
		Findings: func() []feature.Finding {
			return slices.Concat(notRestored(env, schedule.Listed()), findings(), shortened(schedule), lockedFiles(env, schedule))
		},
	}, nil
}

// Findings reports why a schedule fails. That is only a note on a server that does not save the backups at the moment.
func Findings(env *words.Environment, schedule *backup.Schedule) []feature.Finding {
	err := schedule.Problem()
	if err == nil {
		if err = cmp.Or(schedule.Damage(), schedule.Gap()); err != nil && (server{env}).leads() {
			return []feature.Finding{{Code: "backup_failing", Degraded: true, Text: text.Printable(err.Error())}}
		}
		return nil
	}
	f := feature.Finding{
		Code: "backup_failing", Degraded: server{env}.leads(),
		Text: "scheduled backups fail and are retried every minute: " + text.Printable(err.Error()),
	}
	if bucket.IsURL(env.Config.Backup.Dir) {
		f.Next = "troupe help object-storage"
	}
	return []feature.Finding{f}
}

// shortened reports that backups or archived logs have given way to the data, or that a log was purged before it was copied.
func shortened(schedule *backup.Schedule) []feature.Finding {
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

// NewSchedule returns a schedule that saves the backups of env.Backups in dir. The schedule is not started.
func NewSchedule(env *words.Environment, dir string, every config.Schedule, keep config.Retention) *backup.Schedule {
	return backup.NewSchedule(env.Backups, backup.ScheduleOptions{
		FS: env.FS, Dir: dir, Every: every, Keep: keep, Store: env.Store, Leads: server{env}.leads, Keys: env.BackupKeys,
		VerifyRate: env.Config.Data.VerifyRate,
		Applied:    func() messages.Zxid { return env.View().LastZxid() },
		Now:        func() time.Time { return time.UnixMilli(env.Runtime.Clock.WallMs()) },
		Log:        env.Runtime.Log.With().Str("component", "backup").Logger(),
	})
}

// server provides the callbacks of the services.
type server struct{ *words.Environment }

func (s server) connect(ctx context.Context) (*client.Client, error) {
	return s.Connect(ctx, "127.0.0.1", nil)
}

// leader returns the ensemble's leader as far as this server knows. The id is 0 on a standalone server.
func (s server) leader() (id messages.ServerID, ok bool) {
	if s.Board == nil {
		return s.Members.Self(), true
	}
	st := s.Board.Status()
	return st.Leader, st.State != messages.Looking && st.Leader != 0
}

// clients returns the addresses at which other machines reach the members' client ports.
func (s server) clients() (all []string) {
	status, _ := s.Ensemble()
	for _, m := range status.Members.Members {
		host, port := m.ClientAddress, m.ClientPort
		if port == 0 {
			host, port = m.SecureAddress, m.SecurePort
		}
		if host == "" || net.ParseIP(host).IsUnspecified() {
			host = m.Addresses[0].Host
		}
		if port != 0 {
			all = append(all, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return all
}

// epoch returns 0 on a standalone server.
func (s server) epoch() uint32 {
	if s.Board == nil {
		return 0
	}
	return s.Board.Status().Epoch
}

// leads reports whether this server is the leader or standalone.
func (s server) leads() bool {
	v := s.View()
	return v != nil && (v.Role == stage.RoleLeader || v.Role == stage.RoleStandalone)
}
