package subtree

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// Several requests are in flight at once, so that a distant server does not cost one round trip per node.
const (
	maxInFlight      = 256
	maxInFlightBytes = 4 << 20
)

// write is a request that changes a node.
type write struct {
	path   string // as the client sees it
	op     messages.OpCode
	record client.Record
	bytes  int // size of the data
	// settled reports whether the node is already in the state that the write would produce. It is needed because a write whose reply was
	// lost may have been executed. It also completes a write that a failed leader left half done. If it is nil, the write is not resent.
	settled func(context.Context) bool
	// done is called with the result. If it returns an error, the whole operation stops.
	done func(error) error
	call *client.Call
}

// Writer sends requests and processes their replies in order. If the connection breaks, it resends the requests that got no reply.
type Writer struct {
	c      *client.Client
	sent   []*write
	bytes  int
	broken bool // a request was lost or throttled and is being resent, so later requests that depend on it may have failed
}

// NewWriter returns a writer that uses c.
func NewWriter(c *client.Client) *Writer { return &Writer{c: c} }

// SendOnce sends a request with the given number of data bytes, and does not resend it. A later call of SendOnce or End passes the result
// to done, and returns its error.
func (w *Writer) SendOnce(ctx context.Context, op messages.OpCode, path string, r client.Record, bytes int, done func(error) error) error {
	return w.send(ctx, &write{path: path, op: op, record: r, bytes: bytes, done: done})
}

func (w *Writer) send(ctx context.Context, r *write) error {
	for len(w.sent) >= maxInFlight || w.bytes > maxInFlightBytes {
		if err := w.take(ctx); err != nil {
			return err
		}
	}
	r.call = w.c.Send(r.op, r.record)
	w.sent = append(w.sent, r)
	w.bytes += r.bytes
	return nil
}

// flush waits for all replies.
func (w *Writer) flush(ctx context.Context) error {
	for len(w.sent) > 0 {
		if err := w.take(ctx); err != nil {
			return err
		}
	}
	w.broken = false
	return nil
}

// drainTimeout is how long to wait for the replies to in-flight requests when the operation stops early.
const drainTimeout = 3 * time.Second

// End flushes the writer after the last request or after an error, and returns that error. The server still executes requests that are
// already in flight, so their results are counted.
func (w *Writer) End(ctx context.Context, err error) error {
	if err == nil {
		err = w.flush(ctx)
	}
	if err == nil {
		return nil
	}
	rest, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	for _, r := range w.sent {
		if r.call.Wait(rest) == nil {
			_ = r.done(nil) // only the first error is reported
		}
	}
	w.sent = nil
	return err
}

// take waits for the oldest outstanding reply.
func (w *Writer) take(ctx context.Context) error {
	r := w.sent[0]
	err := r.call.Wait(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w.sent = w.sent[1:]
	w.bytes -= r.bytes
	lost := errors.Is(err, client.ErrConnectionLoss) || errors.Is(err, messages.ErrThrottledOp)
	w.broken = w.broken || lost
	// A request may have overtaken one that it depends on: the node's parent may not exist yet, or its children may still exist.
	early := errors.Is(err, messages.ErrNoNode) || errors.Is(err, messages.ErrNotEmpty)
	if r.settled != nil && (lost || (w.broken && early)) {
		err = w.resend(ctx, r)
	}
	if err != nil {
		err = &client.Error{Op: r.op, Path: r.path, Err: err, Rejection: r.call.Rejection}
	}
	return r.done(err)
}

// maxResends is the maximum number of times that a request is resent if the connection keeps breaking.
const maxResends = 5

// resend repeats a request that may already have been executed.
func (w *Writer) resend(ctx context.Context, r *write) error {
	var err error
	for range maxResends {
		if err := awaitServer(ctx, w.c); err != nil {
			return err
		}
		r.call = w.c.Send(r.op, r.record)
		err = r.call.Wait(ctx)
		switch {
		case errors.Is(err, client.ErrTooLarge):
			return err
		case errors.Is(err, client.ErrConnectionLoss):
			if r.bytes >= jute.DefaultFrameLimit*99/100 {
				return fmt.Errorf("%w: the data is %d bytes; servers accept requests of at most jute.maxbuffer bytes, by default %d",
					err, r.bytes, jute.DefaultFrameLimit)
			}
		case errors.Is(err, messages.ErrThrottledOp):
			if err := sleep.For(ctx, retryInterval); err != nil {
				return err
			}
		case err != nil && ignoreCode(err) == nil && r.settled(ctx):
			return nil
		default:
			return err
		}
	}
	return err
}

const (
	// reconnectTimeout is how long an ensemble may take to serve again, for example after a leader change.
	reconnectTimeout = 30 * time.Second
	retryInterval    = 100 * time.Millisecond
)

// awaitServer waits until a server responds to the client, or until the client fails permanently or times out.
func awaitServer(ctx context.Context, c *client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, reconnectTimeout)
	defer cancel()
	for {
		_, err := c.Exists(ctx, messages.RootPath)
		if ignoreCode(err) == nil {
			return nil
		}
		if c.Err() != nil || ctx.Err() != nil || sleep.For(ctx, retryInterval) != nil {
			return err
		}
	}
}
