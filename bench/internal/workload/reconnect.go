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

// dropped is called when a connection, or an attempt to connect, has failed.
func (r *runner) dropped(s *load.Session, err error) {
	if r.stopped {
		return
	}
	c, now := r.clients[s.Index()], r.control.Now()
	if errors.Is(err, wire.ErrNoAnswer) || errors.Is(err, os.ErrDeadlineExceeded) {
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
		r.Closed(c.session)
		return
	}
	if c.state == clientOpen {
		c.unplanned, c.since = true, r.control.Now()
		if c.outstanding() > 0 {
			c.since = max(c.requests[c.head].at, c.heard)
		}
	}
	for c.outstanding() > 0 {
		r.abandon(c, r.pop(c), err)
	}
	c.listing = listing{}
	r.suspend(c)
}

// suspend marks a client whose session is about to move to another connection.
func (r *runner) suspend(c *client) {
	c.state, c.unrestored = clientResuming, nil
	r.busy++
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
	if now < r.nextSweep || !r.disturbed && now < r.nextSweep+time.Second {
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
		return fmt.Errorf("gave up reconnecting after %v (the limit is twice --reply-timeout): %w",
			(now - c.began).Round(100*time.Millisecond), c.cause)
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
