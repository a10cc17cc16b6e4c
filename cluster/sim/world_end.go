package sim

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// calm ends all that is wrong and sees that the ensemble recovers.
func (w *World) calm() {
	if w.failed() {
		return
	}
	w.trace.say("world", "all faults end")
	w.chaos = false
	w.heal()
	if len(w.servers) > 3 {
		// All servers share one processor, and heartbeats grow with the square of their number. On the slowest processor, they leave
		// too little time for requests, so that speed counts as a fault here.
		w.plan.stepCost = min(w.plan.stepCost, 50)
	}
	w.await("all members serve", w.plan.waitTimeout(), func() bool {
		return !slices.ContainsFunc(w.servers, func(s *server) bool { return !s.serving() && w.belongs(s) })
	})
	if w.plan.reconfig && !w.failed() {
		w.pass(10 * time.Second)
		w.leaveBehind()
	}
	for _, c := range w.clients {
		c.idle = true
	}
	w.probe()
	w.await("all requests are answered", w.plan.waitTimeout(), func() bool {
		for _, c := range w.clients {
			if v := c.visit; v == nil || !v.ready || len(v.asked) > 0 {
				return false
			}
		}
		return true
	})
}

// probe sends a write to each server and waits for its answer.
func (w *World) probe() {
	var probes []*client
	for _, s := range w.servers {
		c := w.newClient(s)
		if w.plan.leaderRefuses {
			c.always = nil // the leader accepts no clients
		}
		c.idle = true
		probes = append(probes, c)
	}
	asked := map[*client]bool{}
	w.await("each server acknowledges a write", w.plan.waitTimeout(), func() bool {
		all := true
		for _, c := range probes {
			v := c.visit
			if v != nil && v.ready && !asked[c] {
				asked[c] = true
				v.ask(question{op: messages.OpCreate, path: "/" + c.name}, createRequest("/"+c.name))
			}
			all = all && asked[c] && v != nil && len(v.asked) == 0
		}
		return all
	})
	w.clients = append(w.clients, probes...)
}

// same reports whether all servers have applied all of the history.
func (w *World) same() bool {
	return !slices.ContainsFunc(w.servers, func(s *server) bool { return s.life == nil || s.applied != w.history.last() })
}

// farewell disconnects all clients and checks what is left.
func (w *World) farewell() {
	if w.failed() {
		return
	}
	w.await("all servers have applied the same transactions", w.plan.waitTimeout(), w.same)
	if !w.failed() {
		w.agree()
		w.sameMembers()
	}
	for _, c := range w.clients {
		c.gone = true
		for _, v := range append(c.left, c.visit) {
			if v != nil {
				v.close()
			}
		}
	}
	// The expiries may use up an epoch, and the next one restarts the timeouts of the remaining sessions.
	timeout := w.plan.waitTimeout() + 40*w.plan.tick
	w.await("all sessions have expired", timeout, func() bool { sessions, _ := w.history.open(); return sessions == 0 })
	// Of a client that has vanished before it had a session nothing is ever heard: that takes its own time.
	w.await("all connections are closed", w.plan.waitTimeout(), func() bool {
		for _, s := range w.servers {
			if s.life == nil || s.life.rt.Conns.Len() > 0 {
				return false
			}
		}
		return true
	})
	w.pass(time.Second)
	// Meanwhile the sweeper may have removed a container, which some have applied and others not.
	w.await("all servers have applied the same final transactions", w.plan.waitTimeout(), w.same)
	if !w.failed() {
		w.settled()
		w.lostSessions()
		w.keptRestores()
		w.agree()
	}
	w.halt()
}

// halt stops all servers in good order.
func (w *World) halt() {
	stopped := 0
	for _, s := range w.servers {
		if w.failed() {
			return
		}
		s.stop(func() { stopped++ })
	}
	w.await("all servers have stopped", w.plan.waitTimeout(), func() bool { return stopped == len(w.servers) })
}
