package backup

import (
	"context"
	"fmt"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/backup/archive"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/lineage"
	"github.com/troupekeeper/troupe/server/internal/periodic"
)

const (
	// checkInterval is how often the schedule is checked. Archiving of finished log segments can lag by this much.
	checkInterval = 10 * time.Second
	// retryAfter is the delay before retrying a failed backup.
	retryAfter = time.Minute
)

// ScheduleOptions specify when and where backups are saved.
type ScheduleOptions struct {
	FS      disk.FS
	Dir     string
	Every   config.Schedule
	Keep    config.Retention
	Store   *persistence.Store
	Leads   func() bool          // reports whether this server should save backups
	Applied func() messages.Zxid // returns the last transaction applied to this server's tree
	Now     func() time.Time
	Log     zerolog.Logger
}

// Schedule saves backups when they are due, archives finished log segments next to them, and removes old files. If several servers
// share the directory, each does only the work that the others have not done. It counts and removes only this ensemble's files.
type Schedule struct {
	o         ScheduleOptions
	service   *Service
	cache     lineage.Cache
	copier    archive.Copier
	notBefore time.Time // earliest time of the next attempt

	last     atomic.Int64 // time of the newest good backup in Unix milliseconds; 0 if there is none
	failures atomic.Int64
}

// NewSchedule creates a Schedule. Call Start to run it.
func NewSchedule(s *Service, o ScheduleOptions) *Schedule { return &Schedule{o: o, service: s} }

// Last returns the time of this ensemble's newest good backup. ok is false if there is none.
func (s *Schedule) Last() (at time.Time, ok bool) {
	ms := s.last.Load()
	return time.UnixMilli(ms), ms != 0
}

// Failures returns the number of failed backups and log copies since the server started.
func (s *Schedule) Failures() int64 { return s.failures.Load() }

// Start runs the schedule as a supervised actor on the runtime's clock, until stop is called.
func (s *Schedule) Start(rt *engine.Runtime) (stop func()) {
	return periodic.Start(rt, periodic.Options{Name: "backup-schedule", Interval: checkInterval, Immediately: true, Run: s.Check}).Stop
}

// Run runs the schedule until ctx is canceled.
//
// Deprecated: use Start, which survives a panic and follows the runtime's clock.
func (s *Schedule) Run(ctx context.Context) {
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	for {
		s.Check(ctx)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// Check performs any backup, archiving or cleanup that is due.
func (s *Schedule) Check(ctx context.Context) {
	now := s.o.Now()
	if now.Before(s.notBefore) {
		return
	}
	failed := true // a panic is a failure too
	defer func() {
		if failed {
			s.failures.Add(1)
			s.notBefore = now.Add(retryAfter)
		}
	}()
	err := s.check(ctx, now)
	if failed = err != nil && ctx.Err() == nil; failed {
		s.o.Log.Error().Err(err).Str("folder", s.o.Dir).Msgf("scheduled backup failed; retrying in %v", retryAfter)
	}
}

func (s *Schedule) check(ctx context.Context, now time.Time) error {
	place, h, err := s.list()
	if err != nil || place.Upto == lineage.Unlimited || !s.o.Leads() {
		return err
	}
	if s.due(h, now) {
		if err := s.save(ctx); err != nil {
			return err
		}
		if place, h, err = s.list(); err != nil || place.Upto == lineage.Unlimited {
			return err
		}
		if err := s.prune(place, scheduled(h.Backups), now); err != nil {
			return err
		}
		if place, h, err = s.list(); err != nil || place.Upto == lineage.Unlimited {
			return err
		}
	}
	own := scheduled(h.Backups)
	if len(own) == 0 {
		return nil
	}
	if _, err := s.copier.Copy(place, own[0].Info.Zxid); err != nil {
		return fmt.Errorf("copy the transaction log: %w", err)
	}
	return nil
}

// list selects this ensemble's files in the directory and records the time of the newest backup. While the server is not serving, the
// Upto field of the returned Place is lineage.Unlimited.
func (s *Schedule) list() (archive.Place, *lineage.History, error) {
	p := archive.Place{FS: s.o.FS, Backups: s.o.Dir, Store: s.o.Store, Upto: lineage.Unlimited}
	if view := s.service.o.View(); view != nil {
		p.Upto, p.Tree = s.o.Applied(), view.Tree
	}
	h, err := lineage.Open(lineage.Options{FS: p.FS, Store: p.Store, Dir: p.Backups, Upto: p.Upto, Tree: p.Tree, Cache: &s.cache})
	if err != nil {
		return p, nil, err
	}
	newest := int64(0)
	for _, f := range h.Backups {
		newest = max(newest, f.Info.Time.UnixMilli())
	}
	s.last.Store(newest)
	return p, h, nil
}

// due reports whether a backup is due, either by the schedule or because the current timeline has none yet.
func (s *Schedule) due(h *lineage.History, now time.Time) bool {
	last, ok := s.Last()
	return !ok || Due(s.o.Every, last, now) || h.Backups[len(h.Backups)-1].Info.Zxid < h.Current().Start
}

// Due reports whether a backup is due at now, given the time of the last one.
func Due(every config.Schedule, last, now time.Time) bool {
	if every.Interval > 0 {
		return !now.Before(last.Add(every.Interval))
	}
	year, month, day := now.Date()
	at := time.Date(year, month, day, 0, int(every.At/time.Minute), 0, 0, now.Location())
	if at.After(now) {
		at = time.Date(year, month, day-1, 0, int(every.At/time.Minute), 0, 0, now.Location())
	}
	return last.Before(at)
}

// save takes a backup and writes it to the backup directory.
func (s *Schedule) save(ctx context.Context) error {
	if err := disk.MkdirDurable(s.o.FS, s.o.Dir); err != nil {
		return err
	}
	stream, err := s.service.Take(ctx)
	if err != nil {
		return err
	}
	defer stream.Close()
	name := path.Join(s.o.Dir, scheduledName(stream.Info, s.o.Store))
	info, err := file.Save(paced{s.o.FS}, name, stream, nil)
	if err != nil {
		return err
	}
	s.o.Log.Info().Str("file", name).Stringer("zxid", info.Zxid).Int64("bytes", info.FileBytes).Msg("backup saved and verified")
	return nil
}

// scheduled returns the backups that the schedule created and may therefore remove.
func scheduled(files []lineage.Backup) (own []lineage.Backup) {
	for _, f := range files {
		if strings.HasPrefix(path.Base(f.Path), scheduledPrefix) {
			own = append(own, f)
		}
	}
	return own
}

// prune removes old backups and the archived log segments that no remaining backup needs. It runs after a new backup has been saved,
// and always keeps the new backup.
func (s *Schedule) prune(place archive.Place, own []lineage.Backup, now time.Time) error {
	if len(own) == 0 {
		return nil
	}
	removed := 0
	for removed < len(own)-1 && Outlived(s.o.Keep, len(own)-removed, now.Sub(own[removed].Info.Time)) {
		if err := disk.RemoveIfExists(s.o.FS, own[removed].Path); err != nil {
			return fmt.Errorf("remove an old backup: %w", err)
		}
		removed++
	}
	logs, err := place.RemoveLog(own[removed].Info.Zxid)
	if removed+logs > 0 {
		s.o.Log.Info().Int("backups", removed).Int("logs", logs).Msg("removed old backups (backup.keep)")
	}
	return err
}

// Outlived reports whether the oldest of count backups, which has the given age, may be removed.
func Outlived(keep config.Retention, count int, age time.Duration) bool {
	if keep.Count > 0 {
		return count > keep.Count
	}
	return age > keep.Age
}
