//go:build unix

package replay

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// largeRequestBytes is the size from which a server's size limit is a plausible cause of a lost request.
const largeRequestBytes = 1024

// A player executes the steps in one copy.
type player struct {
	*run
	index    int
	root     string
	sessions map[int]*connection // used only by the planner's goroutine
	writes   *fifo[*step]
}

// A fifo is an unbounded queue with one consumer. The run's window limits the contents of all queues together.
type fifo[T any] struct {
	mu    sync.Mutex
	items []T
	wake  chan struct{}
}

func newFifo[T any]() *fifo[T] { return &fifo[T]{wake: make(chan struct{}, 1)} }

func (q *fifo[T]) push(item T) {
	q.mu.Lock()
	q.items = append(q.items, item)
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// each calls visit for the items until it returns false or ctx is canceled.
func (q *fifo[T]) each(ctx context.Context, visit func(T) bool) {
	for await(ctx, q.wake) {
		q.mu.Lock()
		items := q.items
		q.items = nil
		q.mu.Unlock()
		for i, item := range items {
			if ctx.Err() != nil || !visit(item) {
				return
			}
			clear(items[i : i+1])
		}
	}
}

// await reports whether the signal arrived before ctx was canceled.
func await(ctx context.Context, signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
	}
	select {
	case <-signal:
		return true
	case <-ctx.Done():
		return false
	}
}

func (c *player) submit(s *step) {
	conn := c.sessions[s.session]
	if conn == nil {
		conn = &connection{player: c, steps: newFifo[*step](), calls: newFifo[call](), events: map[arrival]int{}}
		c.sessions[s.session] = conn
		c.workers.Go(conn.send)
	}
	conn.steps.push(s)
	if s.code == messages.OpCloseSession {
		delete(c.sessions, s.session)
	}
	if s.prefix != nil {
		c.writes.push(s)
	}
}

// followWrites completes the prefix of each write when that write and all earlier ones are complete.
func (c *player) followWrites() {
	var zxid messages.Zxid
	c.writes.each(c.ctx, func(s *step) bool {
		if !await(c.ctx, s.copies[c.index].done) {
			return false
		}
		zxid = max(zxid, s.copies[c.index].zxid)
		c.complete(s.prefix, zxid)
		return true
	})
}

func (c *player) complete(m *mark, zxid messages.Zxid) {
	m.copies[c.index].zxid = zxid
	close(m.copies[c.index].done)
}

// A connection is one session in one copy. One goroutine sends its requests and another checks the replies.
type connection struct {
	*player
	server string
	client *client.Client
	steps  *fifo[*step]
	calls  *fifo[call]

	mu                 sync.Mutex
	events             map[arrival]int // received, and not yet matched with an expected event
	connected, closing bool
	broken             error // the first cause of the connection's failure
	lost               int64 // requests without a reply
}

type arrival struct {
	kind messages.EventType
	path string
}

// A call is a request that was sent. The zero value follows a session's last request.
type call struct {
	step  *step
	call  *client.Call
	sent  time.Time
	bytes int
}

func (c *connection) send() {
	var receiver sync.WaitGroup
	var last *step // closes the session; nil if the replay ends early
	c.steps.each(c.ctx, func(s *step) bool {
		needed, ok := c.ready(s)
		if !ok {
			return false
		}
		if c.client == nil {
			if err := c.open(s); err != nil {
				if c.ctx.Err() == nil {
					c.fail(err, 0)
				}
				return false
			}
			// Outstanding requests are awaited even if the replay ends early, because they may be its slowest.
			receiver.Go(func() { c.calls.each(context.WithoutCancel(c.ctx), c.receive) })
		}
		switch s.code {
		case messages.OpCreateSession:
			c.complete(s.mark, 0)
			return true
		case messages.OpCloseSession:
			last = s
			return false
		}
		if len(c.cfg.Servers) > 1 && !s.code.IsWrite() && needed > c.client.LastZxid() {
			// Another member has acknowledged a write that this session's member may not have applied yet.
			c.client.Send(messages.OpSync, encoded(c.encode(nil, &action{code: messages.OpSync, place: place{node: &node{}}})))
		}
		record := encoded(c.encode(nil, &s.action))
		c.calls.push(call{step: s, bytes: len(record), sent: time.Now(), call: c.client.Send(s.wireCode(), record)})
		return true
	})
	c.calls.push(call{})
	receiver.Wait()
	if c.client != nil {
		c.close(last)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken != nil {
		c.tally.lose(max(1, c.lost), c.broken)
	}
}

// fail stops the replay because of a failed connection. The first lost request replaces an earlier cause, because it is more specific.
func (c *connection) fail(cause error, lost int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken == nil || c.lost == 0 && lost > 0 {
		c.broken = cause
	}
	c.lost += lost
	c.abort()
}

// ready waits until a step may be sent. It returns the latest zxid that the step must see.
func (c *connection) ready(s *step) (needed messages.Zxid, ok bool) {
	due := c.due(s)
	if wait := time.Until(due); !due.IsZero() && wait > 0 {
		if sleep.For(c.ctx, wait) != nil {
			return 0, false
		}
	}
	for _, m := range s.after {
		if m != nil && !await(c.ctx, m.copies[c.index].done) {
			return 0, false
		}
	}
	for _, group := range s.conflicts {
		for _, m := range group {
			if m == nil || m.session == s.session {
				continue
			}
			if !await(c.ctx, m.copies[c.index].done) {
				return 0, false
			}
			needed = max(needed, m.copies[c.index].zxid)
		}
	}
	if s.measured && !due.IsZero() {
		c.tally.late(time.Since(due))
	}
	return needed, true
}

func (c *connection) open(s *step) (err error) {
	began := time.Now()
	c.server = c.cfg.Servers[(s.session+c.index)%len(c.cfg.Servers)]
	err = c.connections.connect(c.server, func() (err error) {
		c.client, err = c.connect(c.ctx, []string{c.server}, time.Duration(s.timeout)*time.Millisecond, c.notify)
		return err
	})
	c.tally.waited("a new session", time.Since(began))
	if err != nil {
		return err
	}
	if s.label != "" {
		c.tally.opened(time.Since(began))
	}
	return nil
}

// close closes the session, and completes s unless it is nil.
func (c *connection) close(s *step) {
	defer c.connections.add(c.server, -1)
	c.mu.Lock()
	c.closing = true
	broken := c.broken != nil
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.ctx), c.cfg.ReplyTimeout)
	defer cancel()
	began := time.Now()
	err := c.client.CloseSession(ctx)
	latency := time.Since(began)
	c.tally.waited(messages.OpCloseSession.String(), latency)
	switch {
	case broken:
	case err != nil && ctx.Err() != nil:
		c.fail(fmt.Errorf("no reply to closeSession within %v (--reply-timeout)", c.cfg.ReplyTimeout), 1)
	case err != nil:
		c.fail(fmt.Errorf("close a session: %w", err), 1)
	case s != nil:
		c.tally.answered(s, latency, true)
		c.complete(s.mark, c.client.LastZxid())
	}
}

