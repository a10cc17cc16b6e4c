package clustertest

import (
	"errors"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
)

// Conn is one connection, for a test that wants to do something to it.
type Conn struct {
	// Number counts the connections of a network, From has dialled To at Address.
	Number            int
	From, To, Address string

	net    *Network
	ends   [2]end  // of the host that has dialled, and of the other
	pipes  [2]pipe // to ends[1] and to ends[0]
	broken bool
}

// Errors of a connection that has ended, as the kernel's.
var (
	errReset  = errors.New("connection reset by peer")
	errClosed = errors.New("use of closed network connection")
)

// endOf is the end on a host; nil if there is none.
func (c *Conn) endOf(host string) *end {
	switch host {
	case c.From:
		return &c.ends[0]
	case c.To:
		return &c.ends[1]
	}
	return nil
}

// Cut breaks the connection: data in flight is lost, and both sides are notified, even across a partition.
func (c *Conn) Cut() {
	c.Reset()
	c.ends[0].noticeReset()
	c.ends[1].noticeReset()
}

// CutAfter breaks the connection when n more bytes from a host have been read on the other side.
func (c *Conn) CutAfter(from string, n int) {
	p := c.endOf(from).out
	p.cut = n
	p.schedule()
}

// Waiting is how many bytes from a host the other side hasn't read.
func (c *Conn) Waiting(from string) int { return c.endOf(from).out.bytes }

// Paused tells whether a host has stopped reading.
func (c *Conn) Paused(host string) bool { return c.endOf(host).paused }

// Reset breaks the connection like Cut, but a side notices that only when packets from the other side reach it.
func (c *Conn) Reset() {
	if c.broken {
		return
	}
	c.broken = true
	c.forget()
	for i := range c.ends {
		c.pipes[i].segments, c.pipes[i].bytes = nil, 0
	}
	c.net.resets = append(c.net.resets, &c.ends[1], &c.ends[0])
	c.net.deliverResets()
}

func (n *Network) deliverResets() {
	n.resets = slices.DeleteFunc(n.resets, func(e *end) bool {
		if !e.in.blocked() {
			e.noticeReset()
		}
		return e.reset
	})
}

func (e *end) noticeReset() {
	e.reset = true
	e.restFailed(errReset)
	e.in.schedule()
}

// forget takes the connection from the list of the network.
func (c *Conn) forget() {
	c.net.conns = slices.DeleteFunc(c.net.conns, func(o *Conn) bool { return o == c })
}

// pipe is one direction of a connection.
type pipe struct {
	conn     *Conn
	from, to *end
	path     *state
	segments []segment
	bytes    int // in segments
	cut      int // bytes that are read before the connection breaks; -1: it doesn't
	queued   bool
	// busyUntil is when a throttled connection has sent its last segment, in monotonic microseconds.
	busyUntil int64
	// queueDelivery makes deliver a step. It is created once, because a pipe delivers very often.
	queueDelivery func()
}

// segment is bytes on their way, or the end of the stream.
type segment struct {
	bytes []byte
	due   int64 // monotonic microseconds
	fin   bool
	write int // size of the write that it is a part of
}

// put takes what there is room for.
func (p *pipe) put(b []byte) int {
	n := min(len(b), max(p.conn.net.Buffer-p.bytes, 0))
	size := n
	if p.path.bytesPerSecond > 0 {
		size = packetSize
	}
	if n > 0 {
		for part := range slices.Chunk(slices.Clone(b[:n]), size) {
			p.push(segment{bytes: part, write: n})
		}
	}
	return n
}

// packetSize is how many bytes arrive together on a throttled connection.
const packetSize = 1400

func (p *pipe) blocked() bool { return p.to.host.vanished || p.from.host.vanished || p.path.stalled }

// firstBackoff is Linux's shortest retransmission timeout.
const firstBackoff = 200 * time.Millisecond

// awaitRetransmission delays the segments that a stall has held up until TCP would send them again.
func (p *pipe) awaitRetransmission() {
	n := p.conn.net
	if n.MaxBackoff == 0 || len(p.segments) == 0 || p.queued || !p.path.stalled {
		return
	}
	at := p.segments[0].due
	for backoff := firstBackoff; at < n.clock.MonoUs(); backoff = min(2*backoff, n.MaxBackoff) {
		at += backoff.Microseconds()
	}
	for i := range p.segments {
		p.segments[i].due = max(p.segments[i].due, at)
	}
}

// lost reports whether a segment is too large for its path.
func (p *pipe) lost(s *segment) bool {
	limit := p.path.maxWrite
	return limit > 0 && s.write > limit
}

func (p *pipe) push(s segment) {
	n := p.conn.net
	sent := n.clock.MonoUs()
	if rate := int64(p.path.bytesPerSecond); rate > 0 {
		sent = max(sent, p.busyUntil) + int64(len(s.bytes))*1_000_000/rate
		p.busyUntil = sent
	}
	s.due = sent + n.delay(p.from.host.name, p.to.host.name).Microseconds()
	if k := len(p.segments); k > 0 {
		s.due = max(s.due, p.segments[k-1].due)
	}
	p.segments = append(p.segments, s)
	p.bytes += len(s.bytes)
	p.schedule()
}

