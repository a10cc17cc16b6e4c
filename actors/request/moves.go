package request

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A client may abandon a connection without this server noticing, and continue its session at another member. The leader then rejects the
// writes of the old connection. A leader that takes over after a failure does not know the owners of sessions, so such a connection must
// be detached before the first request goes to that leader. Until then it stays open, as with ZooKeeper.

// movedSession is the session of such a connection. If the move is not certain, a planned transfer keeps the connection, because the
// successor knows the owners.
type movedSession struct {
	id      messages.SessionID
	certain bool
}

func (s movedSession) reason() string {
	if s.certain {
		return "the session has moved to another member"
	}
	return "the new leader cannot tell which sessions have moved, because a member has restarted"
}

// sessionsMoved records the connections whose sessions may be attached elsewhere. A local session cannot move.
func (p *Processor) sessionsMoved(m stage.SessionsMoved) {
	for _, attached := range []map[messages.SessionID]messages.ConnID{p.bound, p.closing} {
		if m.All {
			for id, conn := range attached {
				if _, known := p.moved[conn]; !known && p.locals.find(id) == nil {
					p.moved[conn] = movedSession{id: id}
				}
			}
		}
		for _, id := range m.Sessions {
			if conn, ok := attached[id]; ok {
				p.moved[conn] = movedSession{id: id, certain: true}
			}
		}
	}
}

// catchUp forwards m to the commit processor, and returns the connections that it has detached. Earlier requests must have been flushed.
func (p *Processor) catchUp(m stage.CatchUp) (detached []failover.AbandonedConn) {
	next := &failover.CatchUp{CatchUp: m}
	for _, conn := range slices.Sorted(maps.Keys(p.moved)) {
		if session := p.moved[conn]; session.certain || !m.Transferred {
			next.Detached = append(next.Detached, conn)
			detached = append(detached, failover.AbandonedConn{Conn: conn, Session: session.id, Reason: session.reason()})
		}
	}
	for _, c := range detached {
		p.detach(c)
	}
	p.out = p.out.To(messages.SlotCommit, next)
	return detached
}

func (p *Processor) detach(c failover.AbandonedConn) {
	p.ConnClosed(&messages.ConnClosed{Conn: c.Conn, Session: c.Session})
	p.closeConn(c.Conn, messages.EndNotServing, "cannot continue under the new leader: "+c.Reason)
}

// revalidateAgain repeats a reconnect whose answer a failed leader has decided, unless a later connection has requested the session.
func (p *Processor) revalidateAgain(ask *messages.Revalidate) {
	if conn, ok := p.bound[ask.Session]; ok && conn != ask.Conn {
		p.closeConn(ask.Conn, messages.EndMoved, "the session was reattached by another connection")
		return
	}
	p.bound[ask.Session] = ask.Conn
	p.revalidate(ask)
}

// forgetReconnects drops the questions for connections that have ended during a change of leader. Their clients have gone to other members,
// from which a late question would take the session away.
func (p *Processor) forgetReconnects(ended func(messages.ConnID) bool) {
	for _, id := range slices.Sorted(maps.Keys(p.revalidating)) {
		if conn := p.revalidating[id].Conn; ended(conn) {
			p.ConnClosed(&messages.ConnClosed{Conn: conn, Session: id})
		}
	}
}

// touches returns a report of the attached sessions whose last activity the leader may lack. A client's lease relies on the leader having
// its activity before it answers the next sync, and the reports since the last contact with a leader were lost.
func (p *Processor) touches(reported func(messages.ConnID) bool) *messages.Touches {
	all := slices.Sorted(maps.Keys(p.bound))
	return &messages.Touches{Sessions: slices.DeleteFunc(all, func(id messages.SessionID) bool { return reported(p.bound[id]) })}
}

// displace detaches a connection that is being closed. It may stay open while its client reads, and later moves no longer reach it.
func (p *Processor) displace(session messages.SessionID, conn messages.ConnID) {
	delete(p.bound, session)
	p.moved[conn] = movedSession{id: session, certain: true}
}
