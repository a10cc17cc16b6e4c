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
		conn, t := c.search(lost)
		if conn == nil {
			break
		}
		start := time.Now()
		c.lose(c.serve(c.running, conn, t.server))
		lost = &t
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

// attach opens a connection, and opens or resumes the session on it.
func (c *Client) attach(ctx context.Context, t target, limit time.Duration) (net.Conn, error) {
	c.mu.Lock()
	start := c.checkLocked()
	req := jute.ConnectRequest{
		LastZxidSeen: c.last, Timeout: int32(c.opts.Timeout.Milliseconds()), Session: c.session, Password: c.password,
		ReadOnly: c.opts.ReadOnly, HasReadOnly: true,
	}
	if !c.writable {
		// A session that was opened at a read-only server ends with that server's state, so the client requests a new one. Nothing is
		// lost, because such a session cannot own anything.
		req.Session, req.Password = 0, make([]byte, messages.PasswordLength)
	}
	askForReasons := !c.opts.NoReasons && (req.Session == 0 || c.reasons)
	c.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	state := StateSyncConnected
	conn, err := c.opts.login(ctx, t, limit, &req, askForReasons, func(g greeting) {
		if g.ReadOnly {
			state = StateConnectedReadOnly
		}
		c.greeted(g, start+g.dialTime)
	})
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state = state // serve publishes it
	return conn, nil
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

// greeting is a server's reply to a connect request.
type greeting struct {
	jute.ConnectResponse
	reasons  bool          // the server gives the reasons of rejections
	proves   bool          // see jute.AppendProvesSessions
	dialTime time.Duration // how long it took until the connect request could be sent
}

// login dials a server, exchanges the connect records, and authenticates with SASL. It calls greeted as soon as the server has granted the
// session. limit applies to each step.
func (o *Options) login(
	ctx context.Context, t target, limit time.Duration, req *jute.ConnectRequest, askForReasons bool, greeted func(greeting),
) (net.Conn, error) {
	start := time.Now()
	dialing, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := o.open(dialing, t.server, t.address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_ = conn.SetDeadline(time.Now().Add(limit)) // a broken connection also fails the handshake
	dialTime := time.Since(start)
	g, err := o.handshake(conn, req, askForReasons)
	if o.TLS == nil && hungUp(err) && RejectionOf(err) == nil {
		err = &earlyEnd{t.server, err}
	}
	if err == nil {
		g.dialTime = dialTime
		greeted(g)
	}
	if err == nil && o.SASL != nil {
		err = Prove(ctx, conn, t.server, o.SASL, limit)
	}
	if err != nil {
		_ = conn.Close()
		return nil, explainAlert(t.server, err) // a server may reject a certificate after the TLS handshake
	}
	_ = conn.SetDeadline(time.Time{})
	return conn, nil
}

// handshake exchanges the connect records.
func (o *Options) handshake(conn net.Conn, req *jute.ConnectRequest, askForReasons bool) (greeting, error) {
	frame, start := jute.BeginFrame(nil)
	if askForReasons {
		frame = req.AppendWantingReasons(frame)
	} else {
		frame = req.Append(frame)
	}
	if _, err := conn.Write(jute.EndFrame(frame, start)); err != nil {
		return greeting{}, err
	}
	buf, err := readFrame(conn, o.MaxReply)
	if err != nil {
		return greeting{}, fmt.Errorf("handshake: %w", err)
	}
	if d := jute.NewDecoder(buf); jute.DecodeReplyHeader(&d).Xid == jute.XidRejection {
		if r := jute.DecodeRejection(d.Rest()); r != nil {
			return greeting{}, fmt.Errorf("handshake: %w (%w)", ErrClosedByServer, r)
		}
	}
	resp, err := jute.DecodeConnectResponse(buf)
	if err != nil {
		return greeting{}, fmt.Errorf("handshake: %w: %w", ErrProtocol, err)
	}
	if resp.Timeout <= 0 {
		return greeting{}, fmt.Errorf("session %v: %w", req.Session, ErrSessionExpired)
	}
	return greeting{ConnectResponse: resp, reasons: jute.GivesReasons(buf), proves: jute.ProvesSessions(buf)}, nil
}

// serve uses a connection until it breaks.
func (c *Client) serve(ctx context.Context, conn net.Conn, addr string) error {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	c.mu.Lock()
	if c.checkLocked(); c.final != nil {
		defer c.mu.Unlock()
		c.state = StateDisconnected
		return c.final
	}
	c.conn, c.server = conn, addr
	c.out = c.restore()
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

	quit := make(chan struct{})
	var helpers sync.WaitGroup
	var unproven error
	helpers.Go(func() { c.write(conn, timeout*2/3, quit) })
	helpers.Go(func() {
		if unproven = c.keepAlive(idle, quit); unproven != nil {
			_ = conn.Close()
		}
	})
	err := c.read(&deadlineReader{conn, silence})
	_ = conn.Close()
	close(quit)
	helpers.Wait()
	if unproven != nil && errors.Is(err, net.ErrClosed) {
		return unproven
	}
	return err
}

// restore returns the frames that a new connection starts with: credentials, then watches. The caller must hold c.mu.
func (c *Client) restore() []byte {
	var frames []byte
	again := make([]*authCall, 0, len(c.auths)+len(c.authing))
	for _, a := range c.auths {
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
	closing := c.closing
	c.mu.Unlock()
	switch {
	case closing, errors.Is(cause, ErrClosed):
		c.finish(ErrClosed)
	case errors.Is(cause, ErrAuthFailed):
		c.finish(cause)
	}
	c.failAll(fmt.Errorf("%w: %s: %w", ErrConnectionLoss, c.Server(), cause))
	if c.Err() == nil {
		c.opts.Logger.Warn("connection lost; reconnecting", "server", c.Server(), "error", cause)
		c.setState(StateDisconnected)
	}
}
