package connection

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// connectRequest is what a connection remembers of its client's ConnectRequest.
type connectRequest struct {
	session      messages.SessionID // to resume, or 0
	lastZxidSeen messages.Zxid
	atUs         int64 // when it arrived, in monotonic microseconds
	timeout      int32 // the requested or the negotiated timeout, whichever is shorter, in milliseconds
	catchingUp   bool  // it waits until this server has reached lastZxidSeen
}

// connect sends no answer yet: other stages open or reattach the session.
func (c *Conn) connect(frame []byte, nowUs int64) messages.Outbox {
	r, err := jute.DecodeConnectRequest(frame)
	if err != nil {
		c.close(messages.EndProtocol, "malformed ConnectRequest: "+err.Error(), false)
		return nil
	}
	c.legacy, c.asked.session = !r.HasReadOnly, r.Session
	c.wantsSession = true
	c.aiozk = len(r.Password) == 1
	if r.Session != 0 && c.balancer != nil && c.balancer.turnsAway(r.Session) {
		c.notNow(messages.EndRebalanced, "troupe rebalance has turned the client away once, so that it tries another member")
		return nil
	}
	if c.opts.Throttle.Tokens > 0 && !c.admitSession(r.Session != 0) {
		c.notNow(messages.EndLimit, "too many clients are requesting a session (connection_throttle_tokens)")
		return nil
	}
	if c.opts.RejectReason != "" {
		c.notNow(messages.EndNotServing, c.opts.RejectReason)
		return nil
	}
	if c.opts.ReadOnly && (!r.ReadOnly || c.stream != nil) { // ClickHouse always sets the flag, but cannot use a read-only session
		c.notNow(messages.EndNotServing, "this server is in read-only mode, and the client does not allow that")
		return nil
	}
	if c.stream != nil && r.Timeout == 0 {
		r.Timeout = keeperDefaultTimeout
	}
	c.asked = connectRequest{session: r.Session, lastZxidSeen: r.LastZxidSeen, atUs: nowUs, timeout: min(r.Timeout, c.opts.MaxTimeout)}
	if !c.wait.active() && !c.mayCatchUp() && c.refuseIfBehind() { // otherwise this or the next leader may bring this server up to date
		return nil
	}
	c.reasons = r.HasReadOnly && c.stream == nil && jute.WantsReasons(frame, &r)
	c.phase, c.allowsReadOnly = phaseWaiting, r.ReadOnly
	return c.openSession(&messages.Connect{
		Conn:     c.id,
		Session:  r.Session,
		Password: r.Password,
		Timeout:  min(max(r.Timeout, c.opts.MinTimeout), c.opts.MaxTimeout),
		Received: nowUs,
	})
}

// mayCatchUp reports whether a reconnecting client has seen a transaction of the current leader that this server has yet to apply. That
// is usual even on the leader, because a follower can commit first.
func (c *Conn) mayCatchUp() bool {
	seen := c.asked.lastZxidSeen
	return c.asked.session != 0 && c.leaderEpoch != 0 && seen.Epoch() == c.leaderEpoch && seen > c.lastZxid()
}

// refuseIfBehind closes the connection if its client has seen a later state than this server has, and reports whether it did.
func (c *Conn) refuseIfBehind() bool {
	seen, last := c.asked.lastZxidSeen, c.lastZxid()
	if int64(seen) <= int64(last) {
		return false
	}
	c.close(messages.EndNotServing,
		fmt.Sprintf("the client has seen zxid %v, but this server is only at %v; the client must try another server", seen, last), false)
	return true
}

// handshakeIsHeld reports whether the handshake waits for a limit, a transaction or a leader.
func (c *Conn) handshakeIsHeld() bool {
	return c.delays.handshake != nil || c.asked.catchingUp || (c.wait.active() && c.phase == phaseWaiting)
}

// SessionReady answers the handshake and continues with what has arrived meanwhile.
func (c *Conn) SessionReady(m *messages.SessionReady, nowUs int64) messages.Outbox {
	if c.phase != phaseWaiting {
		return nil
	}
	c.session, c.timeout, c.phase = m.Session, m.Timeout, phaseServing
	c.connectResponse(jute.ConnectResponse{Timeout: m.Timeout, Session: m.Session, Password: m.Password})
	out := c.frames(nowUs)
	c.closeIfAnswered()
	return out
}

// SessionRefused answers the handshake with zeros, which clients read as "expired", and ends the connection.
func (c *Conn) SessionRefused() {
	c.connectResponse(jute.ConnectResponse{Password: make([]byte, messages.PasswordLength)})
	c.close(messages.EndRefused, "the requested session has expired, or its password is wrong", true)
}

func (c *Conn) connectResponse(r jute.ConnectResponse) {
	r.HasReadOnly, r.ReadOnly = !c.legacy, c.opts.ReadOnly
	if c.stream != nil && r.ProtocolVersion == 0 {
		r.ProtocolVersion = c.stream.Version
	}
	var start int
	c.out.frames, start = jute.BeginFrame(c.out.frames)
	c.out.frames = r.Append(c.out.frames)
	if c.reasons {
		if c.opts.ProvesSessions {
			c.out.frames = jute.AppendProvesSessions(c.out.frames)
		}
		c.out.frames = jute.AppendGivesReasons(c.out.frames)
	}
	c.out.frames = jute.EndFrame(c.out.frames, start)
}
