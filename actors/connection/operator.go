package connection

import (
	"encoding/binary"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// An operator connection carries HTTP requests to the admin handlers instead of a session, so it works without a quorum:
//
//  1. The client sends jute.OperatorMarker in place of the first frame's length, and the server echoes it.
//  2. The client may authenticate with SASL requests, which have the same format as in a session.
//  3. The client sends an empty frame, and the server replies with one. All further bytes are HTTP/1.1.
//
// Until step 3 the connection counts as sessionless, so the handshake timeout and maxSessionlessCnxns apply.

// maxLoginFrame is the maximum size of a frame in step 2, in bytes.
const maxLoginFrame = jute.RequestHeaderSize + 4 + maxSASLToken

// startLogin acknowledges the marker at the start of c.first.
func (c *Conn) startLogin() messages.Outbox {
	c.operator, c.phase = true, phaseLogin
	c.out.frames = append(c.out.frames, jute.OperatorMarker...)
	c.first = c.first[len(jute.OperatorMarker):]
	return c.login()
}

// login handles the complete frames in c.first. After the empty frame, c.first holds the start of the HTTP stream.
func (c *Conn) login() (out messages.Outbox) {
	for c.phase == phaseLogin && len(c.first) >= 4 {
		size := binary.BigEndian.Uint32(c.first)
		if size > maxLoginFrame {
			c.closeForLimit(fmt.Sprintf("a frame in an operator login has %d bytes, and the maximum is %d", size, maxLoginFrame), false)
			break
		}
		end := 4 + int(size)
		if len(c.first) < end {
			break
		}
		frame := c.first[4:end]
		c.first = c.first[end:]
		out = append(out, c.loginFrame(frame)...)
	}
	return out
}

func (c *Conn) loginFrame(frame []byte) messages.Outbox {
	if len(frame) == 0 {
		c.phase = phaseOperator
		return nil
	}
	d := jute.NewDecoder(frame)
	h := jute.DecodeRequestHeader(&d)
	if d.Err() != nil || h.Op != messages.OpSASL {
		c.close(messages.EndProtocol, "an operator login contains a request other than SASL", false)
		return nil
	}
	// Other clients need a session before they can try a password, so the throttle for sessions limits these attempts too.
	if c.saslTokens == 0 && c.opts.Throttle.Tokens > 0 && !c.admitSession(false) {
		c.closeForLimit("too many clients are logging in (connection_throttle_tokens)", true)
		return nil
	}
	if c.auth.SASL().Active() == nil { // sasl does not count the tokens that it ignores
		if c.saslTokens++; c.saslTokens > maxSASLTokens {
			c.closeForLimit(fmt.Sprintf("an operator login has more than %d SASL tokens", maxSASLTokens), false)
			return nil
		}
	}
	return c.sasl(h.Xid, &d)
}
