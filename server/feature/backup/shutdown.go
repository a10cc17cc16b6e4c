package backup

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
)

const (
	// finishTimeout limits Cancel and finish together, so that a shutdown takes less than five seconds even if the storage hangs.
	finishTimeout = 4 * time.Second
	// lastBackupTimeout is the part of finishTimeout that Cancel may use.
	lastBackupTimeout = 3 * time.Second
	// roleInterval is how often the server's role is recorded.
	roleInterval = time.Second
	// successorDelay is how long a former leader does not rely on its successor, which may use another directory or may be stopping too.
	successorDelay = time.Minute
)

// lastRole remembers how far the log is committed after the server has lost its role. The last member that is shut down has no quorum.
type lastRole struct {
	mu        sync.Mutex
	view      *actors.View  // nil unless the server had a role at the last call of record; a former role's tree must not stay in memory
	committed messages.Zxid // at the end of the previous role
	dutyEndUs int64         // when a former leader will have followed for successorDelay, on the monotonic clock
}

// recordRole notes the server's current role.
func (s *Schedule) recordRole() {
	r := &s.role
	view := s.service.env.View()
	if view != nil && view.Role == stage.RoleReadOnly { // its tree may have uncommitted transactions
		view = nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.committed = max(r.committed, r.view.LastZxid())
	r.view = view
	nowUs := s.service.env.Runtime.Clock.MonoUs()
	if leads(view) || (view == nil && nowUs < r.dutyEndUs) {
		r.dutyEndUs = nowUs + successorDelay.Microseconds()
	}
}

// state returns the last transaction that is known to be committed, whether the server has recently led, and whether it has a role.
func (r *lastRole) state(nowUs int64) (committed messages.Zxid, led, serving bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(r.committed, r.view.LastZxid()), nowUs < r.dutyEndUs, r.view != nil
}

// Cancel ends the work of a started schedule. It waits only for the backup after a restore, because the storage may hang. A server calls
// it while it still has its role.
func (s *Schedule) Cancel() {
	s.canceled.Do(func() {
		began := time.Now()
		s.saveAfterRestore()
		s.cancelTook = time.Since(began)
		s.o.Store.OnFullLog(nil)
		s.checks.Cancel()
		for _, task := range s.helpers {
			task.Cancel()
		}
		s.recordRole()
	})
}

// saveAfterRestore runs a last check if the data has been restored since the newest backup. The log cannot continue an older one, and only
// a server that still leads can save another.
func (s *Schedule) saveAfterRestore() {
	view := s.service.env.View()
	if view == nil || !s.o.Leads() {
		return
	}
	var restored messages.Zxid
	view.Tree.Read(func(t *tree.Tree) {
		root, _ := t.LookupString(messages.RootPath)
		restored = root.Mzxid()
	})
	if !persistence.IsRestore(restored) || slices.ContainsFunc(s.Listed(), func(b file.Info) bool { return b.Zxid >= restored }) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), lastBackupTimeout)
	defer cancel()
	if !s.checks.StopBy(ctx) {
		return
	}
	s.checks = feature.StartTask(s.rt, feature.TaskOptions{
		Name: "backup-schedule", Interval: checkInterval, Immediately: true,
		Run: func(ctx context.Context) { s.Check(ctx); cancel() },
	})
	<-ctx.Done()
}

// finish stops the tasks and archives the rest of the log.
func (s *Schedule) finish() {
	s.Cancel()
	ctx, cancel := context.WithTimeout(context.Background(), finishTimeout-s.cancelTook)
	defer cancel()
	idle := s.checks.StopBy(ctx)
	upto, led, serving := s.role.state(s.service.env.Runtime.Clock.MonoUs())
	if led || (!serving && upto != 0) { // a follower leaves the archive to its leader
		err := context.DeadlineExceeded
		if idle {
			err = runOnce(ctx, s.rt, func(ctx context.Context) error { return s.archiveRest(ctx, upto) })
		}
		if err != nil && led {
			s.o.Log.Warn().Err(err).Str("folder", s.o.Dir).Stringer("zxid", upto).
				Msg("failed to archive the last writes before the shutdown; keep the data directory unless another member archives them")
		}
	}
	for _, task := range s.helpers {
		idle = task.StopBy(ctx) && idle
	}
	if idle {
		s.verifier.closeFile()
	}
}

// runOnce runs a function in a supervised actor, and abandons it when ctx ends.
func runOnce(ctx context.Context, rt *engine.Runtime, run func(context.Context) error) error {
	result := make(chan error, 1)
	task := feature.StartTask(rt, feature.TaskOptions{
		Name: "backup-shutdown", Interval: finishTimeout, Immediately: true,
		Run: func(ctx context.Context) { result <- run(ctx) },
	})
	defer task.StopBy(ctx)
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// archiveRest archives the log up to a committed transaction.
func (s *Schedule) archiveRest(ctx context.Context, upto messages.Zxid) error {
	place := archive.Place{FS: bucket.Mount(ctx, s.o.FS, s.o.Dir), Backups: s.o.Dir, Store: s.o.Store, Upto: upto, Keys: s.o.Keys}
	h, err := history(place, &s.cache)
	if err != nil {
		return err
	}
	if err := h.KeyError(); err != nil && s.o.Keys == nil { // the others encrypt, so this server must not add plain files
		return err
	}
	now := s.o.Now()
	s.readShortened(upto)
	hasBackup := len(scheduled(h.Backups, now)) > 0
	switch {
	case !hasBackup && s.scheduledAt.IsZero():
		return nil // there is no archive to complete, as on a server with its own directory that has led only during a restart
	case !hasBackup:
		return errors.New("the directory no longer has a scheduled backup that the log could continue")
	case h.Detached() || s.isCut(h):
		return errors.New("the archive has a gap that only a new backup can bridge")
	}
	defer s.shareDirectories()
	s.copier.Hurry()
	if err := s.copyLog(place, h, now); err != nil {
		return err
	}
	if s.isCut(h) {
		return errNoSpace
	}
	return nil
}
