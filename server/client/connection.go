package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// briefly is how long a connection must last so that it does not count as a failed attempt.
const briefly = time.Second

// run holds the session, on one connection after another, until the session ends.
func (c *Client) run(cleanup context.Context) {
	var background sync.WaitGroup
	background.Go(c.watchdog)
	var lost *target
	for brief := 0; ; {
		l := c.search(lost)
		if l == nil {
			break
		}
		start := time.Now()
		for l != nil {
			lost = &l.target
			l = c.use(l)
		}
		if brief++; time.Since(start) > briefly {
			brief = 0
		}
		if brief > 1 {
			pause(c.running, c.backoff(brief-1))
		} else if !c.opts.KeepSession {
			pause(c.running, c.opts.jitter.spread(c.Timeout()))
		}
	}
	err := c.Err()
	c.finish(err)
	if gaveUp(err) {
		background.Go(func() { c.closeGivenUp(cleanup) })
	}
	c.failAll(err)
	if state, ok := finalState(err); ok {
		c.setState(state)
	}
	if lost != nil {
		c.reportEnd(err)
	}
	c.delivery.drain()
	c.markReady()
	c.closeDone()
	close(c.stopped)
	background.Wait()
	close(c.exited)
}

// finalState returns the state of a session that has ended with err. A session that never started has none.
func finalState(err error) (State, bool) {
	switch {
	case errors.Is(err, ErrSessionExpired):
		return StateExpired, true
	case errors.Is(err, ErrAuthFailed):
		return StateAuthFailed, true
	case errors.Is(err, ErrClosed):
		return StateClosed, true
	}
	return 0, false
}

// greeted records the session that a server has granted in reply to a connect request that was sent at the given time.
func (c *Client) greeted(g greeting, sent time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checkLocked() // a late reply must not revive the session
	e := &c.expiry
	c.timeout = time.Duration(g.Timeout) * time.Millisecond
	if !c.writable || e.timeout == 0 || c.timeout < e.timeout {
		e.timeout = c.timeout
		e.grace.store(e.margin() / 4)
	}
	c.session, c.password, c.reasons = g.Session, g.Password, c.reasons || g.reasons
	kind := kindZooKeeper
	switch {
	case g.proves:
		kind = kindPrompt
	case c.reasons || c.opts.NoReasons || c.opts.Session != 0: // in the last two cases the client has not asked what the server is
		kind = kindCoarse
	}
	c.beat = heartbeat{active: sent, prober: prober{kind: kind, handshake: sent}}
	if !g.ReadOnly {
		c.writable, e.answered = true, sent
	}
	c.updateDeadline()
}

// use serves a link until its connection ends. If the link is read-only and a server with a quorum was found, use returns the link to it.
func (c *Client) use(l *link) *link {
	c.greeted(l.greeting, l.sent)
	next, err := c.serve(c.running, l)
	c.lose(err)
	if next != nil && c.running.Err() != nil {
		c.discard(next)
		return nil
	}
	return next
}

// serve exchanges requests and replies until the connection ends, and returns the cause. next is the result of seekQuorum.
func (c *Client) serve(ctx context.Context, l *link) (next *link, err error) {
	conn, addr := l.conn, l.server
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	c.mu.Lock()
	if c.checkLocked(); c.final != nil {
		defer c.mu.Unlock()
		c.state = StateDisconnected
		return nil, c.final
	}
	c.conn, c.server, c.moving = conn, addr, false
	c.out = c.restore(c.auths[l.presented:])
	if l.greeting.ReadOnly {
		c.state = StateConnectedReadOnly
	} else {
		c.state, c.last = StateSyncConnected, c.committed
	}
	timeout, state, session := c.timeout, c.state, c.session
	idle, silence := c.pingInterval()
	c.broadcast()
	c.mu.Unlock()
	c.opts.Logger.Info("connected", "server", addr, "session", session.String(), "timeout", timeout, "state", state.String())
	c.publish(state)
	if c.delivery.busy.Load() {
		c.delivery.push(c.markReady) // Connect returns after the first event
	} else {
		c.markReady()
	}

	serving, stopHelpers := context.WithCancel(ctx)
	quit := serving.Done()
	var helpers sync.WaitGroup
	var unproven error
	helpers.Go(func() { c.write(conn, timeout*2/3, quit) })
	helpers.Go(func() {
		if unproven = c.keepAlive(idle, quit); unproven != nil {
			_ = conn.Close()
		}
	})
	if l.greeting.ReadOnly {
		helpers.Go(func() { next = c.seekQuorum(serving, l) })
	}
	err = c.read(&deadlineReader{conn, silence})
	_ = conn.Close()
	stopHelpers()
	helpers.Wait()
	if unproven != nil && errors.Is(err, net.ErrClosed) {
		return next, unproven
	}
	return next, err
}

// restore returns the frames that a new connection starts with: credentials, then watches. The caller must hold c.mu.
func (c *Client) restore(auths []Auth) []byte {
	var frames []byte
	again := make([]*authCall, 0, len(auths)+len(c.authing))
	for _, a := range auths {
		frames = appendAuth(frames, a)
		again = append(again, &authCall{Call: Call{Op: messages.OpAuth, Done: make(chan struct{})}, auth: a, replay: true})
	}
	c.authing = append(again, c.authing...)
	for _, r := range c.renewWatches() {
		frames = appendRequest(frames, jute.RequestHeader{Xid: messages.XidSetWatches, Op: r.op}, r)
	}
	return frames
}

// lose fails the pending requests and reports that the connection is gone.
func (c *Client) lose(cause error) {
	c.mu.Lock()
	c.conn = nil
	c.checkLocked()
	c.suspendWatches()
	moving := c.moving
	closing := c.closing && !moving // after a move, the next connection carries the closeSession
	c.mu.Unlock()
	switch {
	case closing, errors.Is(cause, ErrClosed):
		c.finish(ErrClosed)
	case errors.Is(cause, ErrAuthFailed):
		c.finish(cause)
	}
	c.failAll(fmt.Errorf("%w: %s: %w", ErrConnectionLoss, c.Server(), cause))
	if c.Err() == nil {
		if !moving {
			c.opts.Logger.Warn("connection lost; reconnecting", "server", c.Server(), "error", cause)
		}
		c.setState(StateDisconnected)
	}
}
