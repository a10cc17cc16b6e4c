package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// maxSASLSteps limits the steps of an exchange, so that a server cannot prolong it forever. Kerberos, which needs the most, takes four
// steps.
const maxSASLSteps = 16

// tokenRecord is the body of a SASL request.
type tokenRecord []byte

func (r tokenRecord) Append(dst []byte) []byte { return jute.AppendBuffer(dst, r) }

// Prove is a low-level function for programs that implement the protocol themselves; applications set Options.SASL. It authenticates with
// SASL on a connection on which a session has just been established. limit is the timeout for each reply. The caller must send nothing else
// in the meantime, because the server may reject it.
func Prove(ctx context.Context, conn net.Conn, addr string, m sasl.Mechanism, limit time.Duration) error {
	x := saslClient{mechanism: m, server: addr, conn: conn}
	if err := x.start(ctx); err != nil {
		return err
	}
	var token []byte
	for n := range maxSASLSteps {
		step, err := x.step(ctx, token)
		if err != nil {
			return err
		}
		if step.done && step.reply == nil {
			return nil
		}
		if step.reply == nil {
			step.reply = []byte{} // servers close the connection on a null token
		}
		conn.SetDeadline(time.Now().Add(limit)) // set after the step, which may have contacted a KDC
		if token, err = x.send(int32(n+1), step.reply); err != nil {
			return err
		}
		if step.done {
			return nil
		}
		if n == 0 && token == nil {
			return &unusable{addr, ErrNoSASL}
		}
	}
	return fmt.Errorf("%s: %w: SASL exchange not complete after %d steps", addr, ErrProtocol, maxSASLSteps)
}

// saslClient is one exchange with one server.
type saslClient struct {
	mechanism sasl.Mechanism
	server    string
	conn      net.Conn
	exchange  sasl.Exchange
}

// send sends a token and returns the server's token, or nil if the server sent a null token.
func (x *saslClient) send(xid int32, token []byte) ([]byte, error) {
	h := jute.RequestHeader{Xid: xid, Op: messages.OpSASL}
	if _, err := x.conn.Write(appendRequest(nil, h, tokenRecord(token))); err != nil {
		return nil, err
	}
	frame, err := readFrame(x.conn, DefaultMaxReply)
	if err != nil && hungUp(err) {
		// ZooKeeper up to 3.5 closes the connection when it rejects credentials.
		return nil, x.refused(ErrClosedByServer)
	}
	if err != nil {
		return nil, fmt.Errorf("SASL: %w", err)
	}
	d := jute.NewDecoder(frame)
	reply := jute.DecodeReplyHeader(&d)
	switch {
	case d.Err() != nil || reply.Xid != xid:
		return nil, fmt.Errorf("%w: invalid reply to a SASL token", ErrProtocol)
	case reply.Err == messages.ErrAuthFailed:
		return nil, x.refused(ErrAuthFailed)
	case reply.Err != messages.ErrOK:
		return nil, x.refused(fmt.Errorf("%w: %w", ErrAuthFailed, reply.Err))
	}
	token = d.Buffer()
	if d.Err() != nil {
		return nil, fmt.Errorf("%w: SASL token: %w", ErrProtocol, d.Err())
	}
	return token, nil
}

func (x *saslClient) refused(err error) error {
	return &SASLError{Server: x.server, User: x.exchange.User(), Mechanism: x.mechanism.Name(), Err: err}
}

func (x *saslClient) start(ctx context.Context) (err error) {
	x.exchange, err = runCancelable(ctx, x.mechanism, func() (sasl.Exchange, error) { return x.mechanism.Start(hostOf(x.server)) })
	return x.explain(ctx, err)
}

// saslStep is the result of one step.
type saslStep struct {
	reply []byte
	done  bool
}

func (x *saslClient) step(ctx context.Context, token []byte) (saslStep, error) {
	s, err := runCancelable(ctx, x.mechanism, func() (s saslStep, err error) {
		s.reply, s.done, err = x.exchange.Step(token)
		return s, err
	})
	return s, x.explain(ctx, err)
}

// runCancelable runs f, which may block on another service such as a KDC. If ctx is done first, runCancelable returns without waiting
// for f, and the SASL exchange is abandoned.
func runCancelable[T any](ctx context.Context, m sasl.Mechanism, f func() (T, error)) (T, error) {
	if !m.Slow() {
		return f()
	}
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := f()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var none T
		return none, ctx.Err()
	}
}

// explain distinguishes a server that failed to authenticate itself from a local problem such as an expired ticket.
func (x *saslClient) explain(ctx context.Context, err error) error {
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case errors.Is(err, sasl.ErrRefused):
		return x.refused(fmt.Errorf("%w: %w", ErrAuthFailed, err))
	}
	return &unusable{x.server, fmt.Errorf("SASL %s: %w", x.mechanism.Name(), err)}
}

// withFallback returns the options for a second attempt after err, or nil unless a mechanism that has a fallback was rejected.
func (o *Options) withFallback(err error) *Options {
	m, ok := o.SASL.(interface{ Fallback() sasl.Mechanism })
	if !ok || m.Fallback() == nil || !errors.Is(err, ErrAuthFailed) {
		return nil
	}
	other := *o
	other.SASL = m.Fallback()
	return &other
}
