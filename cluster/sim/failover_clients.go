package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// usable reports whether a connection, which may be nil, accepts requests.
func (v *visit) usable() bool {
	return v != nil && v.ready && !v.closed && !v.closing && !v.abandoned()
}

// connected returns the current connections of the clients that have one.
func (f *failover) connected() (visits []*visit) {
	for _, c := range f.clients {
		if c.visit.usable() {
			visits = append(visits, c.visit)
		}
	}
	return visits
}

// prepare leaves requests in flight. Some have not reached the leader, some only the leader knows, and some are committed without their
// member's knowledge.
func (f *failover) prepare() {
	leader := f.leader()
	if f.rand.IntN(8) == 0 {
		s := f.other(leader)
		f.harmed[s], f.blank[s] = true, true
		s.kill("is restarted")
		s.start()
		f.pass(f.between(0, f.plan.tick/2))
	}
	for range f.rand.IntN(3) {
		f.onAnyConnection(f.roam)
	}
	f.work(2, 8*f.plan.delay)
	switch f.rand.IntN(5) {
	case 0, 1:
		s := f.other(leader)
		f.stall(leader, s)
		f.outdateRejections(s)
	case 2:
		f.stall(f.other(leader), leader)
	case 3:
		for _, s := range f.servers {
			f.stall(leader, s)
		}
	}
	f.work(3+f.rand.IntN(8), 2*(f.plan.delay+f.plan.jitter)+f.plan.diskDelay)
	f.turns()
}

// work lets clients act n times, at intervals of up to maxInterval.
func (f *failover) work(n int, maxInterval time.Duration) {
	for ; n > 0 && !f.failed(); n-- {
		switch c, kind := pick(f.rand, f.clients...), f.rand.IntN(24); {
		case c.visit == nil && kind < 12:
			c.connect(f.anyServer())
		case kind < 10:
			f.onAnyConnection(f.requests)
		case kind < 15:
			f.onAnyConnection(f.rejectThenEnable)
		case kind < 19:
			f.compete()
		case kind < 21:
			f.onAnyConnection(f.roam)
		case kind < 23:
			f.onAnyConnection(func(v *visit) { v.ask(question{op: messages.OpPing}, nil) })
		default:
			f.onAnyConnection(func(v *visit) {
				f.requests(v)
				v.closing = true
				v.ask(question{op: messages.OpCloseSession}, nil)
			})
		}
		f.pass(f.between(0, maxInterval))
		f.checkDeadlines()
	}
}

// workUntil lets clients act occasionally until done returns true or the timeout has passed.
func (f *failover) workUntil(timeout time.Duration, done func() bool) {
	end := f.clock.us + timeout.Microseconds()
	for interval := time.Millisecond; f.clock.us < end && !f.failed(); interval = min(2*interval, f.plan.tick) {
		if f.pass(interval); done() && interval > 4*f.plan.delay {
			return
		}
		f.work(f.rand.IntN(2), 0)
		f.checkDeadlines()
	}
}

func (f *failover) onAnyConnection(act func(*visit)) {
	if visits := f.connected(); len(visits) > 0 {
		act(pick(f.rand, visits...))
	}
}

func (f *failover) requests(v *visit) {
	for range 1 + f.rand.IntN(3) {
		if v.load != nil && f.rand.IntN(3) > 0 {
			v.sendLoad()
		} else {
			f.request(v)
		}
	}
}

// newPath returns a path that no request has used. The round ends with a read of it, which reveals unanswered writes to the checkers.
func (f *failover) newPath() string {
	f.serial++
	f.paths = append(f.paths, fmt.Sprintf("/f%d", f.serial))
	return f.paths[len(f.paths)-1]
}

func (f *failover) create(v *visit, path string) {
	f.serial++
	r := jute.CreateRequest{Path: path, Data: fmt.Appendf(nil, "d%d", f.serial), ACL: messages.WorldACL(messages.PermAll)}
	v.ask(question{op: messages.OpCreate, path: path}, r.Append(nil, messages.OpCreate))
}

func (f *failover) set(v *visit, path string) {
	f.serial++
	r := jute.SetDataRequest{Path: path, Data: fmt.Appendf(nil, "d%d", f.serial), Version: -1}
	v.ask(question{op: messages.OpSetData, path: path}, r.Append(nil))
}