func (c *connection) notify(e client.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case e.Type != client.EventSession:
		c.events[arrival{e.Type, e.Path}]++
	case e.State.Connected():
		c.connected = true
	case c.connected && !c.closing && c.broken == nil:
		c.broken = fmt.Errorf("the connection to %s was lost: the server closed it or stopped responding", c.server)
		c.abort()
	}
}

// awaitReply returns an error if a request gets no reply.
func (c *connection) awaitReply(r call) error {
	op := r.step.op
	select {
	case <-r.call.Done:
	case <-time.After(c.cfg.ReplyTimeout):
		return fmt.Errorf("no reply to %s %s within %v (--reply-timeout)", op.Name, op.Path, c.cfg.ReplyTimeout)
	}
	if r.call.Err == nil || r.call.Header.Err != messages.ErrOK {
		return nil //nolint:nilerr // an error code is a reply, which the caller compares
	}
	err := fmt.Errorf("no reply to %s %s from %s: %w", op.Name, op.Path, c.server, r.call.Err)
	if size := max(r.bytes, dataBytes(&r.step.action)); size >= largeRequestBytes {
		err = fmt.Errorf("%w; its %s may be too large for the server's jute.maxbuffer", err, text.FormatSize(int64(size)))
	}
	return err
}

func (c *connection) receive(r call) bool {
	s := r.step
	if s == nil {
		return false
	}
	lost := c.awaitReply(r)
	latency := time.Since(r.sent)
	c.tally.waited(s.op.Name, latency)
	if lost != nil {
		c.fail(lost, 1)
		c.client.Abandon() // ends the other outstanding requests
		return true
	}
	got, correct := s.blank(), false
	err := got.DecodeReply(r.call.Header.Err, r.call.Body)
	if err != nil {
		c.differs(s, s.op.Name, s.op.Path, "a valid reply", err.Error())
	} else if expected, actual := c.compare(&s.action, &got); expected != "" {
		c.differs(s, s.op.Name, s.op.Path, expected, actual)
		c.tally.refuse(s.refusal(&got))
	} else if got.Code == messages.ErrOK && s.hasWrongData(r.call.Body) {
		c.differs(s, s.op.Name, s.op.Path, "the data that was last written", "other data")
	} else {
		correct = true
	}
	for _, e := range s.events {
		if !c.take(arrival{e.kind, c.path(e.place)}) {
			c.differs(s, "watch", e.place.node.path, "the event "+client.EventName(e.kind), "no event")
		}
	}
	c.tally.answered(s, latency, correct)
	s.copies[c.index].succeeded = err == nil && got.Code == messages.ErrOK
	c.complete(s.mark, r.call.Header.Zxid)
	return true
}

// take reports whether an event has arrived, and removes it.
func (c *connection) take(a arrival) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.events[a]
	if c.events[a] = n - 1; n <= 1 {
		delete(c.events, a)
	}
	return n > 0
}

func (c *connection) differs(s *step, op, path, expected, actual string) {
	c.tally.differs(Difference{Copy: c.index + 1, Session: s.label, AtUS: s.at, Op: op, Path: path, Expected: expected, Actual: actual})
}
