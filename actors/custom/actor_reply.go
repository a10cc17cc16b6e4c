package custom

import (
	"maps"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/internal/replyvalues"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// replyPlace is BeforeReply: between final and this server's connections. It receives the replies that any stage at this hook point
// needs, the frames that contain them, and all later messages for the same connections (see Replies.Bypass). The ends of sessions also
// pass it, so that they stay after the earlier replies.
type replyPlace struct {
	gate
	cut   map[messages.ConnID]bool // connections that are being closed because a reply was rejected
	conns map[messages.SessionID]messages.ConnID

	changes map[messages.ConnID][]*replyvalues.Reply // the changed replies in each connection's next output

	arrived usage // the entries since the last call of limitClosed
}

// otherReply is a reply that this stage does not need, but a later stage may.
type otherReply struct{ item Item }

// next returns the next wrapper, or nil if this one is the last.
func (p *replyPlace) next() *actor.PID { return p.a.env.Custom.BeforeReply[p.index+1] }

func (p *replyPlace) take(ctx actor.Context, msg any) bool {
	var conn messages.ConnID
	switch m := msg.(type) {
	case *repliesSeen:
		p.replies(ctx, m)
		return true
	case *messages.SessionClosed:
		// The receiver closes the connection, and a client that has closed its session must have its reply by then.
		conn = p.conns[m.Session]
		delete(p.conns, m.Session)
	default:
		if conn = stage.ConnOf(msg); conn == 0 {
			return false
		}
	}
	if p.inside.has(uint64(conn)) {
		p.queue(ctx, entry{msg: msg, key: uint64(conn)})
	} else {
		p.forward(ctx, msg)
	}
	return true
}

func (p *replyPlace) replies(ctx actor.Context, m *repliesSeen) {
	var last messages.Request
	var passed *repliesSeen
	for i := range m.items {
		item := &m.items[i]
		r := item.sent()
		if r.Session != last.Session || r.Conn != last.Conn { // most replies of a session arrive together
			last.Session, last.Conn = r.Session, r.Conn
			p.conns[r.Session] = r.Conn
		}
		if item.reply.values != nil && r.Conn == p.a.own.conn {
			p.keepOwn(item)
		}
		switch key := uint64(r.Conn); {
		case p.selects(item):
			p.queue(ctx, entry{item: p.present(*item), key: key})
		case p.next() == nil && !item.changed():
		case p.inside.has(key):
			p.queue(ctx, entry{msg: otherReply{*item}, key: key})
		default:
			passed = p.passOn(passed, item)
		}
	}
	m.recycle()
	p.announce(ctx, passed)
}

// passOn adds a reply to those for the next wrapper, if there is one.
func (p *replyPlace) passOn(seen *repliesSeen, item *Item) *repliesSeen {
	if p.next() != nil {
		return seen.with(*item)
	}
	p.noteChanges(item)
	return nil
}

// announce sends replies to the next wrapper, ahead of their frames. seen may be nil.
func (p *replyPlace) announce(ctx actor.Context, seen *repliesSeen) {
	if seen != nil {
		ctx.Send(p.next(), seen)
	}
}

func (p *replyPlace) send(ctx actor.Context, out []entry) {
	p.inside.leave(out)
	var seen *repliesSeen
	for i := range out {
		e := &out[i]
		other, isOther := e.msg.(otherReply)
		switch {
		case isOther:
			seen = p.passOn(seen, &other.item)
		case e.msg != nil:
			p.announce(ctx, seen)
			seen = nil
			p.forward(ctx, e.msg)
		case p.a.stage.Values:
			p.settleValues(&e.item)
			seen = p.passOn(seen, &e.item)
		case e.rejected():
			p.closeConn(ctx, &e.item)
		default:
			seen = p.passOn(seen, &e.item)
		}
	}
	p.announce(ctx, seen)
}

// closeConn closes the connection of a rejected reply.
func (p *replyPlace) closeConn(ctx actor.Context, item *Item) {
	conn := item.request.Conn
	if p.cut[conn] {
		return
	}
	p.cut[conn] = true
	if stats := p.a.env.Conns.Entry(conn).Stats; stats != nil {
		stats.InStages.Add(1)
	}
	p.forward(ctx, &messages.CloseConn{
		Conn: conn, Why: messages.EndStage, Reason: "stage " + p.a.stage.ID + " rejected a reply", Rejection: p.a.rejection(item),
	})
}

// forward sends a message to the next wrapper or to its destination. It drops the frames of a connection after a rejected reply. They
// remain counted in ConnStats.InStages, so the connection's later output cannot bypass the wrappers either.
func (p *replyPlace) forward(ctx actor.Context, msg any) {
	id := stage.ConnOf(msg)
	output, frames := msg.(*messages.Output)
	if frames {
		p.rewrite(output)
	}
	_, sessionClosed := msg.(*messages.SessionClosed)
	switch {
	case frames && p.cut[id]:
	case p.next() != nil:
		ctx.Send(p.next(), msg)
	case sessionClosed:
		ctx.Send(p.a.env.Request, msg)
	default:
		if conn := p.a.env.Conns.Entry(id); conn.Stats != nil {
			ctx.Send(conn.PID, msg)
			conn.Stats.InStages.Add(-1) // only after the send, or a later message could overtake this one
		}
	}
}

// check forgets connections that have closed.
func (p *replyPlace) check() {
	p.gate.check()
	closed := func(conn messages.ConnID) bool { return p.a.env.Conns.PID(conn) == nil }
	maps.DeleteFunc(p.cut, func(conn messages.ConnID, _ bool) bool { return closed(conn) })
	// An entry of changes remains if an earlier stage has dropped the output.
	maps.DeleteFunc(p.changes, func(conn messages.ConnID, _ []*replyvalues.Reply) bool { return closed(conn) })
	maps.DeleteFunc(p.conns, func(_ messages.SessionID, conn messages.ConnID) bool { return closed(conn) })
}
