//go:build unix

package scenario

import (
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// WriteHeard is like Write, but calls onReply for each successful write after the warm-up. It calls begin once the keys are prepared.
// Several loops may call onReply concurrently.
func WriteHeard(begin func(), onReply func(load.Reply)) load.Scenario {
	s := Write()
	s.Load = func(p load.Part) load.Load {
		if p.Loop == 0 {
			begin()
		}
		return &observedWindow{load.NewWindow(p.Window, func(s *load.Session) { s.Set(p.Key()) }), onReply}
	}
	return s
}

type observedWindow struct {
	*load.Window
	onReply func(load.Reply)
}

// Answered passes a measured reply to onReply and then to the window.
func (h *observedWindow) Answered(s *load.Session, op wire.Op, key uint32, code int32) {
	if r := s.Reply(); r.Measured && code == wire.CodeOK {
		h.onReply(r)
	}
	h.Window.Answered(s, op, key, code)
}
