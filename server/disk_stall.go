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
