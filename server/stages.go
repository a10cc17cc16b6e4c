package server

import (
	"context"
	"io"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/stages"
)

// stageSessionsTimeout is how long a server that stops waits for the sessions of its stages to close. Closing needs a quorum.
const stageSessionsTimeout = 2 * time.Second

// stageFlushTimeout is how long a server that stops waits for its services, and later for its other stages.
const stageFlushTimeout = 5 * time.Second

// flushStages gives stages a bounded time to finish their work. stop is custom.StopServices or custom.AwaitStopped.
func (s *Server) flushStages(stop func(context.Context, *engine.Runtime) []string) {
	if s.runtime == nil || len(s.options.Stages) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stageFlushTimeout)
	defer cancel()
	for _, id := range stop(ctx, s.runtime) {
		s.log.Warn().Dur("after_ms", stageFlushTimeout).Msgf("stage %s did not stop in time and was abandoned; its buffered work may be lost", id)
	}
}

func (s *Server) stopServices() { s.flushStages(custom.StopServices) }

// dialForStage is the server's custom.Dialer.
func (s *Server) dialForStage(ctx context.Context, remote string, ids []messages.Identity) (io.ReadWriteCloser, error) {
	return s.inside.Dial(ctx, remote, ids)
}

// closeStageSessions stops the services and closes the sessions of all stages, so that their ephemeral nodes do not outlive the server.
func (s *Server) closeStageSessions() {
	if s.runtime == nil {
		return
	}
	pending := custom.CloseSessions(s.runtime)
	if _, serves := s.Serving(); !serves {
		return
	}
	timeout := time.NewTimer(stageSessionsTimeout)
	defer timeout.Stop()
	for _, closed := range pending {
		select {
		case <-closed:
		case <-timeout.C:
			s.log.Warn().Dur("after_ms", stageSessionsTimeout).
				Msg("failed to close the sessions of the stages before shutdown; their ephemeral nodes remain until the sessions expire")
			return
		}
	}
}

// enableStages adds the stages to the pipeline, and logs their warnings.
func (s *Server) enableStages(active []custom.Active) {
	for _, stage := range active {
		s.options.Stages = append(s.options.Stages, stage)
		if stage.Warning != "" {
			s.log.Warn().Msg(stage.Warning)
		}
	}
}

// activeStages returns the stages that are enabled on this server, in the configured order.
func (s *Server) activeStages() (list []custom.Active) {
	for _, stage := range s.options.Stages {
		if active, ok := stage.(custom.Active); ok {
			list = append(list, active)
		}
	}
	return list
}

// ownFeed gives this server a change feed of its own, if its stage runs.
func (s *Server) ownFeed(list []custom.Active) {
	for i := range list {
		if active := &list[i]; active.ID == stages.FeedID {
			s.feed = stages.NewFeed()
			active.New = s.feed.Stage().New
		}
	}
}

// Feed is this server's change feed, nil unless the key stages names the stage feed.
func (s *Server) Feed() *stages.Feed { return s.feed }
