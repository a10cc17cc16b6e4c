package clienttest

import (
	"context"
	"encoding/binary"
	"net"
	"slices"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// clientNetwork carries the connections of one Client.
type clientNetwork struct {
	*network
	dialServer func(ctx context.Context, address string) (net.Conn, error)

	sessions []relayedSession // one for each successful handshake since the last Expire

	inboundBlocked, outboundBlocked bool
	suspensions                     int    // both directions are blocked while this is not zero, even after heal
	drops                           []drop // not yet assigned to a request, oldest first
}

// A drop is an order to lose one reply.
type drop struct {
	ops  []messages.OpCode
	done chan struct{}
}

func (d drop) matches(op messages.OpCode) bool {
	return op != messages.OpSASL && (len(d.ops) == 0 || slices.Contains(d.ops, op) || slices.Contains(d.ops, op.Base()))
}

func (n *clientNetwork) block(inbound, outbound bool) {
	n.update(func() {
		n.inboundBlocked, n.outboundBlocked = n.inboundBlocked || inbound, n.outboundBlocked || outbound
	})
}

func (n *clientNetwork) heal() {
	n.update(func() { n.inboundBlocked, n.outboundBlocked = false, false })
}

// reset removes all faults.
func (n *clientNetwork) reset() {
	n.update(func() { n.drops = nil })
	n.heal()
}

func (n *clientNetwork) suspend() (resume func()) {
	n.update(func() { n.suspensions++ })
	return func() { n.update(func() { n.suspensions-- }) }
}

func (n *clientNetwork) partitioned() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.inboundBlocked || n.outboundBlocked
}

func (n *clientNetwork) dropNextReply(ops []messages.OpCode) <-chan struct{} {
	d := drop{ops: slices.Clone(ops), done: make(chan struct{})}
	n.update(func() { n.drops = append(n.drops, d) })
	return d.done
}

func (n *clientNetwork) inboundOpen() bool  { return !n.inboundBlocked && n.suspensions == 0 }
func (n *clientNetwork) outboundOpen() bool { return !n.outboundBlocked && n.suspensions == 0 }

// dial is the client's Options.Dial. It waits for both directions, as TCP's handshake does.
func (n *clientNetwork) dial(ctx context.Context, address string) (net.Conn, error) {
	if _, err := n.await(ctx, func() bool { return n.inboundOpen() && n.outboundOpen() }); err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	far, err := n.dialServer(ctx, address)
	if err != nil {
		return nil, err
	}
	c := &clientConn{network: n, remote: far.RemoteAddr()}
	c.Conn, err = n.relay(n.ctx, far,
		direction{open: n.outboundOpen, filter: c.filterRequests},
		direction{open: n.inboundOpen, filter: c.filterReplies, done: c.finishDrop})
	if err != nil {
		return nil, err
	}
	return c, nil
}

// clientConn is the client's end of a relayed connection.
type clientConn struct {
	net.Conn
	network           *clientNetwork
	remote            net.Addr
	closed            atomic.Bool
	requests, replies frameScanner

	// The network's mutex guards these fields.
	handshake []byte        // the start of the server's first frame
	dropped   chan struct{} // not nil once a request has been selected to lose its reply
	dropXid   int32
	finished  bool // no more replies are delivered
}

// RemoteAddr returns the address of the server instead of the relay's.
func (c *clientConn) RemoteAddr() net.Addr { return c.remote }

// Close closes the connection.
func (c *clientConn) Close() error {
	c.closed.Store(true)
	return c.Conn.Close()
}

// filterRequests selects the request whose reply is dropped.
func (c *clientConn) filterRequests(chunk []byte, held bool) (deliver []byte, last bool) {
	if held && c.closed.Load() {
		return nil, true
	}
	n := c.network
	n.mu.Lock()
	defer n.mu.Unlock()
	c.requests.scan(chunk, func(_ int, xid int32, op messages.OpCode) {
		if xid < 0 || c.dropped != nil || c.finished { // the requests that maintain the session have negative xids
			return
		}
		if i := slices.IndexFunc(n.drops, func(d drop) bool { return d.matches(op) }); i >= 0 {
			c.dropped, c.dropXid = n.drops[i].done, xid
			n.drops = slices.Delete(n.drops, i, i+1)
		}
	})
	return chunk, false
}

// filterReplies ends the connection before the selected reply.
func (c *clientConn) filterReplies(chunk []byte, _ bool) (deliver []byte, last bool) {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.recordSession(chunk)
	deliver = chunk
	c.replies.scan(chunk, func(start int, xid int32, _ messages.OpCode) {
		if c.dropped != nil && xid == c.dropXid && !last {
			deliver, last = chunk[:start], true
		}
	})
	return deliver, last
}

// finishDrop reports the selected reply as lost, even if the connection broke for another reason first.
func (c *clientConn) finishDrop() {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.finished = true
	if c.dropped != nil {
		close(c.dropped)
	}
}

// A frameScanner finds the frame headers in one direction of the client protocol. Its zero value is at the start of a connection.
type frameScanner struct {
	header         [12]byte // the length, the xid and, in a request, the type
	filled         int
	skip           int64 // bytes that remain of the current frame's body
	afterHandshake bool
}

// scan calls found for each header that ends in chunk, except the handshake's. start is the offset of the frame in chunk, or 0 if the
// frame starts in an earlier chunk.
func (s *frameScanner) scan(chunk []byte, found func(start int, xid int32, op messages.OpCode)) {
	for at := 0; at < len(chunk); {
		if s.skip > 0 {
			step := min(s.skip, int64(len(chunk)-at))
			s.skip, at = s.skip-step, at+int(step)
			continue
		}
		start, copied := at, copy(s.header[s.filled:], chunk[at:])
		s.filled, at = s.filled+copied, at+copied
		if s.filled < len(s.header) {
			return
		}
		s.filled, s.skip = 0, int64(binary.BigEndian.Uint32(s.header[:]))-8
		if s.afterHandshake {
			found(start, int32(binary.BigEndian.Uint32(s.header[4:])), messages.OpCode(binary.BigEndian.Uint32(s.header[8:])))
		}
		s.afterHandshake = true
	}
}
