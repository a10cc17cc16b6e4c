package client

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

const (
	// never is the deadline of a session that only a server can expire.
	never = time.Duration(math.MaxInt64)
	// maxWatchdogSleep limits how late Done is closed after the machine has resumed, because timers stand still during a suspension.
	maxWatchdogSleep = 250 * time.Millisecond
)

// errUnconfirmed is the cause of a session that the client's own clock has ended.
var errUnconfirmed = fmt.Errorf("%w: the ensemble did not confirm the session within its timeout", ErrSessionExpired)

// expiry decides when the client gives its session up. All times are readings of Client.clock. Client.mu guards the fields, except that
// the atomic ones may be read without it.
type expiry struct {
	// timeout is the shortest timeout that a server has granted, or 0 before the first connection. A new leader applies the timeout with
	// which the session was created, and the current leader applies the latest one.
	timeout  time.Duration
	answered time.Duration // when the last answered request was sent
	proven   time.Duration // no leader counts the session's timeout from an earlier time; see lease.go
	provenAt time.Duration // when the older of the two probes that established proven was sent; 0 if there is no proof yet
	leases   int           // open leases
	wanted   int           // open leases, and calls of Lease that wait for a proof

	deadline atomicDuration // when the session ends
	grace    atomicDuration // how long after the deadline Done may wait for OnEvent
	earlier  chan struct{}  // tells the watchdog that the deadline has moved closer
}

// margin is the time that the application has to stop its work before a server can expire the session. It also absorbs differences in the
// speed of clocks.
func (e *expiry) margin() time.Duration { return e.timeout / 10 }

// after returns the deadline of a session whose timeout a server counts from the given time.
func (e *expiry) after(t time.Duration) time.Duration { return t + e.timeout - e.margin() }

// now reads the clock, and ends the session if its deadline has passed. It does not rely on the watchdog's timer, which has not fired yet
// when a stopped process continues. It takes no lock.
func (c *Client) now() time.Duration {
	now := c.clock.now()
	if late := now - c.expiry.deadline.load(); late >= 0 {
		c.end(errUnconfirmed)
		if late >= c.expiry.grace.load() {
			c.closeDone()
		}
	}
	return now
}

// checkLocked is like now, and also brings c.final up to date. The caller must hold c.mu.
func (c *Client) checkLocked() time.Duration {
	now := c.now()
	if c.final == nil && c.running.Err() != nil {
		c.final = context.Cause(c.running)
	}
	return now
}

// end ends the session. The first cause counts. It takes no lock.
func (c *Client) end(cause error) {
	c.endLife(cause)
	c.stop(context.Cause(c.life))
}

// finish is like end, and also sets c.final.
func (c *Client) finish(cause error) {
	c.end(cause)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checkLocked()
}

// noteAnswer extends the session, because a server has replied to a request that was sent at the given time or later. It returns the
// current time. The caller must hold c.mu.
func (c *Client) noteAnswer(sent time.Duration, code messages.ErrCode) time.Duration {
	now := c.checkLocked() // a late reply must not revive the session
	if code == messages.ErrSessionExpired || code == messages.ErrSessionMoved {
		return now
	}
	c.beat.answered(sent, now, c.expiry.timeout)
	if sent > c.expiry.answered && c.state == StateSyncConnected { // a read-only server has no leader that it could report to
		c.expiry.answered = sent
		c.updateDeadline()
	}
	return now
}

// updateDeadline recomputes the deadline. The caller must hold c.mu, and must have called checkLocked.
func (c *Client) updateDeadline() {
	e := &c.expiry
	deadline := never
	switch {
	case c.final != nil:
		return
	case e.leases > 0:
		deadline = e.after(e.proven)
	case c.writable && !c.opts.KeepSession: // a session that only read-only servers know owns nothing
		deadline = e.after(e.answered)
	}
	old := e.deadline.load()
	e.deadline.store(deadline)
	if deadline < old {
		nudge(e.earlier)
	}
}

// remaining returns the time until the deadline, which is very long if there is none.
func (c *Client) remaining() time.Duration { return c.expiry.deadline.load() - c.now() }

// watchdog ends the session at its deadline, and closes Done even if OnEvent blocks.
func (c *Client) watchdog() {
	timer := time.NewTimer(never)
	defer timer.Stop()
	for {
		if c.expiry.deadline.load() != never {
			wait := c.remaining()
			if wait <= 0 {
				wait += c.expiry.grace.load()
			}
			timer.Reset(min(max(wait, time.Millisecond), maxWatchdogSleep))
		}
		select {
		case <-timer.C:
		case <-c.expiry.earlier:
		case <-c.done:
			return
		}
	}
}

// gaveUp reports whether the client has ended a session that the servers may still consider alive.
func gaveUp(cause error) bool {
	return errors.Is(cause, errUnconfirmed) || errors.Is(cause, ErrRestored)
}

// Context returns a context that ends when the session does. context.Cause then returns the same error as Err. The context's Err and Done
// methods check the clock, so they are accurate immediately after the process was stopped or the machine was suspended. A derived context
// ends a moment later.
func (c *Client) Context() context.Context { return sessionContext{c.life, c} }

type sessionContext struct {
	context.Context
	client *Client
}

func (s sessionContext) Err() error {
	s.client.now()
	return s.Context.Err()
}

func (s sessionContext) Done() <-chan struct{} {
	s.client.now()
	return s.Context.Done()
}

// Deadline returns the time at which the session ends unless the ensemble confirms it again. The application then has a tenth of the
// session timeout to stop its work. After the end of the session, the result is not in the future. The result is the zero time if only a
// server can expire the session, as with Options.KeepSession.
func (c *Client) Deadline() time.Time {
	now := time.Now()
	deadline := c.expiry.deadline.load()
	left := deadline - c.now()
	switch {
	case c.life.Err() != nil:
		return now.Add(min(left, 0))
	case deadline == never:
		return time.Time{}
	}
	return now.Add(left)
}

// nudge wakes the goroutine that waits on a channel with a capacity of one.
func nudge(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
