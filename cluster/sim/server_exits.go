package sim

import (
	"errors"
	"time"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

// reap ends the processes that must end, and reports whether that was to be expected.
func (w *World) reap() {
	w.ending = false
	for _, s := range w.servers {
		l := s.life
		if l == nil {
			continue
		}
		if l.fs.Failed() > 0 {
			l.excused = true
		}
		if l.fatal == nil {
			continue
		}
		if s.mounted != nil && errors.Is(l.fatal, persistence.ErrLogMissing) {
			s.remount("refuses to start without its log, which is then remounted")
			continue
		}
		if s.mayExit {
			s.exitErr = l.fatal
			s.kill("its process has exited")
			w.later(time.Second, s.start)
			continue
		}
		if !l.excused && !errors.Is(l.fatal, disktest.ErrPowerCut) {
			w.fail("process", "%s would have exited: %v", s.name, l.fatal)
			return
		}
		w.stats.add("process exited after an injected error")
		s.kill("its process has exited")
		s.startIn(w.between(0, 2*time.Second))
	}
}
