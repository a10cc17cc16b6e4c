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
	// checkInterval is how often the schedule is looked at: so much later than the log itself its copies can be.
	checkInterval = 10 * time.Second
	// retryAfter is the time to the next try when a backup has failed.
	retryAfter = time.Minute
)

// ScheduleOptions say when and where backups are saved.
type ScheduleOptions struct {
	FS      disk.FS
	Dir     string
	Every   config.Schedule
	Keep    config.Retention
	Store   *persistence.Store
	Leads   func() bool          // whether this server saves them
	Applied func() messages.Zxid // the last transaction of this server's tree
	Now     func() time.Time
	Log     zerolog.Logger
}

// Schedule saves backups on time, copies finished log files to where they are, and removes old ones. In a folder that several servers share
// each does what the others haven't done. It counts and removes only this ensemble's files.
type Schedule struct {
	o         ScheduleOptions
	service   *Service
	cache     lineage.Cache
	copier    archive.Copier
	notBefore time.Time // of the next try

	last     atomic.Int64 // when the newest good one was made, in milliseconds since 1970; 0: there is none
	failures atomic.Int64
}

// NewSchedule makes one; Start lets it work.
func NewSchedule(s *Service, o ScheduleOptions) *Schedule { return &Schedule{o: o, service: s} }

// Last is when this ensemble's newest good backup was made; false: there is none.
func (s *Schedule) Last() (at time.Time, ok bool) {
	ms := s.last.Load()
	return time.UnixMilli(ms), ms != 0
}

// Failures counts backups, and copies of log files, that have failed since the start.
func (s *Schedule) Failures() int64 { return s.failures.Load() }

// Start runs the schedule as a supervised actor on the runtime's clock, until stop is called.
func (s *Schedule) Start(rt *engine.Runtime) (stop func()) {
	return periodic.Start(rt, periodic.Options{Name: "backup-schedule", Interval: checkInterval, Immediately: true, Run: s.Check}).Stop
}

// Run works until ctx ends.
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

// Check does what is due.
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
		s.o.Log.Error().Err(err).Str("folder", s.o.Dir).Msgf("the scheduled backup failed; it is tried again in %v", retryAfter)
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

// list selects this ensemble's files in the directory, and notes the newest backup. Upto is unlimited while the server does not serve.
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

// due reports whether a backup is due: by the clock, or because the present timeline has none yet.
func (s *Schedule) due(h *lineage.History, now time.Time) bool {
	last, ok := s.Last()
	return !ok || Due(s.o.Every, last, now) || h.Backups[len(h.Backups)-1].Info.Zxid < h.Current().Start
}

// Due tells whether a backup must be made now, when the last one is of that time.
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

// save makes a backup.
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
	s.o.Log.Info().Str("file", name).Stringer("zxid", info.Zxid).Int64("bytes", info.FileBytes).Msg("backup saved and read back")
	return nil
}

// scheduled are the backups that the schedule has made, and may remove.
func scheduled(files []lineage.Backup) (own []lineage.Backup) {
	for _, f := range files {
		if strings.HasPrefix(path.Base(f.Path), scheduledPrefix) {
			own = append(own, f)
		}
	}
	return own
}

// prune removes old backups and the copied log files that only they need. It runs when a new one was saved, which always stays.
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
		s.o.Log.Info().Int("backups", removed).Int("logs", logs).Msg("old backups removed (backup.keep)")
	}
	return err
}

// Outlived tells whether the oldest of so many backups, which is that old, may go.
func Outlived(keep config.Retention, count int, age time.Duration) bool {
	if keep.Count > 0 {
		return count > keep.Count
	}
	return age > keep.Age
}
