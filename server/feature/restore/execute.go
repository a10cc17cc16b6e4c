package restore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
)

// done records the last restore that this server performed.
type done struct {
	sum       uint64 // hash of the file
	at        int64  // monotonic microseconds
	outcome   Outcome
	requested map[messages.ServerID]bool // the servers that have received a request for this restore
}

// dedupWindow is the period in which identical restore requests to different servers count as one restore. Scripts often send the same
// request to each server.
const dedupWindow = 10 * time.Minute

// spareBytes is the disk space that must remain free after everything that a restore writes.
const spareBytes = 64 << 20

// nodeBytes is the approximate size of a node in a snapshot, excluding its name and data.
const nodeBytes = 64

func (s *Service) leads() bool {
	v := s.env.View()
	return v != nil && (v.Role == stage.RoleLeader || v.Role == stage.RoleStandalone)
}

// execute performs a restore on the leader. It returns a nil Outcome for a dry run.
func (s *Service) execute(ctx context.Context, q *Request, r *members.Request, p *progress) (*Outcome, error) {
	if !s.leads() {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored: %w", backup.ErrNoLeader))
	}
	if s.current.Load() != nil || (!q.DryRun && !s.current.CompareAndSwap(nil, p)) {
		return nil, problem(http.StatusConflict, errors.New("nothing was restored: another restore is in progress; wait for it to finish"))
	}
	defer s.current.CompareAndSwap(p, nil)
	begun := s.env.Runtime.Clock.MonoUs()
	outcome, err := s.steps(ctx, q, r, p)
	if outcome != nil && !outcome.Already {
		outcome.Seconds = float64((s.env.Runtime.Clock.MonoUs()-begun)/1000) / 1000
	}
	return outcome, err
}

func (s *Service) steps(ctx context.Context, q *Request, r *members.Request, p *progress) (*Outcome, error) {
	emit := p.emit
	unchanged := func(err error) error { return fmt.Errorf("nothing was restored: %w", err) }
	if err := disk.MkdirDurable(s.env.FS, s.dir); err != nil {
		return nil, unchanged(err)
	}
	hasTurn := false
	defer func() {
		if hasTurn {
			<-s.turn
		}
	}()
	from, err := s.source(ctx, q, r, func(phase string) error {
		emit(&Report{Phase: phase}) // starts the heartbeats
		select {
		case s.turn <- struct{}{}:
			hasTurn = true
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, unchanged(err)
	}
	if from.done != nil {
		return from.done, nil
	}
	restored, info := from.tree, from.info
	warnings, err := s.check(ctx, from)
	if err != nil {
		return nil, unchanged(err)
	}
	if q.DryRun { // a restore itself waits for the answered writes when it saves the present state
		if err := s.backups.CatchUp(ctx); err != nil {
			return nil, problem(http.StatusServiceUnavailable, unchanged(err))
		}
	}
	view := s.env.View()
	if view == nil {
		return nil, problem(http.StatusServiceUnavailable, unchanged(backup.ErrNoLeader))
	}
	foreign := q.AtMs == 0 && q.AtZxid == 0 && (info.Ensemble == 0 || info.Ensemble != s.env.Store.EnsembleID())
	var age time.Duration
	if foreign { // clients may have seen later writes in the backup's ensemble, or in one that was rebuilt from the same backup
		restored.Fork(info.Zxid)
		age = time.UnixMilli(s.env.Runtime.Clock.WallMs()).Sub(info.Time)
	}
	choice, err := s.chooseUsers(restored, view.Tree, q.KeepUsers, foreign)
	if err != nil {
		return nil, problem(http.StatusConflict, unchanged(err))
	}
	warnings = append(warnings, choice.warnings...)
	zxid := s.restoreZxid(view, restored, age)
	first := &Report{Phase: PhaseCompare, Warnings: optional(warnings), Backup: &Backup{
		Zxid: info.Zxid.String(), Time: info.Time, Nodes: info.Nodes, Ephemerals: info.Ephemerals,
	}}
	if !q.DryRun {
		p.announce(zxid)
		first.Zxid = zxid.String()
		first.Clients = optional(s.clientAddresses())
	}
	emit(first)
	compared := make(chan Changes, 1) // runs concurrently with the save, which takes about as long
	go func() { compared <- compare(view.Tree, restored, choice.origin) }()
	if q.DryRun {
		changes := <-compared
		s.decodeDetails(ctx, changes.Details, restored)
		emit(&Report{Changes: &changes})
		return nil, nil
	}
	saved, before, err := s.save(ctx, emit)
	changes := <-compared
	changes.Details = &Details{MetadataOnly: changes.Details.MetadataOnly} // only a dry run reports paths and values
	emit(&Report{Changes: &changes})
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return nil, unchanged(fmt.Errorf("failed to save the current data first: %w", err))
	}
	emit(&Report{Phase: PhasePrepare, Saved: saved})
	outcome := &Outcome{BackupZxid: info.Zxid.String(), Saved: *saved}
	s.started.Add(1)
	was, err := s.replace(view, restored, zxid, outcome, p, choice)
	if err != nil {
		return nil, err
	}
	outcome.Saved = s.saveLast(*saved, before, was)
	s.mu.Lock()
	s.last = done{from.sum, s.env.Runtime.Clock.MonoUs(), *outcome, map[messages.ServerID]bool{r.From: true}}
	s.mu.Unlock()
	if err := s.awaitSessions(ctx, emit); err != nil {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("the data was restored at %s and the previous data is saved in %s, but %w",
			outcome.Zxid, outcome.Saved.File, err))
	}
	return outcome, nil
}

