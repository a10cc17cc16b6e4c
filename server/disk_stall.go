package server

import (
	"time"

	"github.com/troupekeeper/troupe/actors"
)

// standaloneStallTicks replaces syncLimit on a standalone server whose configuration does not set it.
const standaloneStallTicks = 5

// monitorStandaloneDisk starts the disk monitor of a standalone server. In an ensemble the peer starts it.
func (s *Server) monitorStandaloneDisk() (err error) {
	e, tick := &s.config.Ensemble, s.config.Session.Tick
	ticks := standaloneStallTicks
	if s.config.IsSet("syncLimit") && e.SyncLimit > 0 {
		ticks = e.SyncLimit
	}
	s.diskMonitor, err = actors.DiskMonitor{
		Store: s.store, View: &s.view, SyncLimit: time.Duration(ticks) * tick, InitLimit: time.Duration(max(e.InitLimit, 2*ticks)) * tick,
	}.Start(s.runtime)
	return err
}

// stalledStopTimeout is how long Stop waits for the role if the disk is already stalled.
const stalledStopTimeout = time.Second

// stopRole stops the role, and reports whether it has abandoned a disk operation. Every acknowledged write is already durable.
func (s *Server) stopRole() (abandoned bool) {
	if s.role == nil {
		return false
	}
	timeout := stopPatience
	if stall := s.runtime.DiskStall(); stall.Stalled || stall.BackgroundStalled {
		timeout = stalledStopTimeout
	}
	stopped := s.stopActorWithin(s.role, timeout)
	stall := s.runtime.DiskStall()
	return !stopped && stall.Age+stall.BackgroundAge > 0
}
