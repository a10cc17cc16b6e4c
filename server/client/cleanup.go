package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// ErrRestored is the cause of a session's end if the ensemble has lost transactions that the client has seen, for example because it was
// restored from a backup. The error also wraps ErrSessionExpired.
var ErrRestored = errors.New("the ensemble was restored to an earlier state")

// cleanupWait is how long Close waits for the closing of a session that the client has given up.
const cleanupWait = 500 * time.Millisecond

// retention counts the calls of Retain that have not been released. Client.mu guards it.
type retention struct {
	count    int
	released chan struct{} // closed when count returns to zero
}

// Retain is a low-level call for recipes. If the client gives the session up, it does not close that session on the servers until release
// or Close is called. The next session can then replace an ephemeral node before the node disappears. Retain does not keep the session
// alive: the servers still expire it after its timeout. Further calls of release do nothing.
func (c *Client) Retain() (release func()) {
	r := &c.retained
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.count++; r.count == 1 {
		r.released = make(chan struct{})
	}
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if r.count--; r.count == 0 {
			close(r.released)
		}
	})
}

// awaitRelease waits until the session is not retained, Close is called or ctx ends.
func (c *Client) awaitRelease(ctx context.Context) {
	c.mu.Lock()
	r := c.retained
	c.mu.Unlock()
	if r.count > 0 {
		select {
		case <-r.released:
		case <-c.closeCalled:
		case <-ctx.Done():
		}
	}
}

// closeGivenUp closes a session that the client has given up, as soon as a server is reachable. The session could otherwise keep its
// ephemeral nodes for long: after an outage, the new leader gives it a full timeout again.
func (c *Client) closeGivenUp(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.mu.Lock()
	session, password, margin, timeout := c.session, c.password, c.expiry.margin(), c.timeout
	c.mu.Unlock()
	// Closing releases the session's locks, so the application first gets its time to stop.
	timer := time.NewTimer(margin)
	defer timer.Stop()
	select {
	case <-timer.C:
		c.awaitRelease(ctx)
	case <-c.closeCalled:
	case <-ctx.Done():
	}
	r := newResolver(&c.opts, nil)
	for rounds := 1; ctx.Err() == nil; rounds++ {
		for l := range r.round(ctx, false) {
			for _, t := range l.targets {
				_, err := c.visit(ctx, t, attemptTimeout(timeout, max(len(c.opts.Servers), len(l.targets))), session, password)
				if err == nil || errors.Is(err, ErrSessionExpired) || errors.Is(err, ErrAuthFailed) {
					return
				}
			}
		}
		pause(ctx, c.opts.jitter.backoff(rounds, backoffMax))
	}
}

// detectRestore ends the session if the ensemble is behind the client. A server rejects a client that has seen a later zxid by closing the
// connection, exactly as it does when it has no leader. A temporary session tells the two apart, and its sync rules out a server that
// merely lags behind its leader.
func (c *Client) detectRestore(ctx context.Context, candidates []target) {
	c.mu.Lock()
	seen, writable := c.last, c.writable
	c.mu.Unlock()
	if seen == 0 || !writable {
		return
	}
	for _, t := range candidates {
		zxid, err := c.visit(ctx, t, c.attemptTimeout(len(c.opts.Servers)), 0, make([]byte, messages.PasswordLength))
		if err != nil {
			continue
		}
		if zxid < seen {
			c.finish(fmt.Errorf("%w: %w: %s is at zxid %v, but this client has seen %v; open a new session and read all data again",
				ErrSessionExpired, ErrRestored, t.server, zxid, seen))
		}
		return
	}
}

// visit resumes a session, or opens one if session is 0, on a separate connection. It syncs, closes the session, and returns the server's
// zxid after the sync.
func (c *Client) visit(
	ctx context.Context, t target, limit time.Duration, session messages.SessionID, password []byte,
) (messages.Zxid, error) {
	req := jute.ConnectRequest{Timeout: int32(c.opts.Timeout.Milliseconds()), Session: session, Password: password, HasReadOnly: true}
	conn, err := c.opts.login(ctx, t, limit, &req, false, func(greeting) {})
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_ = conn.SetDeadline(time.Now().Add(limit)) // a broken connection also fails the next write
	request := func(frames []byte, h jute.RequestHeader, rec Record) (jute.ReplyHeader, error) {
		_, err := conn.Write(appendRequest(frames, h, rec))
		for err == nil {
			var frame []byte
			frame, err = readFrame(conn, c.opts.MaxReply)
			d := jute.NewDecoder(frame)
			if reply := jute.DecodeReplyHeader(&d); err == nil && reply.Xid == h.Xid {
				return reply, nil
			}
		}
		return jute.ReplyHeader{}, err
	}
	var credentials []byte
	for _, a := range c.Credentials() {
		credentials = appendAuth(credentials, a)
	}
	synced, err := request(credentials, jute.RequestHeader{Xid: 1, Op: messages.OpSync}, jute.Path(messages.RootPath))
	if err == nil {
		_, err = request(nil, jute.RequestHeader{Xid: 2, Op: messages.OpCloseSession}, nil)
	}
	if err == nil && session == 0 && synced.Err != messages.ErrOK {
		err = synced.Err
	}
	return synced.Zxid, err
}
