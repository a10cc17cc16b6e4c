package connection

import (
	"bytes"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A Limiter delays requests here, before they count as outstanding, so a limited client uses none of the budgets that other clients share.
//
//   - Requests wait in order. Pings, authentication and the probes of server/client's leases overtake them; order.go has the exceptions.
//   - The connection continues to read, in order to see those, until the waiting requests reach maxDelayed bytes.
//   - Beyond that the client's pings are stuck in the socket, and some clients send none while they wait; see keepAlive.
//   - Waiting requests are never executed after the client has given them up by closing its connection or its session.

const (
	// maxDelayed is the memory, in bytes, that one connection's waiting requests may use before it stops reading. While those of all
	// connections exceed delayedBudget, minDelayed applies instead.
	maxDelayed, minDelayed, delayedBudget = 1 << 20, 16 << 10, 32 << 20
	// delayedOverhead is the memory that a waiting request uses in addition to its body.
	delayedOverhead = 160
	// keepAlivesPerTimeout is how often keepAlive runs in each session timeout. It exceeds the ping rate of every known client.
	keepAlivesPerTimeout = 8
	// probesPerKeepAlive is how many probes may overtake between two calls of keepAlive. A lease needs at most three.
	probesPerKeepAlive = 4
	// closeAfterKeepAlives is how many calls of keepAlive a closeSession waits for the requests before it.
	closeAfterKeepAlives = 3
	// lastProbeXid is the highest xid that server/client gives to the probes of a lease.
	lastProbeXid = -1 << 16
	// errAbandoned is the error of a waiting request that is never executed. It is ConnectionLoss, which every client can handle.
	errAbandoned messages.ErrCode = -4
)

// limitSource connects a Conn to its server's Limiter.
type limitSource interface {
	// limiting reports whether the server has limits. It is the only cost of limits while there are none.
	limiting() bool
	// admit is Limiter.Admit. It returns nil if there are no limits.
	admit(ids []messages.Identity, op messages.OpCode, body []byte) *Delay
}

// delayedRequest is a request that waits for a limit, or behind one that does.
type delayedRequest struct {
	messages.Request
	size int  // of the frame
	free bool // it is not presented to the limiter
}

// delays is the state of a connection's waiting requests. It stays zero for a client that no limit has delayed.
type delays struct {
	queue     engine.FIFO[delayedRequest]
	bytes     int
	logins    int               // entries of the queue that only count an auth or SASL packet toward the limits
	handshake *messages.Connect // waits instead of the queue; nil if there is none
	pipelined bool              // more input has arrived while the handshake waits
	head      *Delay            // the wait of the handshake or of the first request; nil if there is none
	stalled   bool              // reading has stopped at some time since the last keepAlive
	pinged    bool              // the client has pinged since the queue last changed
	probes    int               // have overtaken since the last keepAlive
	closing   bool              // the last request is a closeSession …
	closeAge  int               // … which has waited for so many calls of keepAlive
	abandoned bool              // the waiting requests are to fail as soon as all earlier ones are answered
}

// hasRequests reports whether a request that has no reply yet is waiting.
func (d *delays) hasRequests() bool { return d.queue.Len() > d.logins }

// submit forwards a request, or makes it wait. size is that of its frame.
func (c *Conn) submit(h jute.RequestHeader, body []byte, size int, nowUs int64) {
	queued := c.delays.queue.Len() > 0
	switch {
	case h.Op == messages.OpPing:
		c.ping(h, size, nowUs)
	case queued && !c.overtakes(h), !queued && c.limiting() && c.mustWait(h, body):
		c.delay(h, body, delayedRequest{size: size, free: h.Op == messages.OpCloseSession})
	default:
		c.pass(h, body, size, nowUs)
	}
}

// pass adds a request to the next batch.
func (c *Conn) pass(h jute.RequestHeader, body []byte, size int, nowUs int64) {
	c.input.request(size, c.isLarge(size))
	if c.isProbe(h) {
		c.holdsLease, c.queue.overtakers = true, true
	}
	c.fillRequest(c.enqueue(h.Op, body), h, body, nowUs)
}

func (c *Conn) limiting() bool { return c.limits != nil && c.limits.limiting() }

// mustWait presents a request that has no waiting predecessor to the limiter.
func (c *Conn) mustWait(h jute.RequestHeader, body []byte) bool {
	if h.Op == messages.OpCloseSession || c.overtakes(h) {
		return false
	}
	c.delays.head = c.limits.admit(c.identities, h.Op, body)
	return c.delays.head != nil
}

// overtakes reports whether a request is the probe of a lease, which needs no place in the order of requests. A client whose probes waited
// would give up its locks. Any client can claim that a sync is a probe, so their number is limited.
func (c *Conn) overtakes(h jute.RequestHeader) bool {
	if !c.isProbe(h) {
		return false
	}
	c.delays.probes++
	return c.delays.probes <= probesPerKeepAlive
}

func (c *Conn) isProbe(h jute.RequestHeader) bool {
	return h.Op == messages.OpSync && h.Xid <= lastProbeXid && c.reasons
}

// delay completes r and appends it to the queue. It copies the body, which would otherwise retain everything that was read with it.
func (c *Conn) delay(h jute.RequestHeader, body []byte, r delayedRequest) {
	d := &c.delays
	c.fillRequest(&r.Request, h, bytes.Clone(body), 0)
	d.queue.Add(r)
	d.bytes += len(body) + delayedOverhead
	d.closing, d.pinged = h.Op == messages.OpCloseSession, false
	c.abandonIfBlocked()
}

// delayReply appends a reply without a record to a queue that is not empty.
func (c *Conn) delayReply(h jute.RequestHeader, code messages.ErrCode) {
	h, body := placeholder(h, code)
	c.delay(h, body, delayedRequest{free: true})
}

// abandonIfBlocked lets a session close without waiting for a block to end.
func (c *Conn) abandonIfBlocked() {
	if d := &c.delays; d.closing && d.head != nil && d.head.Blocked {
		d.abandoned = true
	}
}

// authenticated is called after each auth or SASL packet. The packet has taken effect, because it may prove that the client is exempt.
// It still counts as a request, so a flood of them fills the queue.
func (c *Conn) authenticated() {
	d, h := &c.delays, jute.RequestHeader{Op: messages.OpAuth}
	if c.phase != phaseClosed && (d.queue.Len() > 0 || c.limiting() && c.mustWait(h, nil)) {
		d.logins++
		c.delay(h, nil, delayedRequest{})
	}
}

// identitiesChanged presents the first waiting request to the limiter again, because other limits may now apply.
func (c *Conn) identitiesChanged(nowUs int64) messages.Outbox {
	if d := &c.delays; d.head == nil || !d.head.Cancel() {
		return nil
	}
	return c.resume(false, nowUs)
}

// openSession returns the message that opens or reattaches a session, or nothing if it has to wait. A reattachment never waits, because
// the session could expire meanwhile.
func (c *Conn) openSession(m *messages.Connect) messages.Outbox {
	d := &c.delays
	if m.Session == 0 && c.limiting() {
		if d.head = c.limits.admit(c.identities, messages.OpCreateSession, nil); d.head != nil {
			d.handshake = m
			return nil
		}
	}
	return messages.Outbox{}.To(messages.SlotRequest, m)
}

// awaitsInputEnd reports whether the connection reads although its handshake waits. A client that has given up would otherwise keep its
// place and get a session. Reading stops with the first further input, which cannot be handled yet.
func (c *Conn) awaitsInputEnd() bool { return c.handshakeIsHeld() && !c.delays.pipelined }

// resume ends the current wait, and forwards requests until another one has to wait. If granted is false, the limits have changed and the
// first request is presented again.
func (c *Conn) resume(granted bool, nowUs int64) messages.Outbox {
	d := &c.delays
	d.head = nil
	if c.cause.reason != "" || d.abandoned {
		return nil
	}
	if m := d.handshake; m != nil {
		if d.handshake, m.Received = nil, nowUs; granted {
			return messages.Outbox{}.To(messages.SlotRequest, m)
		}
		return c.openSession(m)
	}
	for ; d.queue.Len() > 0; granted = false {
		if r := d.queue.First(); !granted && !r.free {
			if d.head = c.limits.admit(c.identities, r.Op, r.Body); d.head != nil {
				c.abandonIfBlocked()
				return nil
			}
		}
		c.forwardFirst(nowUs)
	}
	return nil
}

// forwardFirst moves the first waiting request to the next batch. Its latency starts now, or the stages would reject it as stale.
func (c *Conn) forwardFirst(nowUs int64) {
	if r := c.takeFirst(); r.Op != messages.OpAuth {
		r.Received = nowUs
		c.input.request(r.size, c.isLarge(r.size))
		*c.enqueue(r.Op, r.Body) = r.Request
	}
}

func (c *Conn) takeFirst() delayedRequest {
	d := &c.delays
	r := *d.queue.First()
	d.bytes -= len(r.Body) + delayedOverhead
	d.pinged = false
	if r.Op == messages.OpAuth {
		d.logins--
	}
	if d.queue.Drop(1); d.queue.Len() == 0 {
		d.queue = engine.FIFO[delayedRequest]{}
	}
	return r
}

// failAbandoned answers abandoned requests with an error, once that keeps the replies in order, and forwards the closeSession after them.
func (c *Conn) failAbandoned(nowUs int64) {
	d := &c.delays
	if c.batch != nil || c.outstanding > 0 || c.cause.reason != "" {
		return
	}
	c.cancelDelay()
	for d.abandoned = false; d.queue.Len() > 0; {
		if d.queue.First().Op == messages.OpCloseSession {
			c.forwardFirst(nowUs)
			return
		}
		if r := c.takeFirst(); r.Op != messages.OpAuth {
			c.fail(&r.Request, errAbandoned)
		}
	}
	c.close(messages.EndDisconnected, "the client closed the connection", true)
}

func (c *Conn) cancelDelay() {
	if d := &c.delays; d.head != nil {
		d.head.Cancel()
		d.head = nil
	}
}

// delaysFull reports whether the waiting requests use enough memory to stop reading. total is the memory of all connections' requests.
func (c *Conn) delaysFull(total int64) bool {
	d := &c.delays
	full := d.bytes >= maxDelayed || d.bytes >= minDelayed && total > delayedBudget
	d.stalled = d.stalled || full
	return full
}

// keepAlive keeps the session of a client alive while its requests wait. silentMs is the time since the last reply.
//
// A client that is sending requests does not ping, but disconnects after two thirds of the timeout without a reply. With Delay.KeepAlive,
// it gets the reply to a ping that it has not sent. An idle client pings after a third of the timeout, and needs none. If the connection
// is not reading, it answers sooner, because a ping may be stuck in the socket.
//
// A connection that neither reads nor writes cannot notice that its client has exited, so it closes after a session timeout. Most
// libraries have given up on it by then.
//
// The C client sends no ping while a request is outstanding, and Kazoo none while replies arrive. Silence therefore lets a session expire
// only if the connection is reading, and the client is server/client or has pinged since the queue last changed.
func (c *Conn) keepAlive(silentMs, nowUs int64) messages.Outbox {
	d := &c.delays
	stalled := d.stalled || c.phase == phaseClosed
	d.stalled, d.probes = false, 0
	if d.queue.Len() == 0 || c.cause.reason != "" {
		return nil
	}
	if d.closing {
		d.closeAge++
		d.abandoned = d.abandoned || d.closeAge >= closeAfterKeepAlives
	}
	due := silentMs >= int64(c.timeout)*2/5 || (stalled && (c.reasons || silentMs >= int64(c.timeout)/5))
	switch {
	case d.abandoned:
	case due && d.head != nil && d.head.KeepAlive:
		c.pass(jute.RequestHeader{Xid: messages.XidPing, Op: messages.OpPing}, nil, 0, nowUs)
	case stalled && !d.closing && silentMs >= int64(c.timeout):
		c.closeForLimit("a limit has stopped the server from reading and replying for a session timeout", false)
		return nil
	}
	if stalled || !c.reasons && !d.pinged {
		return c.touch(nowUs)
	}
	return nil
}