// schedule makes the next delivery a step, if there is something to deliver and somebody to read it.
func (p *pipe) schedule() {
	if p.queued || !p.ready() {
		return
	}
	n := p.conn.net
	p.queued = true
	if len(p.segments) > 0 {
		if wait := p.segments[0].due - n.clock.MonoUs(); wait > 0 {
			n.clock.After(microseconds(wait), p.queueDelivery)
			return
		}
	}
	p.queueDelivery()
}

func (p *pipe) ready() bool {
	switch to := p.to; {
	case p.conn.broken:
		return to.reset && to.reads()
	case len(p.segments) == 0 && p.cut != 0:
		return false
	case p.blocked():
		return false
	case len(p.segments) > 0 && p.lost(&p.segments[0]):
		return false
	case to.closed || !to.alive():
		return true // thrown away on arrival
	default:
		return to.reads() && !to.paused
	}
}

func (p *pipe) deliver() {
	p.queued = false
	if !p.ready() {
		return
	}
	switch {
	case p.conn.broken:
		p.to.tell(errReset)
		return
	case p.to.closed:
		p.segments, p.bytes = nil, 0
		p.from.flushRest()
		return
	case !p.to.alive():
		p.conn.Reset()
		return
	case p.cut == 0:
		p.conn.Reset()
		return
	case p.segments[0].fin:
		p.to.tell(nil)
		return
	}
	p.to.received(p.next(), nil)
	p.from.flushRest()
	p.schedule()
}

// readSize is what the real transport reads at once.
const readSize = 64 << 10

// next takes a chunk of what has arrived.
func (p *pipe) next() []byte {
	n := p.conn.net
	size := readSize
	if n.rand != nil && n.rand.IntN(2) == 0 {
		size = 1 + n.rand.IntN(100)
	}
	if p.cut >= 0 {
		size = min(size, p.cut)
	}
	var chunk []byte
	for now := n.clock.MonoUs(); len(p.segments) > 0 && len(chunk) < size; {
		s := &p.segments[0]
		if s.fin || s.due > now || p.lost(s) {
			break
		}
		k := min(len(s.bytes), size-len(chunk))
		if chunk == nil {
			chunk = s.bytes[:k:k] // put has already copied these bytes
		} else {
			chunk = append(chunk, s.bytes[:k]...)
		}
		if s.bytes = s.bytes[k:]; len(s.bytes) == 0 {
			p.segments = p.segments[1:]
		}
	}
	p.bytes -= len(chunk)
	if p.cut >= 0 {
		p.cut -= len(chunk)
	}
	return chunk
}

// end is one side of a connection: an actors.Transport.
type end struct {
	conn     *Conn
	host     *Host
	life     int // of the host, when the connection was made
	remote   string
	in, out  *pipe
	received func([]byte, error)
	told     bool // that the stream has ended
	closed   bool // by this side
	reset    bool // this side knows that the connection is broken
	paused   bool
	rest     []byte // of WriteRest
	restDone func(error)
}

var _ engine.Transport = (*end)(nil)

func (e *end) alive() bool { return e.host.life == e.life }

func (e *end) reads() bool { return e.received != nil && !e.told && !e.closed && e.alive() }

func (e *end) tell(err error) {
	e.told = true
	e.received(nil, err)
}

// Remote implements actors.Transport.
func (e *end) Remote() string { return e.remote }

// Start implements actors.Transport.
func (e *end) Start(received func([]byte, error)) {
	e.received = received
	e.in.schedule()
}

// TryWrite implements actors.Transport.
func (e *end) TryWrite(b []byte) (int, error) {
	switch {
	case e.closed || !e.alive():
		return 0, errClosed
	case e.reset:
		return 0, errReset
	}
	return e.out.put(b), nil
}

// WriteRest implements actors.Transport.
func (e *end) WriteRest(b []byte, done func(error)) {
	e.rest, e.restDone = b, done
	switch {
	case e.closed:
		e.restFailed(errClosed)
	case e.reset:
		e.restFailed(errReset)
	default:
		e.flushRest()
	}
}

func (e *end) flushRest() {
	if e.restDone == nil {
		return
	}
	if e.rest = e.rest[e.out.put(e.rest):]; len(e.rest) == 0 {
		e.restFailed(nil)
	}
}

// restFailed ends WriteRest, well or not.
func (e *end) restFailed(err error) {
	done := e.restDone
	if done == nil {
		return
	}
	e.rest, e.restDone = nil, nil
	e.conn.net.steps.Schedule(func() {
		if e.alive() {
			done(err)
		}
	})
}

// Pause implements actors.Transport.
func (e *end) Pause(stop bool) {
	e.paused = stop
	e.in.schedule()
}

// Close implements actors.Transport.
func (e *end) Close() {
	if e.closed || !e.alive() {
		return
	}
	e.shut()
}

// shut ends the stream behind what was written.
func (e *end) shut() {
	e.closed = true
	e.restFailed(errClosed)
	if !e.conn.broken {
		e.out.push(segment{fin: true})
	}
	e.in.schedule()
	if e.conn.ends[0].closed && e.conn.ends[1].closed {
		e.conn.forget()
	}
}

func microseconds(n int64) time.Duration { return time.Duration(n) * time.Microsecond }
