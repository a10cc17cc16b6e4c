package owned

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

const (
	// A batch is sent at once. Its limits keep a multi well below the default jute.maxbuffer.
	batchOps   = 500
	batchBytes = 256 << 10
	// replyBytes is the intended limit for the values that one batch reads.
	replyBytes = 8 << 20

	maxAttempts = 4 // of one batch
	retryPause  = 100 * time.Millisecond
	// electionTime is how long servers may turn sessions away, and restartTime how long all of them may be down.
	electionTime = 15 * time.Second
	restartTime  = 2 * time.Second
	// graceTime is how long an interrupted batch may take to complete, so that a cleanup sees its effects.
	graceTime = time.Second

	codeConnectionLoss = -4
	codeNoAuth         = int32(messages.ErrNoAuth)
	codeBadVersion     = int32(messages.ErrBadVersion)
	codeNotEmpty       = int32(messages.ErrNotEmpty)
)

// Conn sends the unmeasured requests of a benchmark. It connects on first use, and continues on another server if the connection breaks.
// It is not safe for concurrent use.
type Conn struct {
	Servers []string
	Access  client.Access
	Timeout time.Duration // for each reply
	// Progress, if not nil, receives the number of replies to each batch.
	Progress func(replies int)
	// Reached reports that the servers have been reachable, so that a failure to connect is worth a retry.
	Reached bool

	session *session
	next    int // index of the next server to try

	singleReads bool // a multiRead has failed
}

// A request has a record that starts with a path, unless it is a multi.
type request struct {
	op     messages.OpCode
	path   string
	record []byte
}

type reply struct {
	code   int32
	record []byte
}

func newRequest(op messages.OpCode, path string, rest ...byte) request {
	return request{op, path, append(wire.AppendString(nil, path), rest...)}
}

// check returns an error unless the code means success or is tolerated.
func (q request) check(r reply, tolerated ...int32) error {
	if r.code == wire.CodeOK || slices.Contains(tolerated, r.code) {
		return nil
	}
	return q.failed(errors.New(wire.Refusal(r.code, r.record)))
}

func (q request) failed(err error) error {
	const defaultMaxBuffer, smallMaxBuffer = 0xfffff, 1024
	if len(q.record) > defaultMaxBuffer || (len(q.record) > smallMaxBuffer && wire.ClosedByConnLimit(err)) {
		err = fmt.Errorf("%w; the request has %d bytes, which may be too large for the server's jute.maxbuffer", err, len(q.record))
	}
	return fmt.Errorf("%s %s: %w", q.op, q.path, err)
}

// Close closes the session, if there is one.
func (c *Conn) Close() {
	if c.session != nil {
		c.session.Close()
		c.session = nil
	}
}

type session struct{ client.Client }

// await runs a blocking step on the session. The session is dropped if the step fails, or outlasts ctx by more than graceTime.
func (c *Conn) await(ctx context.Context, step func(*session) error) error {
	s, done, abandoned := c.session, make(chan error), make(chan struct{})
	go func() {
		err := step(s)
		if err != nil && s.IsOpen() {
			s.HangUp()
		}
		select {
		case done <- err:
		case <-abandoned:
			if err == nil {
				s.Close()
			}
		}
	}()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		select {
		case err = <-done:
		case <-time.After(graceTime):
			close(abandoned)
			err = ctx.Err()
		}
	}
	if err != nil {
		c.session = nil
	}
	return err
}

// connect opens a session with the next server that accepts one, unless there is a session.
func (c *Conn) connect(ctx context.Context) error {
	for began := time.Now(); c.session == nil; time.Sleep(retryPause) {
		var failed error
		var maxWait time.Duration
		for range c.Servers {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			server := c.Servers[c.next%len(c.Servers)]
			c.next++
			c.session = &session{client.Client{Diagnose: !c.Reached, Access: c.Access}}
			err := c.await(ctx, func(s *session) error { return s.Dial(server, c.Timeout) })
			switch {
			case err == nil:
				c.Reached = true
				return nil
			case c.Reached && errors.Is(err, syscall.ECONNREFUSED):
				maxWait = max(maxWait, restartTime)
			case c.Reached, len(c.Servers) > 1 && wire.ClosedByConnLimit(err):
				maxWait = electionTime
			}
			failed = errors.Join(failed, err)
		}
		if time.Since(began) >= min(maxWait, c.Timeout) {
			return failed
		}
	}
	return ctx.Err()
}

