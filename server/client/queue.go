package client

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A request passes through these steps:
//
//  1. submit waits until the request fits a budget, encodes it and appends it to Client.queue.
//  2. The writer moves it to Client.pending and writes it. Until then, withdraw can remove it. Both hold the mutex, so a request is either
//     withdrawn or written.
//  3. The reader removes it when the reply arrives, or failAll when the connection breaks.
//
// The goroutine that removes a call from the last list that holds it also finishes the call.

// DefaultMaxPending is the default of Options.MaxPending.
const DefaultMaxPending = 4096

// Limits of the two budgets. Send has larger ones because a single goroutine uses it to pipeline requests.
const (
	maxQueuedBytes     = 16 << 20
	maxSendPending     = 1 << 18
	maxSendQueuedBytes = 64 << 20
)

// requests is the state of the request path. The mutex of the Client guards it.
type requests struct {
	queue   callList // calls that the writer has not taken
	pending callList // calls that were written and have no reply yet
	calls   budget   // for methods that take a context
	sends   budget   // for Send
	sizes   sizeCheck
	scratch []byte // buffer for encoding

	// callPool holds the calls of the most frequent reads. It is not global, because their channels must not leave a synctest bubble.
	callPool *sync.Pool
	callers  atomic.Int64 // goroutines that are in one attempt of do
}

// initRequests prepares the request path. It must be called before the Client starts.
func (c *Client) initRequests() {
	c.callPool = &sync.Pool{New: newPooledCall}
	limit := c.opts.MaxPending
	c.calls = budget{maxCalls: cmp.Or(limit, DefaultMaxPending), maxBytes: maxQueuedBytes, turn: make(chan struct{}, 1)}
	c.sends = budget{maxCalls: cmp.Or(limit, maxSendPending), maxBytes: maxSendQueuedBytes, turn: make(chan struct{}, 1)}
	// No reply is delivered while OnEvent runs. Send must not wait then, because OnEvent may call it or need a lock that its caller holds.
	onEvent := c.opts.OnEvent
	c.opts.OnEvent = func(e Event) {
		c.suspendSendLimit(1)
		defer c.suspendSendLimit(-1)
		onEvent(e)
	}
}

func (c *Client) suspendSendLimit(delta int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sends.suspended += delta
	c.sends.admitNext()
}

// budget limits the calls without a reply and the bytes that have not been written. The last request may exceed the limit on bytes, so
// that a request of any size can be sent.
type budget struct {
	calls, maxCalls int
	bytes, maxBytes int
	suspended       int           // the limits do not apply while this is positive
	waiters         int           // goroutines in awaitBudget
	turn            chan struct{} // wakes the longest waiter, which wakes the next one
}

func (b *budget) available() bool {
	return b.calls < b.maxCalls && b.bytes < b.maxBytes || b.suspended > 0
}

func (b *budget) admitNext() {
	if b != nil && b.waiters > 0 && b.available() {
		select {
		case b.turn <- struct{}{}:
		default:
		}
	}
}

// add changes the usage of b, which is nil for a call that bypasses the limits.
func (b *budget) add(calls, bytes int) {
	if b != nil {
		b.calls += calls
		b.bytes += bytes
		b.admitNext()
	}
}

// awaitBudget waits until b admits a request, and returns false if canceled is closed first. The caller holds c.mu, which is released
// during the wait. The end of the session empties the budget and so ends the wait.
func (c *Client) awaitBudget(b *budget, canceled <-chan struct{}) bool {
	if b == nil || b.waiters == 0 && b.available() {
		return true
	}
	b.waiters++
	defer func() { b.waiters-- }()
	for {
		c.mu.Unlock()
		select {
		case <-b.turn:
			c.mu.Lock()
			if b.available() {
				return true
			}
		case <-canceled:
			c.mu.Lock()
			return false
		}
	}
}

// submit queues a request, or finishes the call as not sent. The request counts against b unless b is nil. It is not written after ctx
// has ended.
func (c *Client) submit(ctx context.Context, b *budget, call *Call, rec Record) {
	if call.client = c; c.opts.Hooks.Request != nil {
		call.started = time.Now()
	}
	err := ctx.Err()
	if before := c.opts.BeforeWrite; err == nil && before != nil && call.Op.IsWrite() && call.Op != messages.OpCloseSession {
		err = before(call.Op)
	}
	if err != nil {
		call.end(err, OutcomeNotSent)
		return
	}
	call.ctx, call.canceled, call.budget = ctx, ctx.Done(), b
	c.mu.Lock()
	admitted := c.awaitBudget(b, call.canceled)
	if admitted {
		err = c.enqueue(call, rec)
	}
	b.admitNext()
	c.mu.Unlock()
	switch {
	case !admitted:
		call.fail(fmt.Errorf("not sent, because too many requests are waiting for the server: %w", ctx.Err()), OutcomeNotSent)
	case err != nil:
		call.fail(err, OutcomeNotSent)
	default:
		c.wakeWriter()
	}
}

