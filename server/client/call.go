package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Record is the body of a request for the low-level call [Client.Send]. The request records of messages/jute implement it, except those
// that need CreateRecord or MultiRecord.
type Record interface{ Append(dst []byte) []byte }

// Call is a request made with the low-level call [Client.Send]. Its other fields are valid after Done is closed.
type Call struct {
	Op     OpCode
	Done   chan struct{}
	Header jute.ReplyHeader
	Body   []byte // the reply's record; owned by the caller
	Err    error  // a messages.ErrCode from the server or an error of the client's

	Rejection *Rejection // the custom stage that caused Err, and its reason; nil if no stage did

	watch   watchKind            // what to remember when the call succeeds
	removes messages.WatcherType // what to forget then
	path    string               // of the node, as the server knows it; only with one of the two

	outcome Outcome      // set with Err
	decoder jute.Decoder // reads Body; it is a field so that it needs no allocation
	lookup  pathWatch    // the request of lookUp, for the same reason

	client     *Client   // set by submit
	started    time.Time // when submit was called; only set for Hooks.Request
	credential *authCall // set if the call is that authCall
	pooled     bool      // the call is from callPool: Done receives a value instead of being closed
	abandoned  bool      // the caller of a pooled call has stopped waiting, so it cannot be reused

	// The mutex of the Client guards the remaining fields.
	ctx        context.Context // nil after the request was written
	canceled   <-chan struct{} // ctx.Done(); methods of the caller's context must not be called under the mutex
	budget     *budget
	frame      []byte // the encoded request, until it is written
	size       int    // of the request in bytes, without the length prefix
	written    bool
	sent       time.Duration // when the request was written, by the client's clock
	list       *callList
	prev, next *Call
}

// Wait waits for the reply or the end of ctx. The end of ctx does not withdraw the request, so its outcome is then unknown.
func (c *Call) Wait(ctx context.Context) error {
	if c.finishedBefore(ctx.Done()) {
		return c.Err
	}
	return fmt.Errorf("no reply yet: %w", ctx.Err())
}

// Decoder returns a decoder for Body.
func (c *Call) Decoder() jute.Decoder { return jute.NewDecoder(c.Body) }

// finish completes a call with the server's reply. The call must not be used afterwards, because its caller may reuse it.
func (c *Call) finish(err error) {
	outcome := OutcomeDone
	if c.Rejection == nil {
		outcome = outcomeOfCode(c.Header.Err)
	}
	c.end(err, outcome)
}

// fail completes a call without a usable reply, so that OutcomeOf(c.Err) returns outcome. ErrClosed stays unwrapped because programs may
// compare it with ==.
func (c *Call) fail(err error, outcome Outcome) {
	if err != ErrClosed { //nolint:errorlint // see above
		err = &outcomeError{err, outcome}
	}
	c.end(err, outcome)
}

// failCanceled completes a call whose context ended before the request was written.
func (c *Call) failCanceled(cause error) { c.fail(fmt.Errorf("not sent: %w", cause), OutcomeNotSent) }

func (c *Call) end(err error, outcome Outcome) {
	c.Err, c.outcome = err, outcome
	if client := c.client; client != nil {
		if hook := client.opts.Hooks.Request; hook != nil {
			hook(c.Op, time.Since(c.started), outcome, err)
		}
		if c.written && client.delivery.busy.Load() { // OnEvent must first return for the events that preceded the reply
			client.delivery.push(c.signal)
			return
		}
	}
	c.signal()
}

func (c *Call) signal() {
	if c.pooled {
		c.Done <- struct{}{}
	} else {
		close(c.Done)
	}
}

// dropFrame releases the encoded request. A pooled call keeps a small buffer for its next request.
func (c *Call) dropFrame() {
	if !c.pooled || cap(c.frame) > maxPooledFrame {
		c.frame = nil
	}
}

const maxPooledFrame = 1024

func newPooledCall() any { return &Call{Done: make(chan struct{}, 1), pooled: true} }

// recycle returns a call to the pool, unless its reply may still arrive.
func (c *Client) recycle(call *Call) {
	if !call.abandoned {
		*call = Call{Done: call.Done, frame: call.frame, pooled: true}
		c.callPool.Put(call)
	}
}

// Send queues a request and returns without waiting for the reply. rec may be nil. Paths in it are the server's: no chroot is added, and a
// watch that it sets is not restored after a reconnect. Replies arrive in the order of sending, and no request is retried.
//
// Send blocks only if the server falls far behind: while 64 MiB of its requests are unwritten, or 262,144 (or Options.MaxPending, if set)
// have no reply. It never blocks while OnEvent is running.
//
// Send is a low-level call. Concurrent calls of a [Conn] are pipelined too.
func (c *Client) Send(op OpCode, rec Record) *Call {
	call, b := &Call{Op: op, Done: make(chan struct{})}, &c.sends
	if op == messages.OpCloseSession { // closing must not wait for a stalled server
		b = nil
	}
	c.submit(context.Background(), b, call, rec)
	return call
}

// send is Send for methods that pipeline requests. The request is not written after ctx has ended.
func (c *Client) send(ctx context.Context, op messages.OpCode, rec Record) *Call {
	call := &Call{Op: op, Done: make(chan struct{})}
	c.submit(ctx, &c.calls, call, rec)
	return call
}

