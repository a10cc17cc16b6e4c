//go:build unix

package workload

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// This file keeps the clients of a workload with `on-error: continue` connected.

const (
	sweepInterval = 10 * time.Millisecond
	maxBackoff    = 200 * time.Millisecond
)

// backoff returns the delay after the given number of consecutive failures.
func backoff(failures int) time.Duration { return min(sweepInterval<<min(failures, 8)/2, maxBackoff) }

// outage describes a client's time without a usable connection. It is zero while the client is connected.
type outage struct {
	cause      error         // the latest failure
	began      time.Duration // when the first failure was noticed
	attempts   int
	redial     bool  // the client waits for its next attempt
	unplanned  bool  // the outage did not start with an operation of the workload
	expired    bool  // the client needs a new session
	unrestored error // why a setWatches request has failed on this connection
}

func timedOut(err error) bool {
	return errors.Is(err, wire.ErrNoAnswer) || errors.Is(err, os.ErrDeadlineExceeded)
}

// dropped is called when a connection, or an attempt to connect, has failed.
func (r *runner) dropped(s *load.Session, err error) {
	if r.stopped {
		return
	}
	c, now := r.clients[s.Index()], r.control.Now()
	if timedOut(err) {
		r.avoidUntil[c.server] = now + 4*r.cfg.ReplyTimeout
		c.timeouts++
	}
	switch {
	case c.state != clientOpening && c.state != clientResuming:
		r.connectionBroke(c, err)
	case !r.w.continueOnError:
		r.control.Lose(1, err)
	case c.state == clientResuming && !c.expired && errors.Is(err, wire.ErrRefusedSession):
		r.note("a session expired and was replaced", 1)
		c.expired = true
		for t, owned := range c.owned {
			c.owned[t] = slices.DeleteFunc(owned, func(ch child) bool { return ch.ephemeral })
		}
	case wire.ClosedByConnLimit(err): // usual during an election; checkOutage reports the possible causes if it lasts
		r.note("connection attempt failed: "+r.cfg.Servers[c.server]+" closed the connection", 1)
	default:
		r.note("connection attempt failed: "+err.Error(), 1)
	}
	r.disturbed, r.halted = true, !r.continues()
	r.postponeEndings()
	if r.halted {
		c.state = clientClosed
	} else if c.state != clientClosed {
		r.scheduleAttempt(c, err)
	}
}

// connectionBroke ends the outstanding requests of a client.
func (r *runner) connectionBroke(c *client, err error) {
	// A request whose reply the loop has counted as wrong is no longer outstanding in the session.
	r.countLoss(min(c.unanswered(), c.session.Outstanding()), err)
	if c.state == clientClosing {
		if c.unanswered() > 0 {
			r.markFailed(opClose)
		}
		r.Closed(c.session)
		return
	}
	if c.state == clientOpen {
		latest := r.control.Now()
		if timedOut(err) { // possibly a ping
			latest -= r.cfg.ReplyTimeout
		}
		c.unplanned, c.since = true, max(c.waitingSince(latest), c.heard)
		if c.inFlight > 0 && c.activity != nil && c.activity.lockstep {
			c.activity.blockedSince = c.since
		}
	}
	for c.outstanding() > 0 {
		r.abandon(c, r.pop(c), err)
	}
	c.listing = listing{}
	r.suspend(c)
}

// suspend marks a client whose session is about to move to another connection. The client counts as busy until its watches are
// restored, however many connections that takes, so that its phase cannot end before.
func (r *runner) suspend(c *client) {
	r.failOverdue(c)
	if c.state == clientOpen {
		r.busy++
	}
	c.state, c.unrestored = clientResuming, nil
	for _, s := range c.subscriptions {
		s.active, s.total = false, 0 // a lagging server reports some changes again
	}
}

func (r *runner) scheduleAttempt(c *client, cause error) {
	now := r.control.Now()
	if c.attempts == 0 {
		c.began = now
	}
	c.cause, c.redial, c.retryAt = cause, true, now
	if c.attempts >= len(r.cfg.Servers) { // each server has had its chance
		c.retryAt += time.Duration(float64(backoff(c.attempts)) * (1 + r.random.Fraction()) / 2)
	}
	c.attempts++
}

// postponeEndings extends the wait for sessions to expire, because a new leader restarts their timeouts.
func (r *runner) postponeEndings() {
	if e := &r.ending; len(e.parents) > 0 {
		e.uncertain = true
		e.deadline = r.control.Now() + 2*e.timeout
	}
}

// recovered ends the client's outage, if it had one.
func (r *runner) recovered(c *client) {
	if c.attempts > 0 {
		r.lastProgress, r.lastRecovery = r.control.Now(), r.control.Now()
		r.postponeEndings()
	}
	c.outage = outage{}
}

