package connection

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// closeCause is the reason why a connection closes. It is the zero value until then.
type closeCause struct {
	why    messages.EndReason
	reason string
	quiet  bool // it is an everyday event
	limit  bool // the client or the server has exceeded a limit
}

// HandshakeTimeout ends a connection that has no session yet, and reports whether it did.
func (c *Conn) HandshakeTimeout() bool {
	if c.session != 0 || c.cause.reason != "" {
		return false
	}
	c.close(messages.EndHandshakeTimeout, fmt.Sprintf("no session established within %v", c.opts.HandshakeTimeout), true)
	return true
}

// InputEnded notes that the client has closed its direction of the connection. It may still read, as nc does after a
// four-letter word, so the connection ends when everything that was read from it is answered.
func (c *Conn) InputEnded() {
	c.inputEnded = true
	c.closeIfAnswered()
}

// closeIfAnswered closes a connection whose client sends nothing more, unless an answer is still to come: to requests, to
// the handshake, or to the last thing that the server reads from a connection, after which the answer closes it.
func (c *Conn) closeIfAnswered() {
	awaited := c.waits() || c.phase == phaseClosed || c.batch != nil || c.outstanding > 0 || c.backlogged()
	if c.inputEnded && c.delays.queue.Len() > 0 {
		c.delays.abandoned = true // a block would keep the connection open indefinitely
	} else if c.inputEnded && (!awaited || c.handshakeIsHeld()) {
		c.close(messages.EndDisconnected, "the client closed the connection", true)
	}
}

// close notes that the connection ends when its output is written. The first reason counts. The end is logged for debugging
// only if the reason is quiet: an everyday event.
func (c *Conn) close(why messages.EndReason, reason string, quiet bool) {
	if c.cause.reason == "" {
		if reason == "" {
			reason = "closed"
		}
		c.cause = closeCause{why: why, reason: reason, quiet: quiet}
	}
	c.phase = phaseClosed
}

// closeForLimit is like close, but the end is always logged as a warning.
func (c *Conn) closeForLimit(reason string, quiet bool) {
	first := c.cause.reason == ""
	c.close(messages.EndLimit, reason, quiet)
	c.cause.limit = c.cause.limit || first
}

func (c *Conn) closeIfWriteFailed(err error) {
	if err != nil {
		c.close(messages.EndNetwork, "write failed: "+err.Error(), true)
	}
}

// Closing reports whether the connection ends, and why.
func (c *Conn) Closing() (reason string, quiet, closing bool) {
	return c.cause.reason, c.cause.quiet, c.cause.reason != ""
}
