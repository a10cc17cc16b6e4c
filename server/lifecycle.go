package server

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/persistence"
)

// stopPatience is how long Stop waits for one part. A part that takes longer is left behind: what it holds isn't
// acknowledged, and a process that hangs at its end is worse.
const stopPatience = 10 * time.Second

// Stop stops the features, closes the stages' sessions and the clients' connections, stops the stages, syncs and closes the log,
// archives its end, and unlocks the data directory. It may be called more than once, and before Start.
func (s *Server) Stop() {
	s.stopping.Store(true)
	s.once.Do(s.stop)
}

func (s *Server) stop() {
	s.features.Stop()
	s.closeStageSessions()
	s.stopActor(s.loopbackListener)
	s.stopActor(s.listener)
	if s.listener == nil && s.client != nil {
		s.client.Close()
	}
	abandoned := s.stopRole()
	s.flushStages(custom.AwaitStopped)
	s.stopActor(s.diskMonitor)
	s.ports.close()
	s.stopActor(s.commands)
	s.features.Finish()
	if s.stopLoops != nil {
		s.stopLoops()
	}
	if s.runtime != nil {
		s.runtime.System.Shutdown()
	}
	// During a stall a write may still complete, so the directory stays locked until the process exits.
	if s.store != nil && !abandoned {
		if err := s.store.Close(); err != nil {
			s.log.Warn().Err(err).Msg("failed to unlock the data directory")
		}
	}
}

// stopActor stops an actor with its children and waits until all of them are gone.
func (s *Server) stopActor(pid *actor.PID) { s.stopActorWithin(pid, stopPatience) }

// stopActorWithin is like stopActor, and reports whether the actor has stopped in time.
func (s *Server) stopActorWithin(pid *actor.PID, timeout time.Duration) bool {
	if pid == nil {
		return true
	}
	gone := make(chan struct{})
	watcher := s.runtime.System.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(pid)
			ctx.Stop(pid)
		case *actor.Terminated:
			close(gone)
			ctx.Stop(ctx.Self())
		}
	}))
	select {
	case <-gone:
		return true
	case <-time.After(timeout):
		s.log.Warn().Str("actor", pid.Id).Dur("after_ms", timeout).Msg("an actor did not stop in time and was abandoned")
		s.runtime.System.Root.Stop(watcher)
		return false
	}
}

// recoveryProgress passes on how far a recovery is, and notes for probes that it gets on.
func (s *Server) recoveryProgress(p persistence.Progress) {
	s.recoveryUs.Store(s.o.Clock.MonoUs())
	if s.o.Progress != nil {
		s.o.Progress(p)
	}
}