func (f *failover) get(v *visit, path string, watch bool) {
	r := jute.PathWatch{Path: []byte(path), Watch: watch}
	v.ask(question{op: messages.OpGetData, path: path, watch: watch}, r.Append(nil))
}

// rejectThenEnable sends a write that is rejected, and then a write after which the first one would succeed.
func (f *failover) rejectThenEnable(v *visit) {
	path := f.newPath()
	f.set(v, path)
	f.create(v, path)
	f.get(v, path, true)
}

// outdateRejections lets a client of a member that does not hear from the leader send writes that are rejected. A client of another member
// makes each of them valid, and only then does a write follow that is committed. Some of the writes have another error in a state that was
// outdated when they were sent.
func (f *failover) outdateRejections(s *server) {
	visits := f.connected()
	here := slices.IndexFunc(visits, func(v *visit) bool { return v.s == s })
	elsewhere := slices.IndexFunc(visits, func(v *visit) bool { return v.s != s })
	if here < 0 || elsewhere < 0 || f.rand.IntN(3) == 0 {
		return
	}
	v, other, roundTrip := visits[here], visits[elsewhere], 4*f.plan.delay+2*f.plan.jitter+f.plan.diskDelay
	step := func(by *visit, act func(*visit, string), path string) {
		if by.usable() {
			act(by, path)
			f.pass(roundTrip)
		}
	}
	for range 1 + f.rand.IntN(2) {
		path := f.newPath()
		if f.rand.IntN(2) == 0 {
			step(v, func(v *visit, path string) { f.get(v, path, true) }, path)
			step(v, f.set, path)
			step(other, f.create, path)
			continue
		}
		f.paths = append(f.paths, path+"/c")
		step(other, f.create, path)
		step(other, f.create, path+"/c")
		step(v, f.create, path+"/c")
		step(other, f.delete, path+"/c")
	}
	step(v, f.create, f.newPath())
}

func (f *failover) delete(v *visit, path string) {
	r := jute.PathVersion{Path: path, Version: -1}
	v.ask(question{op: messages.OpDelete, path: path}, r.Append(nil))
}

// compete lets two clients create the same node, so that one rejection depends on a proposal that may be lost.
func (f *failover) compete() {
	path := f.newPath()
	for range 2 {
		f.onAnyConnection(func(v *visit) {
			if f.create(v, path); f.rand.IntN(2) == 0 {
				f.set(v, path)
			}
		})
	}
}

// roam abandons a connection with writes in flight, without closing it, and continues the session on another server. The writes may stay
// in the network for several failovers. Some clients move twice, so that their restarted xids collide.
func (f *failover) roam(v *visit) {
	c, next := v.c, f.other(v.s)
	if leader := f.leader(); leader != nil && leader != v.s && f.rand.IntN(2) == 0 {
		next = leader
	}
	switch f.rand.IntN(3) {
	case 0:
		f.net.Stall(c.name, v.s.name)
		f.later(f.between(0, pick(f.rand, f.plan.tick, 15*f.plan.tick)), func() { f.net.Heal(c.name, v.s.name) })
		f.stats.add("session moved with writes delayed in the network")
	case 1:
		if f.preparing {
			f.stall(v.s, f.leader())
		}
		fallthrough
	default:
		f.stats.add("session moved with writes in flight")
	}
	path := f.newPath()
	f.create(v, path)
	f.set(v, path)
	f.trace.say(c.name, "moves to %s without closing its connection", next.name)
	c.leave()
	c.connect(next)
	c.visit.onReady = func(v *visit) {
		switch f.rand.IntN(4) {
		case 0:
			f.roam(v)
		case 1:
			f.get(v, path, true) // without a write, no transaction shows that the session has moved
		default:
			f.create(v, path)
			f.set(v, path)
		}
	}
}

// readBack waits until each connection has answered a sync, and reads the nodes through one of them.
func (f *failover) readBack(paths []string) {
	visits := f.connected()
	for _, v := range visits {
		v.ask(question{op: messages.OpSync, path: messages.RootPath}, jute.AppendString(nil, messages.RootPath))
	}
	f.onAnyConnection(func(v *visit) {
		for _, path := range paths {
			if path[0] != '/' {
				path = "/" + path
			}
			f.get(v, path, false)
		}
	})
	f.await("all requests are answered", f.plan.waitTimeout(), func() bool {
		return !slices.ContainsFunc(visits, func(v *visit) bool { return v.usable() && len(v.asked) > 0 })
	})
}
