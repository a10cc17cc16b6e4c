package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// errSlowLogin is the error for a login that leaves the client no time to keep its new session alive.
var errSlowLogin = errors.New("connecting took as long as the session timeout")

// link is a connection on which the login is complete.
type link struct {
	target
	conn      net.Conn
	greeting  greeting
	sent      time.Duration // when the connect request was sent
	presented int           // how many of Client.auths the server has accepted
}

// loginMode is the purpose of a login.
type loginMode int

const (
	loginFirst     loginMode = iota // the client has never been connected
	loginReconnect                  // the client has lost its connection
	loginQuorum                     // the client is leaving a read-only server, and accepts only a server with a quorum
)

// attach opens a connection, and opens or resumes the session on it. At most one call runs at a time.
func (c *Client) attach(ctx context.Context, t target, limit time.Duration, mode loginMode) (*link, error) {
	spare := c.spare
	l, err := c.attempt(ctx, t, limit, mode)
	refused := hungUp(err) && c.opts.ReadOnly && mode != loginQuorum
	// The caller has never seen a spare session, so its expiry is not an error. A read-only server refuses to resume it.
	if spare != nil && c.spare == spare && (refused || errors.Is(err, ErrSessionExpired)) {
		c.spare = nil
		l, err = c.attempt(ctx, t, limit, mode)
	}
	c.mu.Lock()
	ahead := c.last > c.committed
	c.mu.Unlock()
	if refused && ahead && hungUp(err) { // the quorum may have discarded the transactions that a read-only server has shown
		return c.attach(ctx, t, limit, loginQuorum)
	}
	return l, err
}

