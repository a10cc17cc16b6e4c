package connection

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Per-connection limits on SASL authentication. Kerberos needs four tokens. The longest token carries a ticket that lists the client's
// groups.
const (
	maxSASLTokens = 16
	maxSASLToken  = 64 << 10 // bytes
)

// slotSASL is the destination of slow SASL steps, each of which runs in its own actor.
const slotSASL messages.Slot = 101

// removable is an exchange that may have authenticated a stored user.
type removable interface {
	OnRemoval(f func()) (stop func() bool)
	Secret() digestmd5.Secret
}

// saslStep holds the input and the result of processing one token of a SASL exchange.
type saslStep struct {
	exchange sasl.Exchange
	xid      int32
	token    []byte

	reply []byte
	done  bool
	err   error
	user  string // set when done is true
}

func (s *saslStep) run() {
	if s.reply, s.done, s.err = s.exchange.Step(s.token); s.done && s.err == nil {
		s.user = s.exchange.User()
	}
}

// sasl handles a SASL token. It replies ahead of earlier requests, as clients expect.
func (c *Conn) sasl(xid int32, d *jute.Decoder) messages.Outbox {
	token, ok := d.View()
	if !ok {
		c.close(messages.EndProtocol, "SASL packet without a token", false)
		return nil
	}
	mechanism := c.auth.SASL().Active()
	if mechanism == nil {
		c.replyToken(xid, messages.ErrOK, nil) // a null token signals that SASL is not enabled
		return c.noticeLogin("a client tried to log in with SASL, but this server has no SASL users: see troupe help security")
	}
	if c.saslTokens++; c.saslTokens > maxSASLTokens || len(token) > maxSASLToken {
		c.closeForLimit(fmt.Sprintf("the SASL exchange has more than %d tokens, or a token is larger than %d bytes",
			maxSASLTokens, maxSASLToken), false)
		return nil
	}
	step := &saslStep{xid: xid, token: token}
	if c.exchange == nil {
		c.exchange, step.err = mechanism.Start("")
	}
	if step.exchange = c.exchange; step.err == nil {
		if mechanism.Slow() {
			step.token = bytes.Clone(token)
			c.phase = phaseProving
			return messages.Outbox{}.To(slotSASL, step)
		}
		step.run()
	}
	return c.stepTaken(step)
}

// resumeSASL replies to a token after its slow step has finished, then processes the input that arrived in the meantime.
func (c *Conn) resumeSASL(step *saslStep, nowUs int64) messages.Outbox {
	if c.phase != phaseProving {
		return nil
	}
	var out messages.Outbox
	if c.operator {
		c.phase = phaseLogin
		out = append(c.stepTaken(step), c.login()...)
	} else {
		c.phase = phaseServing
		out = append(c.stepTaken(step), c.frames(nowUs)...)
	}
	c.closeIfAnswered()
	return out
}

func (c *Conn) stepTaken(s *saslStep) messages.Outbox {
	ids := c.identities
	if s.err == nil && s.done {
		ids, s.err = c.auth.Proved(c.peer, c.identities, s.user)
	}
	c.logins.inProgress = s.err == nil && !s.done
	if s.err != nil {
		return c.saslFailed(s.xid, s.err)
	}
	c.replyToken(s.xid, messages.ErrOK, s.reply)
	if !s.done {
		return nil
	}
	if user, ok := s.exchange.(removable); ok {
		c.logins.unwatched = append(c.logins.unwatched, user.OnRemoval)
		c.logins.untrack = append(c.logins.untrack, c.auth.StoredUsers().TrackLogin(s.user, user.Secret(), c.peer.Remote))
	}
	if c.identities = ids; c.operator {
		return nil
	}
	return messages.Outbox{}.To(messages.SlotNext, &messages.ConnIdentities{Conn: c.id, Identities: ids})
}

func (c *Conn) saslFailed(xid int32, err error) messages.Outbox {
	if wrong, ok := errors.AsType[*sasl.PasswordError](err); ok {
		c.logins.claimed = wrong.User
	}
	code := messages.ErrAuthFailed
	switch {
	case slices.Contains(c.opts.RequireScheme, auth.SchemeSASL):
		code = c.needsAuthCode(messages.OpSASL, nil)
	case c.auth.SASL().KeepFailed:
		c.replyToken(xid, messages.ErrOK, nil)
		return c.noticeLogin("a SASL login failed, and the client continues without it: " + err.Error())
	}
	c.authFailed = true
	if c.operator || !errors.Is(err, users.ErrNotRestored) { // clients retry after a lost connection, but never after a refusal
		c.replyToken(xid, code, nil)
	}
	c.close(messages.EndLoginFailed, err.Error(), errors.Is(err, sasl.ErrRefused) || errors.Is(err, auth.ErrRefused))
	return nil
}

func (c *Conn) replyToken(xid int32, code messages.ErrCode, token []byte) {
	start := c.replyHeader(xid, code)
	c.out.frames = jute.EndFrame(jute.AppendBuffer(c.out.frames, token), start)
}
