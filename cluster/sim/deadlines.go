package sim

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Random requests rarely arrive just before a session or a node expires. The clients of a run with the full API therefore also aim at
// those moments.

const sweepInterval = time.Second

// fallSilent lets a client prove with two syncs that its session is alive, and then send nothing more. They follow a request that its
// server has reported to the leader so closely that the server need not report them. The session must still last for its whole timeout.
func (w *World) fallSilent(c *client) {
	v, resolution := c.visit, c.sessionTimeout()/jute.TouchesPerTimeout
	sync := func(then func()) {
		if v.usable() {
			v.ask(question{op: messages.OpSync, then: then}, jute.AppendString(nil, messages.RootPath))
		}
	}
	w.trace.say(c.name, "proves that its session is alive, and falls silent")
	c.idle, c.leaving = true, true
	w.later(2*resolution, func() {
		sent := w.clock.us
		sync(func() {
			roundTrip := time.Duration(w.clock.us-sent) * time.Microsecond
			w.later(max(0, w.between(resolution*3/4, resolution)-2*roundTrip), func() {
				sync(func() { sync(func() { c.gone = true }) })
			})
		})
	})
	w.later(c.sessionTimeout(), func() {
		c.gone = true
		c.host.Crash()
	})
}

// raceNextSweep is called after a sweep. A client creates a TTL node and a container that are due at the next sweep. Shortly before that
// sweep, it renews the first or replaces the second.
func (w *World) raceNextSweep() {
	if !w.plan.fullAPI || !w.chaos || len(w.clients) == 0 || w.rand.IntN(4) > 0 {
		return
	}
	v := pick(w.rand, w.clients...).visit
	send := func(ops ...jute.MultiOp) {
		if v.usable() && v.load != nil && !v.c.idle && !v.c.gone && !v.c.reads {
			v.ask(question{op: messages.OpMulti}, jute.AppendMulti(nil, ops))
		}
	}
	create := func(op messages.OpCode, path string, flags int32) jute.MultiOp {
		r := jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll), Flags: flags, TTL: sweepInterval.Milliseconds() / 2}
		return jute.MultiOp{Op: op, Record: r}
	}
	remove := func(path string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpDelete, Record: jute.PathVersion{Path: path, Version: -1}}
	}
	w.serial++
	ttl, container := fmt.Sprintf("/seq/ttl%d", w.serial), fmt.Sprintf("/seq/container%d", w.serial)
	newContainer := create(messages.OpCreateContainer, container, stage.FlagContainer)
	send(create(messages.OpCreateTTL, ttl, stage.FlagTTL), newContainer, create(messages.OpCreate, container+"/c", 0),
		remove(container+"/c"))
	w.later(sweepInterval-w.between(0, 4*(w.plan.delay+w.plan.jitter)+w.plan.diskDelay), func() {
		if w.rand.IntN(2) == 0 {
			send(jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: ttl, Version: -1}})
		} else {
			send(remove(container), newContainer)
		}
	})
}
