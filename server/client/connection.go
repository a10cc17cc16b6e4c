package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	backoffFirst = 50 * time.Millisecond
	backoffMax   = time.Second
	// roundsBeforeProbe is after how many rounds Options.Wait looks whether the servers speak another protocol: until then they may
	// be starting.
	roundsBeforeProbe = 3
	briefly           = time.Second // a connection that holds no longer counts as a failed attempt
)

// run holds the session: connection after connection, until the client is final.
func (c *Client) run(ctx context.Context) {
	defer close(c.done)
	failed, brief := 0, 0
	var round roundResult
	for i := 0; ctx.Err() == nil; i++ {
		addr := c.opts.Servers[i%len(c.opts.Servers)]
		conn, err := c.attach(ctx, addr)
		if err == nil {
			failed, round = 0, roundResult{}
			start := time.Now()
			err = c.serve(ctx, conn, addr)
			c.lose(err)
			if brief++; time.Since(start) > briefly {
				brief = 0
			}
			pause(ctx, brief-1) // the first time the next server is tried at once
			continue
		}
		round.add(err)
		if failed++; errors.Is(err, ErrSessionExpired) || errors.Is(err, ErrAuthFailed) {
			c.finish(err)
		} else if failed%len(c.opts.Servers) == 0 {
			c.roundFailed(ctx, failed/len(c.opts.Servers), round)
			round = roundResult{}
		}
	}
	err := c.Err()
	c.failAll(err)
	switch {
	case errors.Is(err, ErrSessionExpired):
		c.setState(StateExpired)
	case errors.Is(err, ErrAuthFailed):
		c.setState(StateAuthFailed)
	case errors.Is(err, ErrClosed):
		c.setState(StateClosed)
	}
	c.markReady()
}

// roundResult is how the servers have failed since all were tried before.
type roundResult struct {
	cause    error // the last one, or the last of those that an unusable server gave
	unusable int   // servers
}

func (r *roundResult) add(err error) {
	if errors.As(err, new(*unusable)) {
		r.unusable++
		r.cause = err
	} else if r.unusable == 0 {
		r.cause = err
	}
}

// roundFailed is called when all servers have been tried without success: who waits for an answer hears it.
func (c *Client) roundFailed(ctx context.Context, rounds int, round roundResult) {
	opened := false
	select {
	case <-c.ready:
		opened = true
	default:
	}
	var early *earlyEnd
	if !opened && (!c.opts.Wait || rounds == roundsBeforeProbe) && errors.As(round.cause, &early) {
		if err := c.opts.otherProtocol(ctx, early.server); err != nil {
			round = roundResult{cause: err, unusable: len(c.opts.Servers)}
		}
	}
	err := round.cause
	hopeless := round.unusable == len(c.opts.Servers)
	if !hopeless {
		var op *net.OpError
		if round.unusable == 0 && errors.As(err, &op) {
			err = op.Err // the address stands in front of it
		}
		err = fmt.Errorf("%w at %s: %w", ErrNoServer, c.opts.given, err)
	}
	if opened {
		c.failAll(fmt.Errorf("%w: %w", ErrConnectionLoss, err))
	} else if hopeless || !c.opts.Wait {
		c.finish(err)
		return
	}
	pause(ctx, rounds)
}

// pause waits before the next attempt, longer each time, and by chance so that the clients of a lost server don't
// come back all at once.
func pause(ctx context.Context, times int) {
	if times < 1 {
		return
	}
	longest := min(backoffFirst<<min(times-1, 10), backoffMax)
	timer := time.NewTimer(longest/2 + rand.N(longest/2))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

func (c *Client) markReady() {
	select {
	case <-c.ready:
	default:
		close(c.ready)
	}
}

// attach opens a connection and opens or takes up the session on it.
func (c *Client) attach(ctx context.Context, addr string) (net.Conn, error) {
	limit := c.opts.attemptTimeout()
	dialing, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := c.opts.open(dialing, addr)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	conn.SetDeadline(time.Now().Add(limit))
	state, err := c.handshake(conn)
	if c.opts.TLS == nil && hungUp(err) && RejectionOf(err) == nil {
		err = &earlyEnd{addr, err}
	}
	if err == nil && c.opts.SASL != nil {
		err = Prove(ctx, conn, addr, c.opts.SASL, limit)
	}
	if err != nil {
		conn.Close()
		return nil, explainAlert(addr, err) // a server may reject a certificate behind the handshake of TLS
	}
	conn.SetDeadline(time.Time{})
	c.mu.Lock()
	c.state = state // its event follows in serve
	c.mu.Unlock()
	return conn, nil
}

// handshake exchanges the connect records, and tells the state that the session is in then.
func (c *Client) handshake(conn net.Conn) (State, error) {
	c.mu.Lock()
	req := jute.ConnectRequest{
		LastZxidSeen: c.last, Timeout: int32(c.opts.Timeout.Milliseconds()), Session: c.session, Password: c.password,
		ReadOnly: c.opts.ReadOnly, HasReadOnly: true,
	}
	if !c.writable {
		// A session that was opened at a server that only serves reads ends with that server's state, so another one is asked
		// for. Nothing is lost: there is nothing that such a session could own.
		req.Session, req.Password = 0, make([]byte, messages.PasswordLength)
	}
	askForReasons := !c.opts.NoReasons && (req.Session == 0 || c.reasons)
	c.mu.Unlock()
	frame, start := jute.BeginFrame(nil)
	if askForReasons {
		frame = req.AppendWantingReasons(frame)
	} else {
		frame = req.Append(frame)
	}
	if _, err := conn.Write(jute.EndFrame(frame, start)); err != nil {
		return 0, err
	}
	buf, err := readFrame(conn, c.opts.MaxReply)
	if err != nil {
		return 0, fmt.Errorf("handshake: %w", err)
	}
	if d := jute.NewDecoder(buf); jute.DecodeReplyHeader(&d).Xid == jute.XidRejection {
		if r := jute.DecodeRejection(d.Rest()); r != nil {
			return 0, fmt.Errorf("handshake: %w (%w)", ErrClosedByServer, r)
		}
	}
	resp, err := jute.DecodeConnectResponse(buf)
	if err != nil {
		return 0, fmt.Errorf("handshake: %w: %w", ErrProtocol, err)
	}
	if resp.Timeout <= 0 {
		return 0, fmt.Errorf("session %v: %w", req.Session, ErrSessionExpired)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.session, c.password = resp.Session, resp.Password
	c.reasons = c.reasons || jute.GivesReasons(buf)
	c.timeout = time.Duration(resp.Timeout) * time.Millisecond
	if resp.ReadOnly {
		return StateConnectedReadOnly, nil
	}
	c.writable = true
	return StateSyncConnected, nil
}

// serve uses a connection until it breaks.
func (c *Client) serve(ctx context.Context, conn net.Conn, addr string) error {
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	c.mu.Lock()
	c.conn, c.server = conn, addr
	c.out = append(c.restore(), c.out...)
	timeout, state := c.timeout, c.state
	c.mu.Unlock()
	c.opts.OnEvent(Event{Type: EventSession, State: state})
	c.markReady()

	quit, written := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(written)
		c.write(conn, timeout/3, quit)
	}()
	err := c.read(&deadlineReader{conn, timeout * 2 / 3})
	conn.Close()
	close(quit)
	<-written
	return err
}

// restore makes the frames that a new connection starts with: credentials, then watches. The mutex is held.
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

// lose tells everybody that the connection is gone.
func (c *Client) lose(cause error) {
	c.mu.Lock()
	c.conn = nil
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
		c.setState(StateDisconnected)
	}
}
