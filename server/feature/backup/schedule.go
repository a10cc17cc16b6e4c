package backup

import (
	"cmp"
	"context"
	"crypto/fips140"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	// checkInterval is how often the schedule is checked. Archiving can lag by this much.
	checkInterval = 10 * time.Second
	// retryAfter is the delay before retrying a failed backup.
	retryAfter = time.Minute
	// hungAfter is how long a listing of the directory may take before it is reported.
	hungAfter = time.Minute
	// leaderListInterval and followerListInterval are how often a server without work lists a bucket, in order to notice an outage.
	leaderListInterval   = time.Minute
	followerListInterval = 10 * time.Minute
	// bridgeInterval limits the extra backups for a store that is too slow for the log.
	bridgeInterval = time.Hour
	// rollInterval limits the age of the current segment, which each upload to a bucket repeats. More segments would slow every scan.
	rollInterval = 4 * time.Hour
	// extraInterval limits the extra backups for a directory. Each of them replaces the previous one.
	extraInterval = time.Minute
	// extraPause is the pause before an extra backup, as a multiple of the duration of the previous backup.
	extraPause = 4
)

// ScheduleOptions specify when and where backups are saved.
type ScheduleOptions struct {
	FS      disk.FS
	Dir     string // a path or an s3:// URL
	Every   config.Schedule
	Keep    config.Retention
	Store   *persistence.Store
	Leads   func() bool          // reports whether this server should save backups
	Applied func() messages.Zxid // returns the last transaction applied to this server's tree
	Now     func() time.Time
	Log     zerolog.Logger
	Keys    *encryption.Keys // if nil, new files are not encrypted
	// VerifyRate is the number of bytes per second that the leader reads to find damage. 0 turns that off.
	VerifyRate int64
}

// Schedule saves backups when they are due, archives the log next to them, and removes old files. If several servers
// share the directory, each does only the work that the others have not done. It counts and removes only this ensemble's files.
type Schedule struct {
	o         ScheduleOptions
	service   *Service
	cache     lineage.Cache
	copier    archive.Copier
	space     space
	verifier  verifier
	role      lastRole
	failedAt  time.Time  // of the last failed check
	mustPrune bool       // a backup has been saved, and the old ones have not been removed yet
	checked   localState // before the last successful check
	checkedAt time.Time
	bridgedAt time.Time    // of the last backup that was saved because of a gap in the archive
	rolledAt  time.Time    // the start of the current rollInterval
	copiedIn  *actors.View // the role in which the last backup was saved or the log was last copied
	repairs   int64        // the store's number of repairs at the last check
	repaired  bool         // a repair may have moved log files aside that were not archived

	rt         *engine.Runtime
	checks     *feature.Task // runs Check
	canceled   sync.Once
	cancelTook time.Duration
	helpers    []*feature.Task     // the other tasks
	sightings  map[string]sighting // of other members' temporary files at the last check, by path

	scheduledAt time.Time     // of the newest scheduled backup at the last listing; zero if there is none
	replacedAt  time.Time     // when a backup last replaced a damaged file
	savedAt     time.Time     // when the last backup was finished
	pause       time.Duration // between savedAt and an extra backup
	extra       string        // the path of the last backup that was saved only because of a cut

	last     atomic.Int64 // time of the newest good backup in Unix milliseconds; 0 if there is none
	failures atomic.Int64
	listing  atomic.Int64          // when the running listing of the directory began, in Unix milliseconds; 0 if there is none
	problem  atomic.Pointer[error] // nil unless the last check failed
	listed   atomic.Pointer[[]lineage.Backup]
	locked   atomic.Pointer[error] // the result of History.KeyError at the last listing
	cutSince atomic.Int64          // since when this leader has waited for an extra backup, in Unix milliseconds; 0 if it does not
}

// NewSchedule creates a Schedule. Call Start to run it.
func NewSchedule(s *Service, o ScheduleOptions) *Schedule { return &Schedule{o: o, service: s} }

// Last returns the time of this ensemble's newest good backup that is not dated in the future. ok is false if there is none.
func (s *Schedule) Last() (at time.Time, ok bool) {
	ms := s.last.Load()
	return time.UnixMilli(ms), ms != 0
}

// Listed returns the backups of all ensembles that the directory had at the last check, sorted by zxid.
func (s *Schedule) Listed() (all []file.Info) {
	if files := s.listed.Load(); files != nil {
		for _, f := range *files {
			all = append(all, f.Info)
		}
	}
	return all
}

// Starting reports whether the first listing of the directory has neither finished nor failed.
func (s *Schedule) Starting() bool { return s.listed.Load() == nil && s.Problem() == nil }

// Failures returns the number of failed backups and log copies since the server started.
func (s *Schedule) Failures() int64 { return s.failures.Load() }

// Problem returns the reason why the last attempt to list, save, archive or remove files failed, or nil if it succeeded. It also
// reports a listing that hangs, as it does on an unreachable share. Requests to a bucket have their own timeouts.
func (s *Schedule) Problem() error {
	if began := s.listing.Load(); began != 0 && !bucket.IsURL(s.o.Dir) {
		if age := s.o.Now().Sub(time.UnixMilli(began)); age > hungAfter {
			return fmt.Errorf("reading %s has not finished for %v; check its disk or file server", s.o.Dir, age.Round(time.Second))
		}
	}
	if err := s.problem.Load(); err != nil {
		return *err
	}
	return nil
}

