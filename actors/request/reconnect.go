package request

import (
	"github.com/troupekeeper/troupe/actors/internal/failover"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// This file is the request processor's part in answering a reconnect. actors/stage/handshake.go has the rules.

// revalidate sends a question to the leader, or keeps it for the next one.
func (p *Processor) revalidate(ask *messages.Revalidate) {
	switch {
	case p.prep != prepOpen:
		p.revalidating[ask.Session] = ask
	case p.oneStep:
		delete(p.revalidating, ask.Session) // the commit processor returns the question if the leader changes
		r := p.queueAnswer(ask.Conn, ask.Session, stage.HandshakeAnswer{Kind: stage.Unchecked, Timeout: ask.Timeout, Password: ask.Password})
		p.unchecked[ask.Conn] = r.Ticket
		p.unsent = append(p.unsent,
			&messages.Reconnect{Ticket: r.Ticket, Conn: ask.Conn, Session: ask.Session, Timeout: ask.Timeout, Password: ask.Password})
	default:
		p.revalidating[ask.Session] = ask
		p.unsent = append(p.unsent, ask)
	}
}

// Revalidated takes the tracker's answer about a session that a client wants to reattach.
func (p *Processor) Revalidated(m *messages.Revalidated) {
	answer := stage.HandshakeAnswer{Kind: stage.KindOf(m.Valid), Timeout: m.Timeout}
	if ask := p.revalidating[m.Session]; ask != nil && ask.Conn == m.Conn {
		answer.Password = ask.Password
		delete(p.revalidating, m.Session)
		delete(p.moved, m.Conn) // the earlier moves precede this one
	}
	if p.bound[m.Session] != m.Conn {
		return // meanwhile another connection has the session, or this one has ended
	}
	if !m.Valid {
		delete(p.bound, m.Session)
	}
	p.answerHandshake(m.Conn, m.Session, answer)
}

// verdict takes the leader's decision about a reconnect whose answer already waits in the commit processor.
func (p *Processor) verdict(m *messages.ReconnectVerdict) {
	if p.unchecked[m.Conn] != m.Ticket {
		return // the connection has ended, or its question was repeated
	}
	delete(p.unchecked, m.Conn)
	if p.bound[m.Session] != m.Conn {
		return
	}
	delete(p.moved, m.Conn) // the earlier moves precede this one
	if !m.Valid {
		delete(p.bound, m.Session)
	}
}

// discardUnchecked discards the answer for a connection that has ended without the leader's verdict. If the leader's session tracker has
// restarted, none will come, and the answer would block the session's later attempts.
func (p *Processor) discardUnchecked(conn messages.ConnID) {
	if ticket, ok := p.unchecked[conn]; ok {
		delete(p.unchecked, conn)
		p.completed = append(p.completed, messages.Completion{Ticket: ticket, Err: failover.ErrCheckAgain})
	}
}

// answerHandshake sends the answer to a connect request through the pipeline, and requests its barrier.
func (p *Processor) answerHandshake(conn messages.ConnID, session messages.SessionID, answer stage.HandshakeAnswer) {
	r := p.queueAnswer(conn, session, answer)
	if !p.ensemble {
		p.completed = append(p.completed, messages.Completion{Ticket: r.Ticket})
		if p.notify && answer.Kind == stage.Resume { // in an ensemble, the leader's session tracker sends this
			p.notices = append(p.notices, &messages.SessionOwnership{Session: session})
		}
		return
	}
	barrier := stage.Barrier(&r)
	p.toPrep(&barrier)
}

// queueAnswer puts the answer to a connect request behind the session's earlier requests in the commit processor.
func (p *Processor) queueAnswer(conn messages.ConnID, session messages.SessionID, answer stage.HandshakeAnswer) messages.Request {
	p.lastRequest++
	r := answer.Request(conn, session, p.lastRequest)
	p.toCommit(&r)
	return r
}
