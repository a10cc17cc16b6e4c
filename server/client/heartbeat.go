package client

import (
	"errors"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// errNoProof is why the client leaves a server that may still answer other requests.
var errNoProof = errors.New("the server did not confirm the session with its leader in time")

// The history of answered requests covers two thirds of the session timeout.
const (
	historyPerTimeout = 48
	historyLength     = 32
)

// heartbeat is the state of the pings and probes on one connection. Client.mu guards it.
type heartbeat struct {
	prober
	active  time.Duration   // when the last ping or the last answered request was sent
	pings   []time.Duration // when the unanswered pings were sent, oldest first
	history [historyLength]exchange
	newest  int // index into history
}

// exchange is a request and its reply.
type exchange struct{ sent, answered time.Duration }

func (b *heartbeat) answered(sent, now, timeout time.Duration) {
	b.active = max(b.active, sent)
	if now-b.history[b.newest].answered >= timeout/historyPerTimeout {
		b.newest = (b.newest + 1) % historyLength
		b.history[b.newest] = exchange{sent, now}
	}
}

// sentAndAnsweredBy returns when the last request that was answered by time t was sent, or 0 if none is known.
func (b *heartbeat) sentAndAnsweredBy(t time.Duration) (sent time.Duration) {
	for _, x := range b.history {
		if x.answered <= t {
			sent = max(sent, x.sent)
		}
	}
	return sent
}

// pingInterval returns how long the connection may be idle, and how long the server may be silent. A client that ends its session by
// its own clock needs shorter times, to leave enough of the timeout for finding another server. The caller must hold c.mu.
func (c *Client) pingInterval() (idle, silence time.Duration) {
	if c.opts.KeepSession {
		return c.timeout / 3, c.timeout * 2 / 3
	}
	return c.expiry.timeout / 6, c.expiry.timeout / 2
}

// keepAlive sends pings and probes until quit is closed. They overtake the queued requests. An error means that the client must leave
// this server.
func (c *Client) keepAlive(idle time.Duration, quit <-chan struct{}) error {
	timer := time.NewTimer(never)
	defer timer.Stop()
	for {
		c.mu.Lock()
		now := c.checkLocked()
		next, err := c.probeIfDue(now)
		if now >= c.beat.active+idle {
			c.beat.active, c.beat.pings = now, append(c.beat.pings, now)
			c.out = appendRequest(c.out, jute.RequestHeader{Xid: messages.XidPing, Op: messages.OpPing}, nil)
		}
		next = min(next, c.beat.active+idle)
		c.mu.Unlock()
		if err != nil {
			return err
		}
		c.wakeWriter()
		timer.Reset(next - now)
		select {
		case <-timer.C:
		case <-c.wakeBeat:
		case <-quit:
			return nil
		}
	}
}

// pingReply handles the reply to the oldest unanswered ping.
func (c *Client) pingReply(h jute.ReplyHeader) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.beat.pings) > 0 {
		c.noteAnswer(c.beat.pings[0], h.Err)
		c.beat.pings = c.beat.pings[1:]
	}
}