// KeyError returns the error for one of this ensemble's files that no key decrypts, or nil if the last check found none.
func (s *Schedule) KeyError() error {
	if err := s.locked.Load(); err != nil {
		return *err
	}
	return nil
}

// Start runs the schedule and its helpers as supervised actors on the runtime's clock. finish stops them, and archives the rest of the
// log. It returns within finishTimeout. A server calls it once it has closed its log, so that no acknowledged write follows.
func (s *Schedule) Start(rt *engine.Runtime) (finish func()) {
	start := func(name string, interval time.Duration, run func(context.Context)) *feature.Task {
		return feature.StartTask(rt, feature.TaskOptions{Name: name, Interval: interval, Immediately: true, Run: run})
	}
	s.rt = rt
	s.checks = start("backup-schedule", checkInterval, s.Check)
	s.helpers = []*feature.Task{
		start("backup-space", spaceInterval, s.trimArchive),
		start("backup-verifier", verifyInterval, func(ctx context.Context) { s.Verify(ctx) }),
		start("backup-role", roleInterval, func(context.Context) { s.recordRole() }),
	}
	s.o.Store.OnFullLog(s.trimForLog)
	return s.finish
}

// Check performs any backup, archiving or cleanup that is due.
func (s *Schedule) Check(ctx context.Context) {
	now, seen := s.o.Now(), s.observe()
	if !s.noticeRepairs() && (now.Sub(s.failedAt).Abs() < retryAfter || s.idle(seen, now)) {
		return
	}
	err := errors.New("the backup schedule panicked; see the log")
	failed := func() bool { // a loss of leadership is no failure
		return err != nil && ctx.Err() == nil && (!errors.Is(err, ErrNoLeader) || s.o.Leads())
	}
	defer func() {
		if err == nil {
			s.checked, s.checkedAt = seen, now
			s.problem.Store(nil)
		} else if failed() {
			s.failures.Add(1)
			s.problem.Store(&err)
			s.failedAt = now
		}
	}()
	err = s.check(ctx, now)
	if failed() {
		s.o.Log.Error().Err(err).Str("folder", s.o.Dir).Msgf("scheduled backup failed; retrying in %v", retryAfter)
	}
}

// noticeRepairs reports whether the store has repaired damage since the last call.
func (s *Schedule) noticeRepairs() bool {
	recent, total := s.o.Store.Repairs()
	found := slices.ContainsFunc(recent[max(len(recent)-int(total-s.repairs), 0):], func(r persistence.Repair) bool { return !r.Routine })
	s.repairs, s.repaired = total, s.repaired || found
	return found
}

// localState is the part of a server's state whose changes give the schedule work.
type localState struct {
	leads      bool
	generation int    // of the pipeline
	segment    uint64 // the first zxid of the newest log segment that has an applied transaction
}

func (s *Schedule) observe() (l localState) {
	view := s.service.env.View()
	if view == nil || !bucket.IsURL(s.o.Dir) || !s.o.Leads() {
		return l
	}
	l.leads, l.generation = true, view.Generation
	segments, _ := txnlog.ListSegments(s.o.FS, s.o.Store.Dir().LogDir) // the next check reports an error
	for _, segment := range segments {
		if messages.Zxid(segment.First) <= view.LastZxid() {
			l.segment = segment.First
		}
	}
	return l
}

// idle reports whether a check of a bucket can be skipped, because nothing has changed locally and nothing is due. Requests are billed.
func (s *Schedule) idle(seen localState, now time.Time) bool {
	if !bucket.IsURL(s.o.Dir) || s.Problem() != nil || seen != s.checked || now.Before(s.checkedAt) {
		return false
	}
	if !seen.leads {
		return now.Sub(s.checkedAt) < followerListInterval
	}
	return !Due(s.o.Every, s.scheduledAt, now) && s.Damage() == nil && now.Sub(s.checkedAt) < leaderListInterval
}

