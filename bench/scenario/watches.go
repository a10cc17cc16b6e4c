//go:build unix

package scenario

import (
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// WatchEach sets a watch on each key. If fire is true, it then writes each key and waits for all events.
func WatchEach(fire bool) load.Scenario {
	return load.Scenario{Name: "watches", Title: "a watch on every key", Load: func(p load.Part) load.Load {
		return &watchLoad{part: p, fire: fire}
	}}
}

// watchLoad makes one pass over the keys to watch them and one to write them.
type watchLoad struct {
	load.Quiet
	part          load.Part
	fire          bool
	next, watched int
	set           int // number of keys written
	events        int
	began         time.Duration
}

// Start fills the window.
func (w *watchLoad) Start(s *load.Session) {
	for range w.part.Window {
		w.send(s)
	}
}

// send watches the next key or, once all keys are watched, writes the next key.
func (w *watchLoad) send(s *load.Session) {
	switch {
	case w.next < w.part.Keys:
		s.Watch(uint32(w.next))
		w.next++
	case w.fire && w.watched == w.part.Keys && w.set < w.part.Keys:
		if w.set == 0 {
			w.began = s.Now()
		}
		s.Set(uint32(w.set))
		w.set++
	}
}

// Answered sends the next request. The session that registered the last watch performs all the writes, with up to a window of them
// outstanding. The other sessions send nothing more.
func (w *watchLoad) Answered(s *load.Session, op wire.Op, _ uint32, code int32) {
	if op == wire.OpWatch && code == wire.CodeOK {
		if w.watched++; w.watched == w.part.Keys {
			w.Start(s)
			return
		}
	}
	w.send(s)
}

// Event counts watch events and records the time from the first write to the last event.
func (w *watchLoad) Event(s *load.Session, _ uint32) {
	if w.events++; w.events == w.part.Keys {
		s.Record(wire.OpLastEvent, s.Now()-w.began)
	}
}

// Done reports whether all keys are watched and, if fire is set, all events have arrived.
func (w *watchLoad) Done() bool {
	return w.watched == w.part.Keys && (!w.fire || w.events == w.part.Keys)
}