// check returns an error unless the members can hold the restored state. The warnings name the members that could not be checked.
func (s *Service) check(ctx context.Context, from *source) (warnings []string, err error) {
	bytes := int64(from.info.DataSize + nodeBytes*from.info.Nodes)
	if err := s.checkFreeSpace(bytes + s.presentBytes()); err != nil {
		return nil, err
	}
	return checkMembers(askAll[capacity](ctx, s, callCapacity, bytes), s.env.Members.Self(), bytes)
}

// checkFreeSpace returns an error if the disk has too little free space for the restore.
func (s *Service) checkFreeSpace(bytes int64) error {
	free, err := s.env.FS.Free(s.dir)
	if need := bytes + spareBytes; err == nil && free < need {
		err = problem(http.StatusInsufficientStorage, fmt.Errorf("%s has %s free, but the restore needs %s: free up disk space on the "+
			"leader, server %d", s.dir, text.FormatSize(free), text.FormatSize(need), s.env.Members.Self()))
	}
	return err
}

// presentBytes returns the approximate size of a backup of the current data. The newest snapshot may be much smaller than that.
func (s *Service) presentBytes() (bytes int64) {
	if view := s.env.View(); view != nil {
		view.Tree.Read(func(t *tree.Tree) { bytes = min(t.DataSize()+nodeBytes*int64(t.NodeCount()), t.MemorySize()) })
	}
	return bytes
}

// save backs up the current data.
func (s *Service) save(ctx context.Context, emit func(*Report)) (*Saved, file.Info, error) {
	emit(&Report{Phase: PhaseSave})
	stream, err := s.backups.TakeAtOnce(ctx)
	if err != nil {
		return nil, file.Info{}, err
	}
	defer stream.Close()
	name := path.Join(s.dir, nameBefore(stream.Info))
	info, err := file.Save(s.env.FS, name, stream, nil)
	if err != nil {
		return nil, info, err
	}
	return &Saved{Server: int(s.env.Members.Self()), File: name, Zxid: info.Zxid.String()}, info, nil
}

func nameBefore(info file.Info) string { return "before-restore-" + backup.FileName(info) }

// withAge adds an epoch for each second of a backup's age, so that a later rebuild from the same backup does not repeat the zxids of an
// earlier one. The limit keeps a wrong clock from using up the epochs.
func withAge(zxid messages.Zxid, age time.Duration) messages.Zxid {
	const maxEpoch = 1 << 30
	epoch := int64(zxid.Epoch()) + int64(max(age, 0)/time.Second)
	return max(zxid, messages.MakeZxid(uint32(min(epoch, maxEpoch)), 0))
}

// restoreZxid returns the zxid for the restore of a backup's tree. The age is 0 for this ensemble's own backups.
func (s *Service) restoreZxid(view *actors.View, restored *tree.Tree, age time.Duration) messages.Zxid {
	newest := restored.LastZxid()
	view.Tree.Read(func(t *tree.Tree) {
		if t.ForkedAfter(newest) || restored.ForkedAfter(newest) {
			newest = withAge(persistence.BeyondFork(newest), age)
		}
	})
	if view.Role == stage.RoleStandalone {
		return persistence.RestoreZxidAlone(view.LastZxid(), newest)
	}
	return persistence.RestoreZxid(s.epoch(), newest)
}

// replace replaces the data. Once started, it runs to completion even if the caller has disconnected.
func (s *Service) replace(
	view *actors.View, restored *tree.Tree, zxid messages.Zxid, outcome *Outcome, p *progress, choice *userChoice,
) (*tree.Tree, error) {
	outcome.Zxid, outcome.Nodes = zxid.String(), restored.Summary().Nodes-restored.EphemeralCount()
	with, err := s.env.Store.PrepareReplacementOf(view.Tree, restored, zxid)
	if err != nil {
		return nil, fmt.Errorf("nothing was restored: %w", err)
	}
	defer with.Abort()
	if choice.outdated(view.Tree) {
		return nil, problem(http.StatusConflict, errors.New("nothing was restored: the users, limits or quotas have just changed; try again"))
	}
	// Another leader may have told the caller in the meantime that nothing was restored.
	if now := s.env.View(); now == nil || now.Generation != view.Generation || !p.advance(preparing, replacing) {
		return nil, problem(http.StatusServiceUnavailable, errLeadershipLost)
	}
	p.emit(&Report{Phase: PhaseReplace, Zxid: outcome.Zxid})
	type answer struct {
		was *tree.Tree
		err error
	}
	answers := make(chan answer, 1)
	replace := actors.ReplaceState{With: with, Done: func(was *tree.Tree, err error) { answers <- answer{was, err} }}
	s.env.Runtime.System.Root.Send(s.role(), replace)
	a := <-answers
	p.advance(replacing, decided)
	if a.err != nil && a.was != nil && !errors.Is(a.err, actors.ErrRestoreLost) {
		a.err = undecidedError{a.err}
	}
	return a.was, a.err
}

// saveLast saves the exact state that was replaced, if there were writes after the earlier backup. If that fails, the earlier backup
// remains.
func (s *Service) saveLast(saved Saved, info file.Info, was *tree.Tree) Saved {
	if was.LastZxid() == info.Zxid {
		return saved
	}
	last := file.Of(was.Summary(), time.UnixMilli(s.env.Runtime.Clock.WallMs()), s.env.Build.Version, info.Members)
	last.Ensemble, last.Timeline = info.Ensemble, info.Timeline
	name := path.Join(s.dir, nameBefore(last))
	if _, err := file.SaveTree(s.env.FS, name, was, s.env.Store.Dir().DatabaseID, last); err != nil {
		return saved
	}
	if err := s.env.FS.Remove(saved.File); err != nil && !errors.Is(err, os.ErrNotExist) {
		return saved
	}
	return Saved{Server: saved.Server, File: name, Zxid: last.Zxid.String()}
}