// exchange sends a batch and returns its replies. It repeats the batch after a broken connection, so each request must be idempotent.
func (c *Conn) exchange(ctx context.Context, batch ...request) ([]reply, error) {
	if len(batch) == 0 {
		return nil, nil
	}
	for attempt := 1; ; attempt++ {
		if err := c.connect(ctx); err != nil {
			return nil, err
		}
		sent := slices.Clone(batch)
		if attempt > 1 { // the new server may lag behind the previous one
			sent = slices.Insert(sent, 0, newRequest(messages.OpSync, "/"))
		}
		replies, began := make([]reply, len(sent)), time.Now()
		err := c.await(ctx, func(s *session) error { return s.exchange(sent, replies, c.Timeout) })
		if err == nil {
			if c.Progress != nil {
				c.Progress(len(batch))
			}
			return replies[len(sent)-len(batch):], nil
		}
		allHung := time.Since(began) >= c.Timeout && attempt >= len(c.Servers)
		if attempt == maxAttempts || allHung || errors.Is(err, wire.ErrWrongAnswer) {
			return nil, batch[0].failed(err)
		}
	}
}

func (s *session) exchange(batch []request, replies []reply, timeout time.Duration) error {
	for _, q := range batch {
		s.Queue(wire.OpRecipe, func(b []byte) []byte {
			be.PutUint32(b[len(b)-4:], uint32(q.op)) // wire.Op has only the operations that are measured
			return append(b, q.record...)
		})
	}
	for i := range batch {
		code, record, err := s.Receive(wire.OpRecipe, timeout)
		if cause := errors.Unwrap(err); cause != nil {
			return cause // the caller names the operation
		}
		if err != nil {
			return err
		}
		if code == codeConnectionLoss || code == wire.CodeSessionExpired {
			return errors.New(wire.CodeName(code))
		}
		replies[i] = reply{code, slices.Clone(record)}
	}
	return nil
}

// call sends one request. An error code that is not tolerated is an error.
func (c *Conn) call(ctx context.Context, q request, tolerated ...int32) (reply, error) {
	replies, err := c.send(ctx, []request{q}, tolerated...)
	if err != nil {
		return reply{}, err
	}
	return replies[0], nil
}

// send is like call for a batch.
func (c *Conn) send(ctx context.Context, batch []request, tolerated ...int32) ([]reply, error) {
	replies, err := c.exchange(ctx, batch...)
	for i, r := range replies {
		if err := batch[i].check(r, tolerated...); err != nil {
			return nil, err
		}
	}
	return replies, err
}

// combine returns a multi or multiRead with the given requests.
func combine(op messages.OpCode, batch []request) request {
	var record []byte
	for _, q := range batch {
		record = append(wire.AppendMultiHeader(record, int32(q.op), false), q.record...)
	}
	return request{op, batch[0].path, wire.AppendMultiHeader(record, -1, true)}
}

// sendAsMulti is like send, but first tries all writes in one transaction, which is faster.
func (c *Conn) sendAsMulti(ctx context.Context, batch []request, tolerated ...int32) error {
	if len(batch) > 1 {
		replies, err := c.exchange(ctx, combine(messages.OpMulti, batch))
		if err != nil {
			return err
		}
		if r := replies[0]; r.code == wire.CodeOK && len(r.record) >= 4 && int32(be.Uint32(r.record)) != -1 {
			if c.Progress != nil {
				c.Progress(len(batch) - 1)
			}
			return nil
		}
	}
	_, err := c.send(ctx, batch, tolerated...)
	return err
}

// Sync waits until the server has applied all transactions that were committed before the call.
func (c *Conn) Sync(ctx context.Context, path string) error {
	_, err := c.call(ctx, newRequest(messages.OpSync, path))
	return err
}
