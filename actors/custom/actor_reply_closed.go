package custom

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// A stage at BeforeReply also receives the replies of a connection that has closed, because it may be logging them. Those replies no longer
// count towards globalOutstandingLimit, so clients that reconnect could add to them faster than a slow stage takes them. They may therefore
// wait only up to MostHeld entries and maxHeldBytes, and the rest is dropped.

// droppedCounter is the name of the stage's counter of dropped replies.
const droppedCounter = "replies_dropped"

// add counts an entry at BeforeReply, including the output that it carries.
func (u *usage) add(e *entry) {
	u.items++
	switch m := e.msg.(type) {
	case nil:
		u.bytes += int(e.item.size())
	case otherReply:
		u.bytes += int(m.item.size())
	case *messages.Output:
		u.bytes += len(m.Frames)
		for _, p := range m.Pieces {
			u.bytes += len(p.Data)
		}
	}
}

// queue passes an entry to the wrapper. The wrapper is not notified when a connection closes, so it searches for closed ones each time a
// quarter of the limit has arrived.
func (p *replyPlace) queue(ctx actor.Context, e entry) {
	p.enter(e)
	p.arrived.add(&e)
	if p.arrived.items >= MostHeld/4 || p.arrived.bytes >= maxHeldBytes/4 {
		p.arrived = usage{}
		p.limitClosed(ctx)
	}
}

// limitClosed drops the waiting entries of closed connections that exceed the limit. The end of a session is forwarded instead.
func (p *replyPlace) limitClosed(ctx actor.Context) {
	var used usage
	var conn messages.ConnID
	closed := false
	dropped := p.a.core.dropWaiting(func(e *entry) bool {
		if id := messages.ConnID(e.key); id != conn { // most entries of a connection are adjacent
			conn, closed = id, p.a.env.Conns.PID(id) == nil
		}
		if closed {
			used.add(e)
		}
		return closed && (used.items > MostHeld || used.bytes > maxHeldBytes)
	})
	p.inside.leave(dropped)
	var replies int64
	for i := range dropped {
		switch m := dropped[i].msg.(type) {
		case nil, otherReply:
			replies++
		case *messages.SessionClosed:
			p.forward(ctx, m)
		}
	}
	if replies > 0 {
		p.a.stats.counter(droppedCounter).Add(replies)
	}
}
