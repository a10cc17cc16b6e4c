package server

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/command"
	"github.com/troupekeeper/troupe/server/backup"
	"github.com/troupekeeper/troupe/server/config"
)

// startBackups starts the backup service and, if configured, the backup schedule.
func (s *Server) startBackups() error {
	s.backups = backup.New(backup.Options{
		Members: s.members, Root: s.runtime.System.Root, View: s.view.Load, Leader: s.leader, Release: Version,
		Store: s.store, FS: s.o.FS, Clock: s.o.Clock, Sync: s.syncWithLeader,
	})
	stopTracking := s.backups.TrackTimelines(s.runtime)
	s.stopSchedule = stopTracking
	b := s.config.Backup
	if b.Dir == "" {
		return nil
	}
	every, err := b.Schedule()
	if err != nil {
		return s.config.Wrong("backup.every", err.Error())
	}
	keep, err := b.Retention()
	if err != nil {
		return s.config.Wrong("backup.keep", err.Error())
	}
	s.schedule = s.newSchedule(b.Dir, every, keep)
	stop := s.schedule.Start(s.runtime)
	s.stopSchedule = func() {
		stop()
		stopTracking()
	}
	return nil
}

// syncWithLeader runs a sync in its own session. It succeeds only if this server's leader has a quorum.
func (s *Server) syncWithLeader(ctx context.Context) error {
	c, err := s.inside.Connect(ctx, "127.0.0.1", nil)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Sync(ctx, messages.RootPath)
}

func (s *Server) newSchedule(dir string, every config.Schedule, keep config.Retention) *backup.Schedule {
	return backup.NewSchedule(s.backups, backup.ScheduleOptions{
		FS: s.o.FS, Dir: dir, Every: every, Keep: keep, Store: s.store, Leads: s.leads,
		Applied: func() messages.Zxid { return s.view.Load().LastZxid() },
		Now:     func() time.Time { return time.UnixMilli(s.o.Clock.WallMs()) },
		Log:     s.log.With().Str("component", "backup").Logger(),
	})
}

// leader returns the ensemble's leader as far as this server knows. The id is 0 on a standalone server.
func (s *Server) leader() (id messages.ServerID, ok bool) {
	if s.board == nil {
		return s.members.Self(), true
	}
	st := s.board.Status()
	return st.Leader, st.State != messages.Looking && st.Leader != 0
}

// leads reports whether this server is the leader or standalone.
func (s *Server) leads() bool {
	role, ok := s.Serving()
	return ok && (role == stage.RoleLeader || role == stage.RoleStandalone)
}

// showBackups exposes the state of the backup schedule to commands and metrics.
func (s *Server) showBackups(env *command.Environment) {
	if s.schedule != nil {
		env.LastBackup, env.BackupFailures = s.schedule.Last, s.schedule.Failures
	}
}