func (s *Schedule) check(ctx context.Context, now time.Time) error {
	fsys := bucket.Mount(ctx, s.o.FS, s.o.Dir)
	defer s.shareDirectories()
	place, h, err := s.list(fsys)
	if err == nil {
		s.removeLeftovers(fsys, h, now)
	}
	if err != nil || place.Upto == lineage.Unlimited || !s.o.Leads() {
		s.cutSince.Store(0)
		return err
	}
	due := s.recopyDamaged(place, h, now) || s.due(h, now)
	gap := false
	if !due {
		s.noticePurgedLog(h)
	}
	cut, saved := !due && s.extraDue(h, now), ""
	due = due || cut
	if !due {
		if gap, err = s.mustBridge(h, now); err != nil {
			return err
		}
		due = gap
	}
	if due || s.Problem() != nil {
		fips140.WithoutEnforcement(func() { bucket.AbortUploads(fsys, s.o.Dir, func(url string) bool { return s.owns(h, url) }) })
	}
	if due {
		view := s.service.env.View()
		damaged := s.verifier.damaged()
		if saved, err = s.save(ctx, fsys); err != nil {
			return err
		}
		s.copiedIn = view
		s.cutSince.Store(0)
		if s.mustPrune = true; gap {
			s.bridgedAt = now
		}
		if err := s.removeDamaged(place, damaged, saved); err != nil {
			return err
		}
		if place, h, err = s.list(fsys); err != nil || place.Upto == lineage.Unlimited {
			return err
		}
	}
	if cut {
		if err := s.dropExtra(scheduled(h.Backups, now)); err != nil {
			return err
		}
		if !s.repaired {
			s.extra = saved
		}
		if place, h, err = s.list(fsys); err != nil || place.Upto == lineage.Unlimited {
			return err
		}
	}
	s.repaired = false
	var pruneErr error // it must not stop the archiving
	if s.mustPrune {
		pruneErr = s.prune(place, h, now)
		s.mustPrune = pruneErr != nil
		if place, h, err = s.list(bucket.Mount(ctx, s.o.FS, s.o.Dir)); err != nil || place.Upto == lineage.Unlimited {
			return cmp.Or(pruneErr, err)
		}
	}
	err = s.copyLog(place, h, now)
	s.noticeWait(h, now)
	return cmp.Or(err, pruneErr)
}

// copyLog archives the log since the oldest scheduled backup, except for the part that has given way to the data.
func (s *Schedule) copyLog(place archive.Place, h *lineage.History, now time.Time) error {
	own := scheduled(h.Backups, now)
	if len(own) == 0 {
		return nil
	}
	s.noticePurgedLog(h) // the server keeps purging while a backup is saved
	after := own[0].Info.Zxid
	if i := slices.IndexFunc(h.Backups, func(b lineage.Backup) bool { return b.Info.Zxid >= s.cut() }); i >= 0 {
		after = max(after, h.Backups[i].Info.Zxid)
	}
	s.copiedIn = s.service.env.View()
	s.copier.OnGap = nil
	if !bucket.IsURL(s.o.Dir) && !h.Detached() { // a gap is then due to a purge after the scan, and not to a change of the leader
		s.copier.OnGap = s.noteCut
	}
	s.copier.Admit = func(size int64, last messages.Zxid) error {
		return s.admitSegment(size, last, h.Backups[len(h.Backups)-1].Info.Zxid)
	}
	if _, err := s.copier.Copy(place, after); err != nil && !errors.Is(err, errNoSpace) { // see extraDue
		return fmt.Errorf("copy the transaction log: %w", err)
	}
	s.rolledAt = cmp.Or(s.rolledAt, now)
	if view := s.copiedIn; bucket.IsURL(s.o.Dir) && now.Sub(s.rolledAt).Abs() >= rollInterval && view != nil && view.Sync != nil {
		s.rolledAt = now
		s.service.env.Runtime.System.Root.Send(view.Sync, stage.RollLog{})
	}
	return nil
}

// owns reports whether this ensemble's schedule writes the object with a URL.
func (s *Schedule) owns(h *lineage.History, url string) bool {
	name := path.Base(url)
	if url == bucket.Join(s.o.Dir, name) {
		return s.isScheduledName(name)
	}
	return slices.ContainsFunc(h.Archived, func(l *lineage.Log) bool { return url == bucket.Join(l.Dir, name) })
}

// list is like open, and records the backups and the time of the newest one.
func (s *Schedule) list(fsys disk.FS) (archive.Place, *lineage.History, error) {
	s.listing.Store(s.o.Now().UnixMilli())
	defer s.listing.Store(0)
	p, h, err := s.open(fsys, &s.cache)
	if err != nil {
		return p, nil, err
	}
	s.locked.Store(new(h.KeyError()))
	s.readShortened(p.Upto)
	s.measure(h)
	s.verifier.watch(s.filesToVerify(fsys, h))
	now := s.o.Now()
	s.scheduledAt = newestTime(scheduled(h.Backups, now), now)
	if newest := newestTime(h.Backups, now); newest.IsZero() {
		s.last.Store(0)
	} else {
		s.last.Store(newest.UnixMilli())
	}
	s.listed.Store(new(h.Listed))
	return p, h, nil
}

// open selects this ensemble's files in the directory. While the server is not serving, the Upto field of the Place is lineage.Unlimited.
func (s *Schedule) open(fsys disk.FS, cache *lineage.Cache) (archive.Place, *lineage.History, error) {
	p := archive.Place{FS: fsys, Backups: s.o.Dir, Store: s.o.Store, Upto: lineage.Unlimited, Keys: s.o.Keys}
	if view := s.service.env.View(); view != nil {
		p.Upto, p.Tree = s.o.Applied(), view.Tree
	}
	h, err := history(p, cache)
	return p, h, err
}

func history(p archive.Place, cache *lineage.Cache) (*lineage.History, error) {
	return lineage.Open(lineage.Options{FS: p.FS, Store: p.Store, Dir: p.Backups, Upto: p.Upto, Tree: p.Tree, Keys: p.Keys, Cache: cache})
}
