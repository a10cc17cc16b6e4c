package zookeeper

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
)

// A connection sends these messages to its owner, in this order.
type (
	// leaderFound reports that the other side is a leader in the given epoch. From now on the owner writes to the connection.
	leaderFound struct {
		conn  *connection
		epoch uint32
	}
	eventsReceived struct {
		conn   *connection
		events []Event
	}
	connClosed struct {
		conn *connection
		err  error
	}
)

const (
	// dialTimeout is the timeout for all steps of connecting, until packets can be sent on the connection.
	dialTimeout = 5 * time.Second
	// maxEvents is the maximum number of events in one message to the owner.
	maxEvents = 1000
)

// errAbandoned is the error of a connection that its owner has abandoned.
var errAbandoned = errors.New("connection abandoned")

// errNoResponse is the error of a connection that the server closed before its first packet. Its text follows the server's address.
var errNoResponse = errors.New("closed the connection without responding")

// connection is a connection, or connection attempt, to one ZooKeeper server. It is an actor with its own goroutine that reads until
// the connection closes. A snapshot has no length prefix, so its reader must be able to block for the next byte.
type connection struct {
	opts         *Options
	address      string
	owner        *actor.PID
	pid          *actor.PID   // this actor's PID; accessed only by the owner
	waitingSince atomic.Int64 // when the pending read started, in monotonic microseconds; 0 while it is not blocked
	transport    engine.Transport
	in           *io.PipeReader // the data that the transport has received
	fill         *io.PipeWriter
	gone         chan struct{} // closed by the owner
}

func newConnection(o *Options, address string, owner *actor.PID) *connection {
	c := &connection{opts: o, address: address, owner: owner, gone: make(chan struct{})}
	c.waitingSince.Store(o.Runtime.Clock.MonoUs())
	c.in, c.fill = io.Pipe()
	return c
}

// abandon closes the connection. The owner calls it once.
func (c *connection) abandon() {
	close(c.gone)
	_ = c.in.CloseWithError(errAbandoned)
}

// silent returns how many microseconds the connection has been waiting for data.
func (c *connection) silent(now int64) int64 {
	if since := c.waitingSince.Load(); since != 0 {
		return now - since
	}
	return 0
}

// Read implements io.Reader for the connection's own goroutine.
func (c *connection) Read(b []byte) (int, error) {
	c.waitingSince.Store(c.opts.Runtime.Clock.MonoUs())
	n, err := c.in.Read(b)
	c.waitingSince.Store(0)
	return n, err
}

// Receive implements actor.Actor.
func (c *connection) Receive(ctx actor.Context) {
	if _, ok := ctx.Message().(*actor.Started); !ok {
		return
	}
	err := c.run(ctx)
	_ = c.in.Close()
	if c.transport != nil {
		c.transport.Close()
	}
	// this actor does not stop itself, because Terminated would overtake this message; the owner stops it
	ctx.Send(c.owner, connClosed{c, err})
}

func (c *connection) run(ctx actor.Context) error {
	if err := c.dial(); err != nil {
		return err
	}
	c.transport.Start(func(chunk []byte, err error) {
		switch {
		case len(chunk) > 0:
			_, _ = c.fill.Write(chunk) // fails once the reader has stopped
		case err != nil:
			_ = c.fill.CloseWithError(err)
		default:
			_ = c.fill.Close()
		}
	})
	r := bufio.NewReaderSize(c, streamBuffer)
	if c.opts.Login != nil {
		if err := authenticate(wire{r, c}, c.opts.Login, host(c.address)); err != nil {
			return fmt.Errorf("SASL with %s: %w", c.address, err)
		}
	}
	epoch, err := c.greet(r)
	if err != nil {
		return err
	}
	ctx.Send(c.owner, leaderFound{c, epoch})
	return c.read(ctx, NewStream(r))
}

// dial connects, unless the owner abandons the attempt first.
func (c *connection) dial() error {
	type result struct {
		transport engine.Transport
		err       error
	}
	dialed := make(chan result, 1)
	tooLate := func() { // called by both goroutines, because either may finish last
		select {
		case r := <-dialed:
			if r.transport != nil {
				r.transport.Close()
			}
		default:
		}
	}
	c.opts.Network.Dial(c.address, dialTimeout, func(t engine.Transport, err error) {
		dialed <- result{t, err}
		select {
		case <-c.gone:
			tooLate()
		default:
		}
	})
	select {
	case r := <-dialed:
		c.transport = r.transport
		return r.err
	case <-c.gone:
		tooLate()
		return errAbandoned
	}
}

// greet sends OBSERVERINFO and returns the leader's epoch. Only a leader responds.
func (c *connection) greet(r io.Reader) (epoch uint32, err error) {
	info := observerInfo(c.opts.Self)
	if _, err := (wire{r, c}).Write(info.Append(nil)); err != nil {
		return 0, fmt.Errorf("%s: %w", c.address, err)
	}
	p, err := ReadPacket(r)
	switch {
	case errors.Is(err, io.EOF):
		return 0, fmt.Errorf("%s %w", c.address, errNoResponse)
	case err != nil:
		return 0, fmt.Errorf("%s: %w", c.address, err)
	case p.Type != PacketLeaderInfo:
		return 0, fmt.Errorf("%s: %w: the first packet has type %d", c.address, ErrPacket, p.Type)
	}
	return p.Zxid.Epoch(), nil
}

// read forwards events to the owner, batching those that have already arrived.
func (c *connection) read(ctx actor.Context, s *Stream) error {
	var events []Event
	for {
		e, err := s.Next()
		if err == nil {
			events = append(events, e)
		}
		if len(events) > 0 && (err != nil || len(events) == maxEvents || !s.Buffered()) {
			ctx.Send(c.owner, eventsReceived{c, events})
			events = nil
		}
		if err != nil {
			return err
		}
	}
}

// host returns the host of a host:port address, without IPv6 brackets.
func host(address string) string {
	name := address[:max(strings.LastIndexByte(address, ':'), 0)]
	return strings.Trim(name, "[]")
}

// wire provides blocking writes for the connection's own goroutine.
type wire struct {
	io.Reader
	c *connection
}

// Write implements io.Writer.
func (w wire) Write(b []byte) (int, error) {
	n, err := w.c.transport.TryWrite(b)
	if err != nil || n == len(b) {
		return n, err
	}
	written := make(chan error, 1)
	w.c.transport.WriteRest(b[n:], func(err error) { written <- err })
	select {
	case err = <-written:
		return len(b), err
	case <-w.c.gone:
		return n, errAbandoned
	}
}