// enqueue encodes the request and appends the call to its queue. The caller holds c.mu.
func (c *Client) enqueue(call *Call, rec Record) error {
	if c.checkLocked(); c.final != nil {
		return c.final
	}
	if c.closing && call.Op != messages.OpCloseSession {
		return ErrClosed // a request after closeSession makes the server reset the connection, which can discard the reply
	}
	frame := appendRequest(c.scratch[:0], jute.RequestHeader{Op: call.Op}, rec)
	call.size = len(frame) - lengthSize
	if limit := c.opts.MaxRequest; limit > 0 && call.size > limit {
		return fmt.Errorf("%w: the request has %d bytes, but Options.MaxRequest is %d; send less data, or raise MaxRequest and the "+
			"servers' jute.maxbuffer", ErrTooLarge, call.size, limit)
	}
	if len(frame) > writeBatch {
		call.frame, c.scratch = frame, nil
	} else {
		call.frame, c.scratch = append(call.frame[:0], frame...), frame
	}
	call.budget.add(1, call.size)
	c.queue.push(call)
	return nil
}

// dequeue removes a call that has not been written. The caller holds c.mu.
func (c *Client) dequeue(call *Call) {
	call.list.remove(call)
	call.budget.add(-1, -call.size)
	call.dropFrame()
}

// withdraw prevents a call from being written. It returns false if that is too late. Otherwise the call is finished, or about to be.
func (c *Client) withdraw(call *Call, cause error) bool {
	c.mu.Lock()
	written := call.written
	queued := !written && call.list != nil
	if queued {
		c.dequeue(call)
	}
	c.mu.Unlock()
	if queued {
		call.failCanceled(cause)
		c.wakeWriter() // the call may have held back the queue; see sizeCheck
	}
	return !written
}

// nextBatch returns the frames to write next, reusing buf. From here on, the outcome of their calls is unknown until a reply arrives.
func (c *Client) nextBatch(buf []byte) []byte {
	var canceled []*Call
	c.mu.Lock()
	now := c.checkLocked()
	buf = append(buf[:0], c.out...)
	c.out = nil
	for len(buf) < writeBatch && c.final == nil && !c.moving {
		call := c.queue.head
		if call == nil || len(buf) > 0 && call.size > writeBatch {
			break
		}
		if isClosed(call.canceled) {
			c.dequeue(call)
			canceled = append(canceled, call)
			continue
		}
		if !c.sizes.admit(call, c.pending.head == nil) {
			break
		}
		call.sent = now
		buf = c.take(buf, call)
	}
	c.mu.Unlock()
	for _, call := range canceled {
		call.failCanceled(call.ctx.Err())
	}
	return buf
}

// take numbers a queued call, records it as written and appends its frame to buf. The caller holds c.mu.
func (c *Client) take(buf []byte, call *Call) []byte {
	call.list.remove(call)
	call.written, call.ctx = true, nil
	if call.credential != nil {
		call.Header.Xid = messages.XidAuth
		c.authing = append(c.authing, call.credential)
	} else {
		if c.xid++; c.xid <= 0 { // negative numbers are reserved, so the count restarts after an overflow
			c.xid = 1
		}
		call.Header.Xid = c.xid
		c.pending.push(call)
	}
	binary.BigEndian.PutUint32(call.frame[lengthSize:], uint32(call.Header.Xid))
	if len(buf) == 0 && call.size > writeBatch {
		buf = call.frame
	} else {
		buf = append(buf, call.frame...)
	}
	call.budget.add(0, -call.size)
	call.dropFrame()
	return buf
}

// failAll finishes the calls that have no reply, after the connection or the session has ended.
func (c *Client) failAll(err error) {
	var written, unwritten []*Call
	c.mu.Lock()
	alone := c.sizes.alone
	tooLarge := c.sizes.connectionLost(&c.pending)
	if c.checkLocked(); c.final != nil {
		err, alone = c.final, nil
	}
	for call := c.pending.head; call != nil; call = c.pending.head {
		c.pending.remove(call)
		call.budget.add(-1, 0)
		written = append(written, call)
	}
	// Calls that only waited for an oversized request, or for a move, stay queued for the next connection.
	keep := alone != nil || c.moving && c.final == nil
	for call := c.queue.head; call != nil && !keep; call = c.queue.head {
		c.dequeue(call)
		unwritten = append(unwritten, call)
	}
	authing := c.authing
	c.authing, c.out = nil, nil
	c.mu.Unlock()
	for _, call := range written {
		if call == alone && tooLarge {
			call.fail(fmt.Errorf("%w; the request of %d bytes is probably %w for the server: send less data, or raise its jute.maxbuffer",
				err, call.size, ErrTooLarge), OutcomeUnknown)
		} else {
			call.fail(err, OutcomeUnknown)
		}
	}
	for _, call := range unwritten {
		call.fail(err, OutcomeNotSent)
	}
	for _, call := range authing {
		if call.refused != messages.ErrOK {
			call.finish(call.refused)
		} else {
			call.fail(err, OutcomeUnknown)
		}
	}
}

func isClosed(ch <-chan struct{}) bool {
	select {
	case <-ch:
		return true
	default:
		return false
	}
}

// callList is a queue of calls from which any call can be removed in constant time. A call is in at most one list.
type callList struct{ head, tail *Call }

func (l *callList) push(call *Call) {
	call.list, call.prev = l, l.tail
	if l.tail == nil {
		l.head = call
	} else {
		l.tail.next = call
	}
	l.tail = call
}

func (l *callList) remove(call *Call) {
	if call.prev == nil {
		l.head = call.next
	} else {
		call.prev.next = call.next
	}
	if call.next == nil {
		l.tail = call.prev
	} else {
		call.next.prev = call.prev
	}
	call.list, call.prev, call.next = nil, nil, nil
}
