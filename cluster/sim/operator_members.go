package sim

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// bootstrap starts the first servers, one of them late.
func (o *operator) bootstrap() {
	late := o.anyServer()
	o.switchOff(late)
	for _, s := range o.servers {
		s.startIn(o.between(0, 500*time.Millisecond))
	}
	o.proceedFor(o.between(0, 2*time.Second))
	o.switchOn(late)
	o.settle()
}

// joinHosts returns the value of --join: the first machines, and those that are switched on.
func (w *World) joinHosts() (hosts []string) {
	for _, m := range w.membership.Members {
		hosts = append(hosts, m.Addresses[0].Host)
	}
	return append(hosts, w.names(func(s *server) bool { return !slices.Contains(hosts, s.name) })...)
}

// joined stores the membership that a waiting server has found, and starts it as a member. Only a new ensemble's membership has version
// 0.
func (s *server) joined(id messages.ServerID, m messages.Membership) {
	o := s.w.operator
	s.kill("has found its ensemble")
	s.id, s.myid, s.volume.id, s.volume.members = id, 0, id, m
	if m.Version == 0 {
		o.did(s, "founder started")
		o.checkFounder(s)
		o.permit(s.disk)
	} else {
		o.did(s, "server joined")
	}
	s.startIn(o.between(0, 50*time.Millisecond))
}

func (w *World) killWaiting() bool {
	s := w.anyServer()
	if s.waiting == nil {
		return false
	}
	s.kill("is killed")
	s.startIn(w.between(0, time.Second))
	return true
}

func (w *World) panicReconciler() bool {
	s := w.victim()
	if s == nil || !w.plan.joins || s.life.armed != nil {
		return false
	}
	s.life.armed = &armedPanic{kind: "reconciler", left: 1}
	return true
}

// join adds a machine.
func (o *operator) join() { o.newServer(0, o.rand).start() }

// leave removes a member and switches its machine off. If fewer than three voters would remain, it first adds a new member.
func (o *operator) leave() {
	if len(o.servers) <= 3 {
		o.join()
		o.settle()
	}
	s := o.anyServer()
	if o.rand.IntN(3) == 0 {
		o.lose(func(s *server) { s.kill("is killed") })
	}
	o.remove(s.id)
	o.proceed()
	o.switchOff(s)
}

// remove asks the leader to remove a member. If the leader reports success, the removal must be committed.
func (o *operator) remove(id messages.ServerID) {
	leader := o.leader()
	if leader == nil {
		return
	}
	o.named[id] = true
	o.commands.leave(leader, id, func(left messages.Membership, err error) {
		if err != nil {
			o.did(leader, "leave refused")
			return
		}
		o.did(leader, "member left")
		o.reported = append(o.reported, removal{id, left.Version})
	})
}

// removeAbsent removes the members whose machines were switched off permanently, and checks the removals that were reported.
func (o *operator) removeAbsent() {
	var retryAt int64
	o.waitFor("absent members are removed", func() bool {
		for _, m := range o.members().Members {
			if slices.ContainsFunc(o.servers, func(s *server) bool { return s.id == m.ID }) {
				continue
			}
			if o.clock.us >= retryAt {
				retryAt = o.clock.us + time.Second.Microseconds()
				o.remove(m.ID)
			}
			return false
		}
		return true
	})
	o.checkReportedRemovals()
}

// replace switches a machine off and joins another one under its id. The old machine returns, usually after the replacement is complete.
func (o *operator) replace() {
	old := o.anyServer()
	o.switchOff(old)
	o.named[old.id] = true
	replacement := o.newServer(old.id, o.rand)
	replacement.myid = old.id
	replacement.start()
	early := o.rand.IntN(3) == 0
	if early {
		o.proceed()
		o.did(old, "machine returns during its replacement")
	} else {
		o.settle()
		o.named[old.id] = true
		o.did(old, "replaced machine returns")
	}
	o.switchOn(old)
	o.offerQuorum(old)
	o.switchOff(old)
	if early && !replacement.serving() { // the old directory may have won
		o.mount(replacement, emptyMedium(), "disk emptied")
	}
}

// outage stops a minority of the machines for longer than members.removeAfter.
func (o *operator) outage() {
	if o.rand.IntN(2) == 0 {
		o.join()
		o.settle()
	}
	var stopped []*server
	for range 1 + o.rand.IntN((len(o.servers)-1)/2) {
		s := o.anyServer()
		o.switchOff(s)
		o.did(s, "machine silent for longer than removeAfter")
		stopped = append(stopped, s)
	}
	o.proceedFor(o.plan.removeAfter + time.Duration(o.plan.syncLimit+2)*o.plan.tick)
	for _, s := range stopped {
		o.switchOn(s)
	}
}
