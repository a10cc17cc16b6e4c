//go:build unix

package workload

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
)

// activity is the progress of one group in one phase.
type activity struct {
	*activitySpec
	clients  []*client
	began    time.Duration
	duration time.Duration // of the phase
	joined   int           // clients that the ramp-up has started
	working  int           // clients that have operations left
	inFlight int           // operations that are not complete, without reactions
	turn     int           // the next client of an open loop or of lockstep
	issued   int64
	unsent   int64 // operations that were due and never sent
	expired  bool  // the duration is over, and no overdue operation will be sent any more

	// These fields describe lockstep.
	blockedSince time.Duration // the start of the outage that the next operation waits for, or 0
	overtime     bool          // such an operation has been sent after the duration

	// These fields describe an open loop.
	full, wasFull bool          // no client has room for the operation that is due: now, and at any time
	freed         time.Duration // when a client last had room again
	backlog       int64         // see markBacklog
	marked        bool
}

func (a *activity) paced() bool { return a.rateFrom+a.rateTo > 0 }

func (a *activity) finished() bool {
	return a.working == 0 || a.expired && (a.blockedSince == 0 || a.overtime)
}

// dueBy returns how many operations of an open loop are due within the first t seconds. The rate changes linearly over the phase.
func (a *activity) dueBy(t float64) float64 {
	if a.rateFrom == a.rateTo {
		return a.rateFrom * t
	}
	return a.rateFrom*t + (a.rateTo-a.rateFrom)*t*t/(2*a.duration.Seconds())
}

// nextDue returns when the next operation of an open loop is due. It is the inverse of dueBy.
func (a *activity) nextDue() time.Duration {
	if a.issued == 0 {
		return a.began
	}
	n, slope := float64(a.issued), 0.0
	if a.rateFrom != a.rateTo {
		slope = (a.rateTo - a.rateFrom) / a.duration.Seconds()
	}
	square := a.rateFrom*a.rateFrom + 2*slope*n
	if square < 0 { // a falling rate reaches 0 first
		return a.began + maxDuration
	}
	return a.began + time.Duration(min(2*n/(a.rateFrom+math.Sqrt(square)), maxDuration.Seconds())*float64(time.Second))
}

func (r *runner) startActivities(ph *phaseSpec) (all []*activity) {
	r.lastProgress = r.control.Now()
	for _, spec := range ph.activities {
		a := &activity{activitySpec: spec, clients: r.groups[spec.group.index], began: r.control.Now(), duration: ph.duration}
		a.working = len(a.clients)
		for _, c := range a.clients {
			c.activity, c.joined, c.next, c.round, c.step, c.repetition = a, false, nil, 0, 0, 0
			c.overtime = false
		}
		all = append(all, a)
	}
	return all
}

// runActivities runs the event loop until the phase is complete.
func (r *runner) runActivities(ctx context.Context, ph *phaseSpec, all []*activity) error {
	began := r.control.Now()
	for {
		wait, finished, blocked := time.Second, true, false
		if left := began + ph.duration - r.control.Now(); left > 0 {
			wait, finished = left, len(all) > 0
		}
		deferred := r.deferred
		r.deferred = nil
		for _, c := range deferred {
			r.fill(c, false)
			r.control.Flush(c.session)
		}
		for _, a := range all {
			wait = min(wait, r.advance(a))
			finished = finished && a.finished()
			blocked = blocked || a.lockstep && a.inFlight == 0
		}
		if finished && r.busy == 0 && r.settled() && !r.halted {
			return r.fatal
		}
		if finished && r.busy == 0 || blocked && r.reacting == 0 && !r.settled() {
			if err := r.checkStall(); err != nil {
				return err
			}
			wait = min(wait, r.probeEndings())
		}
		if err := r.poll(ctx, min(wait, r.probeExpiry())); err != nil {
			return err
		}
	}
}

// advance sends the operations of an activity that replies do not trigger, and returns the time until the next one is due.
func (r *runner) advance(a *activity) (wait time.Duration) {
	now, wait := r.control.Now(), time.Second
	if a.duration > 0 && now >= a.began+a.duration && !a.expired {
		now = a.began + a.duration - 1
		if a.paced() && a.working > 0 {
			r.sendDue(a, now)
		}
		a.markBacklog(now + 1)
		if a.unsent = 0; a.paced() && a.working > 0 {
			a.unsent = a.overdue(now + 1)
		}
		a.expired = !a.paced() || a.nextDue() > now || !r.control.Tolerates(a.unsent, a.rate())
	}
	if a.finished() {
		a.markBacklog(now)
		return wait
	}
	for ; a.joined < len(a.clients); a.joined++ {
		if at := a.began + time.Duration(float64(a.rampUp)*float64(a.joined)/float64(len(a.clients))); at > now {
			wait = at - now
			break
		}
		c := a.clients[a.joined]
		c.joined = true
		r.fill(c, false)
		r.control.Flush(c.session)
	}
	switch {
	case a.paced():
		wait = min(wait, r.sendDue(a, now))
	case a.lockstep && a.inFlight == 0 && r.settled():
		if r.step(a, now) {
			wait = 0 // an operation may complete without a reply
		}
	}
	return wait
}

