package actors

import (
	"errors"
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ReplaceState asks the role actor of a leader or standalone server to replace all state with a backup. This closes all client
// sessions. The Done callback is called exactly once. On success, it is called when the restored state is being served (in an ensemble,
// by a quorum). Its argument `was` is the replaced state, which the caller then owns, or nil if nothing was replaced. The error
// ErrRestoreLost means that another server became leader with the previous state.
type ReplaceState struct {
	With *persistence.Replacement
	Done func(was *tree.Tree, err error)
}

// ErrRestoreLost means that a restore had no effect, even though this server had applied it.
var ErrRestoreLost = errors.New("the restore did not take effect: another server was elected leader with the previous state; no data was " +
	"lost, and the restore can be retried")

// replaceState stops the pipeline. The next one is built from the backup's state.
func (a *standaloneActor) replaceState(ctx actor.Context, m ReplaceState) {
	if a.pipeline == nil {
		m.Done(nil, errors.New("nothing was restored: the server is not currently serving"))
		return
	}
	a.log.Info().Stringer("restore", m.With.Zxid()).Msg("restoring a backup; all client sessions will be closed")
	a.restore = &m
	a.stopPipeline(ctx, "a backup is being restored")
}

func (a *standaloneActor) restoreInterrupted() {
	if m := a.restore; m != nil {
		a.restore = nil
		m.Done(nil, errors.New("nothing was restored: the server is shutting down"))
	}
}

// recover reads the state from disk and replaces it if a restore is pending. The returned `done` function reports the outcome of the
// restore. The caller must call it once the server is serving again.
func (a *standaloneActor) recover() (r *persistence.Recovered, done func(), err error) {
	m, kept := a.restore, a.tree
	a.restore, a.tree = nil, nil
	if m == nil {
		if r, err = a.Store.Recover(a.rt.Clock.MonoUs, a.Progress); err == nil {
			if err = a.Store.BeginStandalone(r); err != nil {
				err = errors.Join(err, r.Log.Close())
			}
		}
		return r, func() {}, err
	}
	var own *tree.Tree
	if kept != nil {
		own = kept.Reclaim()
	}
	if r, err = a.Store.Resume(own, a.rt.Clock.MonoUs, a.Progress); err != nil {
		m.Done(nil, err)
		return nil, nil, err
	}
	was := r.Tree
	replaced, err := m.With.Install(r)
	switch {
	case errors.Is(err, persistence.ErrNotReplaced):
		return r, func() { m.Done(nil, err) }, nil
	case err != nil:
		err = fmt.Errorf("failed to restore the backup: %w; the next start will determine whether the disk holds the old or the restored "+
			"state", err)
		m.Done(nil, err)
		return nil, nil, err
	}
	return replaced, func() { m.Done(was, nil) }, nil
}