// sendUnbounded is Send for the client's own requests. It never blocks, and the request keeps its position in the queue.
func (c *Client) sendUnbounded(op messages.OpCode, rec Record) *Call {
	call := &Call{Op: op, Done: make(chan struct{})}
	c.submit(context.Background(), nil, call, rec)
	return call
}

func appendRequest(dst []byte, h jute.RequestHeader, rec Record) []byte {
	dst, start := jute.BeginFrame(dst)
	dst = jute.AppendRequestHeader(dst, h)
	if rec != nil {
		dst = rec.Append(dst)
	}
	return jute.EndFrame(dst, start)
}

// do sends a request about the node at path (as the caller wrote it), waits, and decodes the reply. decode may be nil. It applies
// Options.RetryReads.
func (c *Client) do(ctx context.Context, call *Call, path string, rec Record, decode func(*jute.Decoder)) error {
	attempt := func() error {
		if !call.pooled {
			call.Done = make(chan struct{})
		}
		call.written, call.Header, call.Rejection = false, jute.ReplyHeader{}, nil
		c.callers.Add(1)
		defer c.callers.Add(-1)
		c.submit(ctx, &c.calls, call, rec)
		return c.await(ctx, call, path, decode)
	}
	if c.opts.RetryReads && repeatable(call.Op) {
		return c.Retry(ctx, attempt)
	}
	return attempt()
}

// await waits for the reply to a request about the node at path, and decodes it. If ctx ends before the request is written, the request
// is withdrawn.
func (c *Client) await(ctx context.Context, call *Call, path string, decode func(*jute.Decoder)) error {
	if !call.finishedBefore(ctx.Done()) {
		if !c.withdraw(call, ctx.Err()) {
			call.abandoned = true
			return &Error{Op: call.Op, Path: path, Err: fmt.Errorf("no reply yet: %w", ctx.Err()), outcome: OutcomeUnknown}
		}
		<-call.Done
	}
	if call.Err != nil {
		return &Error{Op: call.Op, Path: path, Err: call.Err, Rejection: call.Rejection, outcome: call.outcome}
	}
	if decode != nil {
		call.decoder = call.Decoder()
		decode(&call.decoder)
		if err := call.decoder.Err(); err != nil {
			err = fmt.Errorf("%w: reply of %d bytes: %w", ErrProtocol, len(call.Body), err)
			return &Error{Op: call.Op, Path: path, Err: err, outcome: OutcomeUnknown}
		}
	}
	return nil
}

// finishedBefore waits until the call is finished or canceled is closed, and reports whether the call is finished.
func (c *Call) finishedBefore(canceled <-chan struct{}) bool {
	if canceled == nil {
		<-c.Done
		return true
	}
	select {
	case <-c.Done:
		return true
	case <-canceled:
		return isClosed(c.Done)
	}
}

// serverPath puts the chroot in front of path. A relative path stays invalid, because it would otherwise name a sibling of the chroot.
func (c *Client) serverPath(path string) string {
	if c.opts.Chroot == "" || path != "" && path[0] != '/' {
		return path
	}
	if path == messages.RootPath {
		return c.opts.Chroot
	}
	return c.opts.Chroot + path
}

// createPath is serverPath for a node to create. The sequential node "/" is a child of the chroot, not a sibling.
func (c *Client) createPath(path string, mode Mode) string {
	if mode.sequential() && (path == messages.RootPath || path == "") && c.opts.Chroot != "" {
		return c.opts.Chroot + "/"
	}
	return c.serverPath(path)
}

// clientPath takes the chroot away again. A path outside of it stays as it is.
func (c *Client) clientPath(path string) string {
	if c.opts.Chroot == "" || !messages.HasPathPrefix(path, c.opts.Chroot) {
		return path
	}
	if len(path) == len(c.opts.Chroot) {
		return messages.RootPath
	}
	return path[len(c.opts.Chroot):]
}

// CreateRecord is a low-level function that returns the body of a create, create2, createContainer or createTTL request.
func CreateRecord(op OpCode, r jute.CreateRequest) Record { return createRecord{op, r} }

type createRecord struct {
	op  messages.OpCode
	req jute.CreateRequest
}

func (r createRecord) Append(dst []byte) []byte { return r.req.Append(dst, r.op) }

// MultiRecord is a low-level function that returns the body of a multi or multiRead request.
func MultiRecord(ops []Op) Record { return multiRecord(ops) }

type multiRecord []Op

func (r multiRecord) Append(dst []byte) []byte { return jute.AppendMulti(dst, r) }

// pathWatch is jute.PathWatch without the copy of the path.
type pathWatch struct {
	path  string
	watch bool
}

func (r *pathWatch) Append(dst []byte) []byte {
	return jute.AppendBool(jute.AppendString(dst, r.path), r.watch)
}

type setWatchesRecord struct {
	op  messages.OpCode
	req jute.SetWatches
}

func (r setWatchesRecord) Append(dst []byte) []byte { return r.req.Append(dst, r.op) }

// isCode tells whether err is what a server answered, and not the connection's or a context's failure.
func isCode(err error) bool {
	var code messages.ErrCode
	return errors.As(err, &code)
}