// step starts the next operation of lockstep, and reports whether a client was ready for it.
func (r *runner) step(a *activity, now time.Duration) bool {
	c, at := r.nextReady(a), max(a.began, cmp.Or(a.blockedSince, now))
	a.blockedSince = 0
	if c == nil {
		if slices.ContainsFunc(a.clients, func(c *client) bool { return c.unplanned && !c.done() }) {
			a.blockedSince = at
		}
		return false
	}
	a.overtime = a.expired
	r.start(c, at)
	r.control.Flush(c.session)
	return true
}

// sendDue sends the operations of an open loop that are due, and returns the time until the next one.
func (r *runner) sendDue(a *activity, now time.Duration) time.Duration {
	for {
		due := a.nextDue()
		if due > now {
			return due - now
		}
		c := r.nextReady(a)
		if c == nil {
			a.full, a.wasFull = true, true
			return time.Second // a reply will end the wait
		}
		if a.full {
			a.full, a.freed = false, now
		}
		if due > a.freed {
			_ = r.delays.RecordValue(int64(min(r.control.Now()-due, figure.LatencyMax))) // the value is in range
		}
		r.start(c, due)
		r.control.Flush(c.session)
	}
}

// nextReady returns the next client in turn that can start an operation, or nil.
func (r *runner) nextReady(a *activity) *client {
	for range a.joined {
		a.turn %= a.joined
		c := a.clients[a.turn]
		a.turn++
		// An open loop with large values would otherwise buffer a whole window of them for each client.
		if r.ready(c) && !r.control.Congested(c.session) {
			return c
		}
	}
	return nil
}

// fill starts operations of a closed loop until the client's window is full. It opens a session if the client has work but no session.
func (r *runner) fill(c *client, inCallback bool) {
	a := c.activity
	if a == nil || !c.joined || c.done() || r.halted {
		return
	}
	if a.expired {
		// Operations that an outage has delayed beyond the duration are still sent, so that their latency shows it.
		if c.blockedSince == 0 || c.blockedSince >= a.began+a.duration || c.overtime {
			return
		}
		c.overtime = true
	}
	if c.state == clientClosed {
		r.open(c)
	}
	for !a.paced() && !a.lockstep && r.ready(c) {
		if inCallback && c.next.kind.endsConnection() {
			r.deferred = append(r.deferred, c)
			return
		}
		r.start(c, max(a.began, cmp.Or(c.blockedSince, r.control.Now())))
	}
}

// ready reports whether the client can start its next operation, which it stores in c.next.
func (r *runner) ready(c *client) bool {
	a := c.activity
	if c.state != clientOpen || c.done() || c.inFlight >= a.window || r.halted {
		return false
	}
	if c.next == nil {
		c.next = a.ops[c.step]
		if a.weight > 0 {
			left := int(r.random.Below(a.weight))
			for _, c.next = range a.ops {
				if left -= c.next.weight; left < 0 {
					break
				}
			}
		}
	}
	return !c.next.kind.endsConnection() || c.outstanding()+len(c.held) == 0
}

// start starts the operation that ready has selected. Its latency is measured from the given time.
func (r *runner) start(c *client, at time.Duration) {
	a, o := c.activity, c.next
	position := c.round*o.count + c.repetition
	c.next = nil
	if c.repetition++; c.repetition == o.count {
		c.repetition = 0
		if c.step++; a.weight > 0 || c.step == len(a.ops) {
			c.step, c.round = 0, c.round+1
		}
	}
	if c.done() {
		a.working--
	}
	a.issued++
	a.inFlight++
	c.inFlight++
	if o.kind.endsConnection() {
		r.endConnection(c, o.kind, at)
	} else {
		r.send(c, request{op: o, node: r.pick(o, position), at: at, position: position})
	}
}

// complete accounts for the end of an operation that start began.
func (c *client) complete() {
	c.inFlight--
	c.activity.inFlight--
}
