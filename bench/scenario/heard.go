//go:build unix

package scenario

import (
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// WriteHeard is like Write, but calls onReply for each successful write after the warm-up. It calls begin once the keys are prepared.
// Several loops may call onReply concurrently.
func WriteHeard(begin func(), hear func(load.Reply)) load.Scenario {
	s := Write()
	s.Load = func(p load.Part) load.Load {
		if p.Loop == 0 {
			begin()
		}
		return &heard{load.NewWindow(p.Window, func(s *load.Session) { s.Set(p.Key()) }), hear}
	}
	return s
}

type heard struct {
	*load.Window
	hear func(load.Reply)
}

// Answered passes a measured reply to onReply and then to the window.
func (h *heard) Answered(s *load.Session, op wire.Op, key uint32, code int32) {
	if r := s.Reply(); r.Measured && code == wire.CodeOK {
		h.hear(r)
	}
	h.Window.Answered(s, op, key, code)
}
