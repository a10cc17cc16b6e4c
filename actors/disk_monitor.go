package actors

import (
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence"
)

// DiskMonitor configures the actor that detects a stalled disk and publishes engine.DiskStall.
type DiskMonitor struct {
	Store     *persistence.Store
	View      *atomic.Pointer[View]
	SyncLimit time.Duration
	InitLimit time.Duration
	// Notify, if not nil, receives an engine.DiskStall after each measurement during a stall, and one when the stall has ended.
	Notify *actor.PID
}

// maxMonitorInterval is the longest time between two measurements.
const maxMonitorInterval = engine.WakeInterval

// Start spawns the monitor. It has no parent, because it must continue while the role's actor is blocked or is stopping.
func (m DiskMonitor) Start(rt *engine.Runtime) (*actor.PID, error) {
	a := &diskMonitorActor{
		DiskMonitor: m, rt: rt, log: rt.Log.With().Str("component", "disk").Logger(),
		interval: min(max(m.SyncLimit/10, time.Millisecond), maxMonitorInterval),
	}
	return rt.System.Root.SpawnNamed(rt.SharedProps("diskmonitor", func() actor.Actor { return a }), "diskmonitor")
}

type measureDisk struct{}

// diskMonitorActor keeps its state across a restart.
type diskMonitorActor struct {
	DiskMonitor
	rt       *engine.Runtime
	log      zerolog.Logger
	interval time.Duration
	timer    engine.Timer
	measured int64         // in monotonic microseconds
	unprobed time.Duration // time since the last stage.ProbeDisk
}

// Receive implements actor.Actor.
func (a *diskMonitorActor) Receive(ctx actor.Context) {
	switch ctx.Message().(type) {
	case *actor.Started, measureDisk:
		a.stopTimer()
		self, root := ctx.Self(), a.rt.System.Root
		a.timer = a.rt.Clock.After(engine.Aligned(a.rt.Clock, a.interval), func() { root.Send(self, measureDisk{}) })
		a.measure(ctx)
	case *actor.Stopping, *actor.Restarting:
		a.stopTimer()
	default:
		a.rt.Unexpected(ctx, &a.log)
	}
}

func (a *diskMonitorActor) stopTimer() {
	if a.timer != nil {
		a.timer.Stop()
	}
}

func (a *diskMonitorActor) measure(ctx actor.Context) {
	now := a.rt.Clock.MonoUs()
	// A late timer shows that the process was suspended or starved, which is not the disk's fault.
	elapsed := min(time.Duration(now-a.measured)*time.Microsecond, 2*a.interval)
	a.measured = now

	was, view := a.rt.DiskStall(), a.View.Load()
	var s engine.DiskStall
	s.Age, s.BackgroundAge = a.Store.Operations().Ages(elapsed)
	s.BackgroundStalled = s.BackgroundAge > max(a.InitLimit, a.SyncLimit)
	s.Stalled = s.Age > a.SyncLimit || s.BackgroundStalled && view == nil
	if s != was {
		a.rt.SetDiskStall(s)
		a.report(was, s)
	}
	if a.Notify != nil && (s.Stalled || was.Stalled) {
		ctx.Send(a.Notify, s)
	}
	if a.unprobed += elapsed; a.unprobed >= a.SyncLimit/2 && s.Age == 0 && view != nil && view.Sync != nil {
		a.unprobed = 0
		// Only a very recent fsync replaces the probe, so that members with shared storage notice a stall at similar times.
		ctx.Send(view.Sync, stage.ProbeDisk{Idle: a.interval})
	}
}

// report logs the start and the end of a stall. Both are errors, so that a log that shows the start also shows the end.
func (a *diskMonitorActor) report(was, s engine.DiskStall) {
	switch {
	case s.Stalled && !was.Stalled:
		a.log.Error().Int64("ms", max(s.Age, s.BackgroundAge).Milliseconds()).
			Msg("disk stalled: an operation has not returned within syncLimit; this server acknowledges no writes until it does")
	case was.Stalled && !s.Stalled:
		a.log.Error().Int64("ms", max(was.Age, was.BackgroundAge).Milliseconds()).Msg("disk stall ended: the operation has returned")
	case s.Stalled:
	case s.BackgroundStalled && !was.BackgroundStalled:
		a.log.Error().Int64("ms", s.BackgroundAge.Milliseconds()).
			Msg("disk stalled: a snapshot or a read has made no progress within initLimit; this server cannot take part in the next election")
	case was.BackgroundStalled && !s.BackgroundStalled:
		a.log.Error().Int64("ms", was.BackgroundAge.Milliseconds()).Msg("disk stall ended: the snapshot or read continues")
	}
}
