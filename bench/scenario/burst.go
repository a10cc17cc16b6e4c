//go:build unix

package scenario

import (
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Burst makes each session send a full window of gets for random keys, wait for all replies, and repeat. It times the first reply of
// each burst, which exposes a server that prepares all replies before it sends any.
func Burst() load.Scenario {
	return load.Scenario{Name: "burst", Title: "many gets at once, first answer", Prepare: Prepare, Load: func(p load.Part) load.Load {
		return &burst{part: p, sent: make(map[*load.Session]time.Duration)}
	}}
}

type burst struct {
	load.Quiet
	part load.Part
	sent map[*load.Session]time.Duration // when each session started waiting for its first reply
}

// Start sends a burst of gets.
func (b *burst) Start(s *load.Session) {
	b.sent[s] = s.Now()
	for range b.part.Window {
		s.Get(b.part.Key())
	}
}

// Answered records the latency of the first reply and starts a new burst after the last one.
func (b *burst) Answered(s *load.Session, _ wire.Op, _ uint32, _ int32) {
	if sent, first := b.sent[s]; first {
		s.Record(wire.OpFirst, s.Now()-sent)
		delete(b.sent, s)
	}
	if s.Outstanding() == 0 {
		b.Start(s)
	}
}
