package client

import (
	"errors"

	"github.com/troupekeeper/troupe/messages"
)

// ZooKeeper does not support the operations for large trees: it replies with ErrUnimplemented and closes the connection.
// The client remembers such "plain" servers and falls back to standard ZooKeeper requests for them.
// A custom stage that must check each node causes the same error with a rejection, which applies only to that request.

const (
	// maxLossRetries is the maximum number of consecutive retries of a request after a connection loss.
	maxLossRetries = 3
	// maxRoundRetries is the maximum number of consecutive retries while no server accepts the session, as during a leader election. Each
	// round tries all servers. With the backoff between rounds, the retries take about ten seconds in total.
	maxRoundRetries = 15
)

// isPlain reports whether the server is known to lack the operations for large trees.
func (c *Client) isPlain() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.plain[c.server]
}

// notePlain records that the server does not support the large-tree operations, if the reply to the given call shows this. The caller must
// hold c.mu.
func (c *Client) notePlain(call *Call, code messages.ErrCode) {
	if code != messages.ErrUnimplemented || call.Op != messages.OpChildrenPage && call.Op != messages.OpWalk {
		return
	}
	if c.plain == nil {
		c.plain = map[string]bool{}
	}
	c.plain[c.server] = true
}

// losses counts a request's consecutive connection losses.
type losses struct{ connections, rounds int }

// shouldRetry reports whether a request that failed with err should be retried.
func (l *losses) shouldRetry(err error) bool {
	switch {
	case !errors.Is(err, ErrConnectionLoss), errors.Is(err, ErrTooLarge):
		return false
	case errors.Is(err, ErrNoServer):
		l.rounds++
		return l.rounds <= maxRoundRetries
	}
	l.connections++
	return l.connections <= maxLossRetries
}

// retry runs read and retries it after a connection loss.
func (c *Client) retry(read func() error) error {
	err := read()
	for l := (losses{}); l.shouldRetry(err); {
		err = read()
	}
	return err
}
