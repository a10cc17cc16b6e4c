package backup

import (
	"context"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callTimelines is the call that returns the leader's timelines.
	callTimelines = "timelines"
	// trackInterval is how often the server is checked for a new role.
	trackInterval = time.Second
	// trackTimeout limits the call.
	trackTimeout = 10 * time.Second
)

// TrackTimelines keeps the timelines in the data directory up to date until stop is called. A timeline can start only during a role
// change, so the timelines are recorded once per role. A member fetches them from its leader, because the member's own files do not
// show restores that happened while it was away.
func (s *Service) TrackTimelines(rt *engine.Runtime) (stop func()) {
	recorded := -1 // the pipeline generation that was recorded last
	return feature.StartTask(rt, feature.TaskOptions{Name: "timelines", Interval: trackInterval, Run: func(ctx context.Context) {
		view := s.env.View()
		if view == nil || view.Role == stage.RoleReadOnly || view.Generation == recorded {
			return
		}
		fromLeader, err := s.leaderTimelines(ctx, view)
		if err == nil && s.stillServes(view) {
			if _, err = s.recordTimelines(view, fromLeader); err == nil {
				recorded = view.Generation
			}
		}
		if err != nil {
			rt.Log.Debug().Err(err).Str("component", "backup").Msg("failed to record the timelines; retrying")
		}
	}}).Stop
}

// leaderTimelines fetches the leader's timelines. It returns nil if this server is the leader or if the leader keeps no timelines.
func (s *Service) leaderTimelines(ctx context.Context, view *actors.View) ([]file.Timeline, error) {
	if leads(view) {
		return nil, nil
	}
	leader, ok := s.env.Leader()
	if !ok {
		return nil, ErrNoLeader
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer s.env.Runtime.Clock.After(trackTimeout, cancel).Stop()
	return members.Ask[[]file.Timeline](ctx, s.env.Members, leader, callTimelines, nil)
}

func (s *Service) serveTimelines(context.Context, struct{}) ([]file.Timeline, error) {
	view := s.env.View()
	if !leads(view) {
		return nil, ErrNoLeader
	}
	return s.recordTimelines(view, nil)
}

// recordTimelines returns the timelines that lead to a view's tree, and saves them in the data directory. The backup directory is not
// read, because it may be on a network file system that hangs.
func (s *Service) recordTimelines(view *actors.View, fromLeader []file.Timeline) ([]file.Timeline, error) {
	s.timelines.Lock()
	defer s.timelines.Unlock()
	if !s.stillServes(view) { // the timelines of a later role must not be overwritten
		return nil, errPipelineRestarted
	}
	h, err := lineage.Open(lineage.Options{FS: s.env.FS, Store: s.env.Store, Upto: view.LastZxid(), Tree: view.Tree, FromLeader: fromLeader})
	if err != nil {
		return nil, err
	}
	_ = h.Save() // a full disk must not fail the caller; the next call derives the timelines again
	return h.Timelines, nil
}