// sweep starts the connection attempts and repeated requests that are due. It returns an error if the run has to give up.
func (r *runner) sweep() error {
	now := r.control.Now()
	if now < r.nextSweep || !r.disturbed && now < r.nextSweep+min(time.Second, r.cfg.ReplyTimeout/10) {
		return r.fatal
	}
	r.nextSweep = now + sweepInterval
	for _, c := range r.clients {
		if err := r.checkOutage(c); err != nil {
			return err
		}
		switch {
		case now < c.retryAt:
		case c.redial:
			c.redial, c.server = false, r.nextServer(c.server)
			r.control.Redial(c.session, c.server, c.state == clientResuming && !c.expired)
		case c.unrestored != nil && c.outstanding() == 0:
			r.control.Disconnect(c.session)
			r.scheduleAttempt(c, fmt.Errorf("restore the watches: %w", c.unrestored))
			r.suspend(c)
		case c.state == clientClosing && c.session.Outstanding() == 0: // the server has replied, but has not closed the connection
			r.control.Disconnect(c.session)
			r.Closed(c.session)
		case c.state == clientOpen && len(c.held) > 0:
			r.sendHeld(c)
			r.control.Flush(c.session)
		case c.state == clientOpen && !r.halted:
			r.checkLag(c)
		}
	}
	return r.fatal
}

// checkOutage returns an error if the client's outage has lasted too long. A phase with a duration is never cut short.
func (r *runner) checkOutage(c *client) error {
	now := r.control.Now()
	switch {
	case c.attempts == 0 || now < r.phaseEnd:
		return nil
	case c.timeouts > 2*len(r.cfg.Servers):
		return fmt.Errorf("gave up after %d consecutive timeouts: %w", c.timeouts, c.cause)
	case c.attempts > len(r.cfg.Servers) && now-max(c.began, r.lastRecovery) > 2*r.cfg.ReplyTimeout:
		hint := ""
		if c.state == clientResuming && !c.expired && wire.ClosedByConnLimit(c.cause) {
			hint = "; the server may also be behind the client, for example if it was restored from an older copy"
		}
		return fmt.Errorf("gave up reconnecting after %v (the limit is twice --reply-timeout): %w%s",
			(now - c.began).Round(100*time.Millisecond), c.cause, hint)
	}
	return nil
}

// nextServer returns the server after the given one. It skips servers that have timed out recently, unless all have.
func (r *runner) nextServer(server int) int {
	for i := range r.avoidUntil {
		if next := (server + 1 + i) % len(r.avoidUntil); r.avoidUntil[next] <= r.control.Now() {
			return next
		}
	}
	return (server + 1) % len(r.avoidUntil)
}

// hold keeps a request until the client is connected and its backoff has passed.
func (r *runner) hold(c *client, q request) {
	r.countBusy(&q, 1)
	c.held = append(c.held, q)
}

func (r *runner) sendHeld(c *client) {
	for _, q := range c.held {
		r.countBusy(&q, -1)
		r.send(c, q)
	}
	c.held = nil
}

// sendInternal sends a request that is not part of the workload, and is therefore not measured.
func (r *runner) sendInternal(c *client, q request) {
	q.at, q.internal = r.control.Now(), true
	if c.state != clientOpen {
		r.hold(c, q)
		return
	}
	r.send(c, q)
	r.control.Flush(c.session)
}

// suspectServers reports whether a failed server may still be the reason why events are missing. An idle client does not notice a hung
// server, so each client that waits for an event sends one request.
func (r *runner) suspectServers() bool {
	if r.suspected != r.lastProgress && r.control.Now()-r.lastProgress > min(time.Second, r.cfg.ReplyTimeout/2) {
		r.suspected = r.lastProgress
		for _, c := range r.clients {
			if missing, _ := c.missingEvents(); missing > 0 && c.state == clientOpen && c.outstanding() == 0 {
				r.sendInternal(c, request{op: syncOp})
			}
		}
	}
	return r.busy > 0
}

// lag describes a subscription that has been owed events without interruption. It is zero once they have all arrived.
type lag struct {
	since   time.Duration // when sweep noticed it, or last checked it
	wanted  int32         // changes that were acknowledged before that check
	overdue int           // those of them whose events did not precede the reply to the check
}

var lagOp = &opSpec{kind: opSync}

// checkLag sends a sync if a subscription has lagged for the reply timeout. The reply tells lost events from a hung connection.
func (r *runner) checkLag(c *client) {
	now, check := r.control.Now(), false
	for feed, s := range c.subscriptions {
		switch {
		case s.missing(feed) == 0:
			s.lag = lag{}
		case s.since == 0:
			s.since = now
		case now-s.since > r.cfg.ReplyTimeout && !slices.ContainsFunc(c.requests[c.head:], func(q request) bool { return q.op == lagOp }):
			s.since, s.wanted, check = now, feed.acked, true
		}
	}
	if check {
		r.sendInternal(c, request{op: lagOp})
	}
}

// failOverdue ends the run if a connection ends with overdue events, which can then no longer arrive.
func (r *runner) failOverdue(c *client) {
	for _, s := range c.subscriptions {
		if s.overdue > 0 {
			r.fatal = r.missingError(r.cfg.ReplyTimeout, r.missing+s.overdue, s.path)
		}
		s.lag = lag{}
	}
}

// waitingSince returns when the oldest request or change was sent for which the client awaits a reply or event, but at most limit.
func (c *client) waitingSince(limit time.Duration) time.Duration {
	if c.outstanding() > 0 {
		limit = min(limit, c.requests[c.head].at)
	}
	for changes, w := range c.watches {
		if at := changes.sentAt(w.seen); w.seen < changes.latest && at != unknownTime {
			limit = min(limit, at)
		}
	}
	for feed, s := range c.subscriptions {
		if at := feed.sentAt(s.seen); s.missing(feed) > 0 && at != unknownTime {
			limit = min(limit, at)
		}
	}
	return limit
}
