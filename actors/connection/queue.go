package connection

import (
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// queueState describes Conn.batch, the queue of requests that are decoded but not forwarded.
type queueState struct {
	bytes      int  // memory of the requests
	overtakers bool // it may contain pings or the probe of a lease
	held       bool // the gate has stopped at one of the requests
}

// enqueue adds an empty request to the queue, for the caller to fill in.
func (c *Conn) enqueue(op messages.OpCode, body []byte) *messages.Request {
	if c.batch == nil {
		c.batch = messages.NewRequests(engine.BatchCap(c.lastBatch, 1))
	}
	c.queue.bytes += len(body) + delayedOverhead
	if op == messages.OpPing {
		c.queue.overtakers = true
	}
	b := c.batch
	b.Items = append(b.Items, messages.Request{})
	return &b.Items[len(b.Items)-1]
}

func (c *Conn) queued() int {
	if c.batch == nil {
		return 0
	}
	return len(c.batch.Items)
}

// TakeRequests returns what has been read since the last call; nil: nothing.
func (c *Conn) TakeRequests() *messages.Requests {
	batch := c.batch
	if batch == nil {
		return nil // only replies went out: that says nothing about the size of the next batch
	}
	c.dropQueue()
	c.lastBatch = len(batch.Items)
	c.outstanding += int64(len(batch.Items))
	return batch
}

func (c *Conn) dropQueue() { c.batch, c.queue = nil, queueState{} }

// takeAdmitted returns the oldest requests as far as the gate admits them, and all pings. It returns nil if there are none. The other
// arguments are for flight.expectedReply.
func (c *Conn) takeAdmitted(g gate, sizer replySizer, exact bool) *messages.Requests {
	f, items := &c.flight, c.batch.Items
	first := 0
	if !exact && !g.scarce {
		first = f.addOrdinary(items, g.room)
	}
	for i := first; i < len(items); i++ {
		r := &items[i]
		if r.Op == messages.OpPing {
			f.untracked++
			continue
		}
		if !f.admit(r, g, sizer, exact) {
			return c.takePart(i)
		}
	}
	return c.TakeRequests()
}

// takePart returns the first n requests, which are not all, and the later ones that may overtake.
func (c *Conn) takePart(n int) *messages.Requests {
	c.queue.held = true
	part := messages.NewRequests(n)
	part.Items = append(part.Items, c.batch.Items[:n]...)
	c.removeFirst(n)
	if c.queue.overtakers {
		c.queue.overtakers = false
		c.batch.Items = slices.DeleteFunc(c.batch.Items, func(r messages.Request) bool {
			if !c.flight.overtake(r.Op, c.isProbe(jute.RequestHeader{Xid: r.Xid, Op: r.Op})) {
				return false
			}
			part.Items = append(part.Items, r)
			c.queue.bytes -= len(r.Body) + delayedOverhead
			return true
		})
		if len(c.batch.Items) == 0 {
			c.dropQueue()
		}
	}
	if len(part.Items) == 0 {
		part.Done()
		return nil
	}
	c.outstanding += int64(len(part.Items))
	return part
}

// takeDirect removes the first n requests, whose replies the caller passes to Output next.
func (c *Conn) takeDirect(n int) {
	c.flight.untracked += n
	c.outstanding += int64(n)
	batch := c.batch
	if n < len(batch.Items) {
		c.removeFirst(n)
		return
	}
	c.dropQueue()
	c.lastBatch = n
	batch.Done()
}

// removeFirst removes some but not all requests. A short queue is moved to the front, so that its memory can be reused.
func (c *Conn) removeFirst(n int) {
	items := c.batch.Items
	for i := range n {
		c.queue.bytes -= len(items[i].Body) + delayedOverhead
	}
	if len(items) <= 2*decodeTurn {
		c.batch.Skip(n)
		return
	}
	clear(items[:n])
	*c.batch = messages.Requests{Items: items[n:]} // not for reuse, which would retain the whole array
}
