package client

import (
	"context"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A client on a read-only server keeps trying all addresses with a handshake that does not allow read-only mode, which only a server with
// a quorum accepts. That includes its current address, which may be a load balancer. Unlike the four-letter word isro, a handshake works
// with every server configuration, and proves that the server accepts this client. The client leaves the read-only server only when the
// new login is complete, so a failed attempt does not interrupt its reads. As on any connection, rejected credentials end the session.

const (
	// xidLeave marks the last request to a read-only server. Its reply follows those of all calls.
	xidLeave = xidProbeFirst + 1
	// leaveTimeout limits the wait for that reply.
	leaveTimeout = time.Second
)

// errMoved is why the client closes a working connection to a read-only server.
var errMoved = errors.New("the client moved to a server with a quorum")

// seekQuorum searches for a server with a quorum, ends the read-only connection, and returns the new link. It returns nil if ctx ends
// first. ctx must end when the read-only connection does.
func (c *Client) seekQuorum(ctx context.Context, current *link) *link {
	r := newResolver(&c.opts, &current.target)
	for rounds := 1; ctx.Err() == nil; rounds++ {
		for l := range r.round(ctx, false) {
			if next := c.tryServer(ctx, l, loginQuorum, &roundResult{}); next != nil {
				c.opts.Logger.Info("found a server with a quorum; leaving the read-only server", "from", current.server, "to", next.server)
				c.leave()
				pause(ctx, min(leaveTimeout, time.Duration(next.greeting.Timeout)*time.Millisecond/4, c.remaining()/2))
				_ = current.conn.Close()
				return next
			}
		}
		pause(ctx, c.backoff(rounds))
	}
	return nil
}

// leave keeps the queued calls for the next connection, and sends the last request. It closes a session that only this server knows.
func (c *Client) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.moving = true
	switch {
	case c.closing: // the last request may have been sent already
	case c.writable:
		c.out = appendRequest(c.out, jute.RequestHeader{Xid: xidLeave, Op: messages.OpExists}, &pathWatch{path: messages.RootPath})
	default:
		c.out = appendRequest(c.out, jute.RequestHeader{Xid: xidLeave, Op: messages.OpCloseSession}, nil)
	}
	c.wakeWriter()
}

// discard closes a link that the client cannot use because it has ended. If the link has a new session, discard closes that too.
func (c *Client) discard(l *link) {
	defer l.conn.Close()
	if session, _ := c.Session(); session == l.greeting.Session {
		return
	}
	_ = l.conn.SetDeadline(time.Now().Add(leaveTimeout)) // after any failure, the empty session expires
	if _, err := l.conn.Write(appendRequest(nil, jute.RequestHeader{Xid: xidLeave, Op: messages.OpCloseSession}, nil)); err == nil {
		_, _ = readFrame(l.conn, c.opts.MaxReply)
	}
}
