package sim

import (
	"slices"
	"time"
)

// resumeDeposedLeader suspends the leader until clients have seen a write of its successor. When it resumes, it cannot reach the other
// servers, and finds the requests that clients have sent in the meantime.
func (w *World) resumeDeposedLeader() bool {
	i := slices.IndexFunc(w.servers, (*server).leads)
	if i < 0 || w.servers[i].life.process.paused {
		return false
	}
	old, l := w.servers[i], w.servers[i].life
	w.trace.say(old.name, "is suspended until it has a successor")
	l.process.paused = true
	for end := w.clock.us + 5*time.Second.Microseconds(); w.told.Epoch() <= l.epoch && w.clock.us < end && !w.failed(); {
		if c := w.clients[w.rand.IntN(len(w.clients))]; c.visit != nil && c.visit.ready && !c.visit.closing && c.visit.s != old {
			w.request(c.visit)
		}
		w.pass(10 * time.Millisecond)
	}
	for _, c := range w.clients {
		if v := c.visit; v != nil && v.ready && !v.closing && v.s == old && c.reads {
			w.request(v)
		}
	}
	w.partitionFor(time.Second, []string{old.name}, w.names(func(s *server) bool { return s != old }))
	l.process.resume()
	return w.told.Epoch() > l.epoch
}
