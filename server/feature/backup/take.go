package backup

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// watchInterval is how often a waiting request checks that its pipeline still exists.
const watchInterval = time.Second

var errPipelineRestarted = errors.New("the server's request pipeline restarted while the snapshot was being written; try again")

// snapshot takes a snapshot if this server is the leader and a quorum confirms that.
func (s *Service) snapshot(ctx context.Context) (*final.TakenSnapshot, file.Info, error) {
	view := s.env.View()
	if !leads(view) {
		return nil, file.Info{}, unconfirmed("this server is no longer the leader")
	}
	if err := s.confirm(ctx, view); err != nil {
		return nil, file.Info{}, err
	}
	timelines, err := s.recordTimelines(view, nil) // before the snapshot, which may purge the files that the timelines are derived from
	if err != nil {
		return nil, file.Info{}, err
	}
	r := &request{done: make(chan outcome, 1)}
	defer r.abandon()
	s.env.Runtime.System.Root.Send(view.Snapshotter, final.TakeSnapshot{Done: r.finish})
	o, err := await(ctx, s, view, r.done)
	if err != nil {
		return nil, file.Info{}, err
	}
	if o.err != nil {
		return nil, file.Info{}, fmt.Errorf("take a snapshot: %w", o.err)
	}
	return o.taken, s.describe(o.taken.Summary, o.taken.Time, view.Tree, timelines), nil
}

func leads(view *actors.View) bool {
	return view != nil && (view.Role == stage.RoleLeader || view.Role == stage.RoleStandalone)
}

// describe returns the header of a backup. It takes the membership from the given tree.
func (s *Service) describe(summary tree.Summary, atMs int64, state *tree.Shared, timelines []file.Timeline) file.Info {
	info := file.Of(summary, time.UnixMilli(atMs), s.env.Build.Version, "")
	state.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(messages.ConfigPath); ok {
			info.Members = string(n.Data())
		}
	})
	info.Ensemble = s.env.Store.EnsembleID()
	if len(timelines) > 0 {
		info.Timeline = timelines[len(timelines)-1]
	}
	return info
}

// await returns the value received from the result channel, unless ctx is canceled or the view's pipeline stops first.
func await[T any](ctx context.Context, s *Service, view *actors.View, result <-chan T) (value T, err error) {
	for err == nil {
		check := make(chan struct{})
		timer := s.env.Runtime.Clock.After(watchInterval, func() { close(check) })
		select {
		case value = <-result:
			timer.Stop()
			return value, nil
		case <-ctx.Done():
			timer.Stop()
			err = context.Cause(ctx)
		case <-check:
			if !s.stillServes(view) {
				err = errPipelineRestarted
			}
		}
	}
	return value, err
}

// stillServes reports whether the view's pipeline is still the server's current one.
func (s *Service) stillServes(view *actors.View) bool {
	now := s.env.View()
	return view != nil && now != nil && now.Generation == view.Generation
}

// request waits for a snapshot. If the caller gives up before the snapshot arrives, the snapshot's file is closed.
type request struct {
	done      chan outcome
	abandoned atomic.Bool
}

type outcome struct {
	taken *final.TakenSnapshot
	err   error
}

// finish is called by the snapshotter.
func (r *request) finish(taken *final.TakenSnapshot, err error) {
	r.done <- outcome{taken, err}
	if r.abandoned.Load() {
		r.discard()
	}
}

func (r *request) abandon() {
	r.abandoned.Store(true)
	r.discard()
}

func (r *request) discard() {
	select {
	case o := <-r.done:
		if o.taken != nil {
			_ = o.taken.File.Close()
		}
	default:
	}
}