// attempt runs each step of connecting once. A new session has no deadline until serve uses the link, so a step that hangs cannot end it.
func (c *Client) attempt(ctx context.Context, t target, limit time.Duration, mode loginMode) (*link, error) {
	c.mu.Lock()
	start, resumes := c.checkLocked(), c.writable
	req, askForReasons := c.connectRequest(mode)
	c.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	l := &link{target: t}
	conn, err := c.opts.login(ctx, t, limit, &req, askForReasons, func(g greeting) {
		if c.spare != nil {
			g.Timeout = min(g.Timeout, c.spare.Timeout) // see expiry.timeout
		}
		l.greeting, l.sent = g, start+g.dialTime
		switch {
		case resumes && mode == loginReconnect:
			c.greeted(g, l.sent) // extends the deadline for the duration of SASL
		case !resumes && !g.ReadOnly:
			c.spare = &g
		}
	})
	if err != nil {
		return nil, err
	}
	granted := expiry{timeout: time.Duration(l.greeting.Timeout) * time.Millisecond}
	switch {
	case mode == loginQuorum && l.greeting.ReadOnly:
		err = fmt.Errorf("%w: the server granted a read-only session, which the client did not request", ErrProtocol)
	case mode != loginReconnect: // a reconnect saves the round trip; see restore
		auths := c.Credentials()
		l.presented, err = len(auths), c.opts.present(ctx, conn, auths, max(limit, granted.timeout/2))
	}
	if err == nil && !resumes && !c.opts.KeepSession && c.now() >= granted.after(l.sent) {
		err = errSlowLogin
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	l.conn, c.spare = conn, nil
	return l, nil
}

// connectRequest returns the next connect request. The caller must hold c.mu.
func (c *Client) connectRequest(mode loginMode) (req jute.ConnectRequest, askForReasons bool) {
	req = jute.ConnectRequest{
		LastZxidSeen: c.last, Timeout: int32(c.opts.Timeout.Milliseconds()), ReadOnly: c.opts.ReadOnly, HasReadOnly: true,
	}
	if mode == loginQuorum {
		req.LastZxidSeen, req.ReadOnly = c.committed, false
	}
	switch {
	case c.writable:
		req.Session, req.Password, askForReasons = c.session, c.password, c.reasons
	case c.spare != nil:
		req.Session, req.Password, askForReasons = c.spare.Session, c.spare.Password, c.spare.reasons
	default:
		// A session that was opened at a read-only server ends with that server's state, so the client requests a new one. Nothing is
		// lost, because such a session cannot own anything.
		req.Password, askForReasons = make([]byte, messages.PasswordLength), true
	}
	return req, askForReasons && !c.opts.NoReasons
}

// greeting is a server's reply to a connect request.
type greeting struct {
	jute.ConnectResponse
	reasons  bool          // the server gives the reasons of rejections
	proves   bool          // see jute.AppendProvesSessions
	dialTime time.Duration // how long it took until the connect request could be sent
}

// login dials a server, exchanges the connect records, and authenticates with SASL. It calls greeted as soon as the server has granted the
// session. limit applies to each step.
func (o *Options) login(
	ctx context.Context, t target, limit time.Duration, req *jute.ConnectRequest, askForReasons bool, greeted func(greeting),
) (net.Conn, error) {
	start := time.Now()
	dialing, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := o.open(dialing, t.server, t.address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_ = conn.SetDeadline(time.Now().Add(limit)) // a broken connection also fails the handshake
	dialTime := time.Since(start)
	g, err := o.handshake(conn, req, askForReasons)
	if o.TLS == nil && hungUp(err) && RejectionOf(err) == nil {
		err = &earlyEnd{t.server, err}
	}
	if err == nil {
		g.dialTime = dialTime
		greeted(g)
	}
	if err == nil && o.SASL != nil {
		err = Prove(ctx, conn, t.server, o.SASL, limit)
	}
	if err != nil {
		_ = conn.Close()
		if other := o.withFallback(err); other != nil {
			return other.login(ctx, t, limit, req, askForReasons, greeted)
		}
		return nil, explainAlert(t.server, err) // a server may reject a certificate after the TLS handshake
	}
	_ = conn.SetDeadline(time.Time{})
	return conn, nil
}

// handshake exchanges the connect records.
func (o *Options) handshake(conn net.Conn, req *jute.ConnectRequest, askForReasons bool) (greeting, error) {
	frame, start := jute.BeginFrame(nil)
	if askForReasons {
		frame = req.AppendWantingReasons(frame)
	} else {
		frame = req.Append(frame)
	}
	if _, err := conn.Write(jute.EndFrame(frame, start)); err != nil {
		return greeting{}, err
	}
	buf, err := readFrame(conn, o.MaxReply)
	if err != nil {
		return greeting{}, fmt.Errorf("handshake: %w", err)
	}
	if d := jute.NewDecoder(buf); jute.DecodeReplyHeader(&d).Xid == jute.XidRejection {
		if r := jute.DecodeRejection(d.Rest()); r != nil {
			return greeting{}, fmt.Errorf("handshake: %w (%w)", ErrClosedByServer, r)
		}
	}
	resp, err := jute.DecodeConnectResponse(buf)
	if err != nil {
		return greeting{}, fmt.Errorf("handshake: %w: %w", ErrProtocol, err)
	}
	if resp.Timeout <= 0 && req.Session == 0 {
		return greeting{}, errors.New("handshake: the server refused to open a session")
	}
	if resp.Timeout <= 0 {
		return greeting{}, fmt.Errorf("session %v: %w", req.Session, ErrSessionExpired)
	}
	return greeting{ConnectResponse: resp, reasons: jute.GivesReasons(buf), proves: jute.ProvesSessions(buf)}, nil
}

// present sends credentials, and waits up to limit for each reply. It returns an *Error only if the server rejects one.
func (o *Options) present(ctx context.Context, conn net.Conn, auths []Auth, limit time.Duration) error {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	defer conn.SetDeadline(time.Time{})
	for _, a := range auths {
		_ = conn.SetDeadline(time.Now().Add(limit)) // a broken connection also fails the write
		var frame []byte
		_, err := conn.Write(appendAuth(nil, a))
		if err == nil {
			frame, err = readFrame(conn, o.MaxReply)
		}
		if err != nil {
			return fmt.Errorf("present the %s credentials: %w", a.Scheme, err)
		}
		d := jute.NewDecoder(frame)
		h := jute.DecodeReplyHeader(&d)
		switch r := jute.DecodeRejection(d.Rest()); {
		case h.Xid == jute.XidRejection && r != nil:
			return fmt.Errorf("present the %s credentials: %w (%w)", a.Scheme, ErrClosedByServer, r)
		case d.Err() != nil || h.Xid != messages.XidAuth:
			return fmt.Errorf("%w: invalid reply to the %s credentials", ErrProtocol, a.Scheme)
		case isTemporary(h.Err):
			return fmt.Errorf("present the %s credentials: %w", a.Scheme, h.Err)
		case h.Err != messages.ErrOK:
			return &Error{Op: messages.OpAuth, Err: h.Err, Rejection: r, outcome: OutcomeDone}
		}
	}
	return nil
}
