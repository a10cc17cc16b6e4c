package client

import (
	"errors"
	"log/slog"
	"time"
)

// Hooks are callbacks for metrics. Each may be nil, and then costs nothing. They may be called concurrently and on the
// client's own goroutines, so they must return quickly and must not call the client.
type Hooks struct {
	// State is called when the state of the connection changes.
	State func(State)
	// SessionEnd is called once for each session that was established, with the error that Client.Err returns.
	SessionEnd func(cause error)
	// Request is called when a request has finished, with the time since it was made. err is nil if the request succeeded. The client's
	// own pings and probes are not reported.
	Request func(op OpCode, latency time.Duration, outcome Outcome, err error)
}

// Logger returns Options.Logger, or a logger that discards everything. It never returns nil.
func (c *Client) Logger() *slog.Logger { return c.opts.Logger }

// publish reports a new state to the hook and to OnEvent.
func (c *Client) publish(s State) {
	if hook := c.opts.Hooks.State; hook != nil {
		hook(s)
	}
	c.opts.OnEvent(Event{Type: EventSession, State: s})
}

// reportEnd reports the end of an established session to the log and the hook.
func (c *Client) reportEnd(cause error) {
	session, _ := c.Session()
	if errors.Is(cause, ErrClosed) {
		c.opts.Logger.Info("session closed", "session", session.String())
	} else {
		c.opts.Logger.Warn("session ended; its ephemeral nodes and watches are lost", "session", session.String(), "error", cause)
	}
	if hook := c.opts.Hooks.SessionEnd; hook != nil {
		hook(cause)
	}
}
