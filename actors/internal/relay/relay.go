package relay

import (
	"bytes"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"
)

// window is the size of the largest Output and the amount of unread input at which the actor stops reading, in bytes.
const window = 128 << 10

// The events that a Conn sends to its actor.
type (
	// Output holds bytes for the socket. The actor calls Flushed when it has written them.
	Output []byte
	// Consumed reports that Full is no longer true.
	Consumed struct{}
	// Closed reports that the connection's user has closed it. It follows the last Output.
	Closed struct{}
)

// Conn is a net.Conn whose bytes pass through an actor. The actor calls Deliver, Full, Flushed and End.
type Conn struct {
	local, remote net.Addr
	send          func(event any)
	writer        sync.Mutex // keeps the bytes of one Write together

	mu          sync.Mutex
	changed     sync.Cond
	input       bytes.Buffer
	inFlight    bool // the actor has not yet written the last Output
	ended       bool // the socket is closed
	closed      bool // Close was called
	read, write deadline
}

type deadline struct {
	at    time.Time
	timer *time.Timer
}

func (d *deadline) passed() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

// New creates a connection between two addresses in the form ip:port. The send function must deliver events in order without blocking.
func New(local, remote string, send func(event any)) *Conn {
	c := &Conn{local: parseAddress(local), remote: parseAddress(remote), send: send}
	c.changed.L = &c.mu
	return c
}

// parseAddress returns an address without an IP if the text is not ip:port.
func parseAddress(text string) net.Addr {
	at, err := netip.ParseAddrPort(text)
	if err != nil {
		return &net.TCPAddr{}
	}
	return net.TCPAddrFromAddrPort(at)
}

// update changes the state and wakes blocked calls.
func (c *Conn) update(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
	c.changed.Broadcast()
}

// Deliver adds bytes that were read from the socket.
func (c *Conn) Deliver(chunk []byte) { c.update(func() { c.input.Write(chunk) }) }

// Flushed reports that the actor has written the last Output.
func (c *Conn) Flushed() { c.update(func() { c.inFlight = false }) }

// End reports that the socket is closed. Read returns the remaining input and then io.EOF.
func (c *Conn) End() { c.update(func() { c.ended = true }) }

// Full reports whether the actor should stop reading until it receives Consumed.
func (c *Conn) Full() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.input.Len() >= window
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	n, consumed, err := c.take(p)
	if consumed {
		c.send(Consumed{})
	}
	return n, err
}

func (c *Conn) take(p []byte) (n int, consumed bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, false, net.ErrClosed
		case c.read.passed():
			return 0, false, os.ErrDeadlineExceeded
		case c.input.Len() > 0:
			full := c.input.Len() >= window
			n = copy(p, c.input.Next(len(p)))
			return n, full && c.input.Len() < window && !c.ended, nil
		case c.ended:
			return 0, false, io.EOF
		}
		c.changed.Wait()
	}
}

// Write implements net.Conn. It returns when the socket has accepted all bytes.
func (c *Conn) Write(p []byte) (n int, err error) {
	c.writer.Lock()
	defer c.writer.Unlock()
	for n < len(p) {
		if err := c.awaitFlush(true); err != nil {
			return n, err
		}
		part := p[n:min(n+window, len(p))]
		c.send(Output(bytes.Clone(part)))
		n += len(part)
	}
	return n, c.awaitFlush(false)
}

// awaitFlush waits until no Output is in flight. If more is true, the caller sends the next one.
func (c *Conn) awaitFlush(more bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for {
		switch {
		case !c.inFlight && !more:
			return nil
		case c.closed || c.ended:
			return net.ErrClosed
		case c.write.passed():
			return os.ErrDeadlineExceeded
		case !c.inFlight:
			c.inFlight = true
			return nil
		}
		c.changed.Wait()
	}
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	notify := false
	c.update(func() { notify, c.closed = !c.closed && !c.ended, true })
	if notify {
		c.send(Closed{})
	}
	return c.SetDeadline(time.Time{}) // releases the timers
}

// LocalAddr implements net.Conn.
func (c *Conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr implements net.Conn.
func (c *Conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	c.set(&c.read, t)
	c.set(&c.write, t)
	return nil
}

// SetReadDeadline implements net.Conn.
func (c *Conn) SetReadDeadline(t time.Time) error {
	c.set(&c.read, t)
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(t time.Time) error {
	c.set(&c.write, t)
	return nil
}

func (c *Conn) set(d *deadline, t time.Time) {
	c.update(func() {
		if d.timer != nil {
			d.timer.Stop()
		}
		if *d = (deadline{at: t}); !t.IsZero() && !c.closed {
			d.timer = time.AfterFunc(time.Until(t), func() { c.update(func() {}) })
		}
	})
}
