package request

import (
	"bytes"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// This file has what the request processor does for local sessions: those that only this server knows.

// OpenLocally makes new sessions local ones, which l keeps. With upgrade, such a session becomes the ensemble's when it asks
// for its first ephemeral node; without it, that request is rejected.
func (p *Processor) OpenLocally(l *localSessions, upgrade bool) {
	p.locals, p.upgrade = l, upgrade
}

// ReadOnly makes it the request processor of a server that serves reads while it looks for a leader: all sessions are local,
// and whatever needs a leader is rejected.
func (p *Processor) ReadOnly(l *localSessions) { p.locals, p.readOnly = l, true }

// openLocal opens a session that no other server keeps. Unless this server is read-only, the client gets it only after a quorum has
// confirmed the leader, as for a linearizable read: this server may be cut off and not have noticed yet. Final then sends the reply.
func (p *Processor) openLocal(m *messages.Connect) {
	id := p.newID()
	s := &localSession{timeout: m.Timeout, password: p.password(id)}
	p.locals.sessions[id] = s
	p.bound[id] = m.Conn
	if p.readOnly {
		p.ready(m.Conn, id, s)
		return
	}
	p.out = p.out.To(messages.SlotLocal, &messages.SessionOpened{Session: id, Timeout: s.timeout})
	p.answerHandshake(m.Conn, id, stage.HandshakeAnswer{Kind: stage.OpenLocal, Timeout: s.timeout, Password: s.password})
}

// reattachLocal gives a client its local session back, with a new timeout. No other server knows the session, but its earlier writes may
// still be on their way to the leader.
func (p *Processor) reattachLocal(m *messages.Connect, s *localSession) {
	if !bytes.Equal(s.password, m.Password) {
		p.out = p.out.To(messages.SlotConn, &messages.SessionRefused{Conn: m.Conn})
		return
	}
	s.timeout, s.resumed = m.Timeout, m.Received
	p.bound[m.Session] = m.Conn
	if p.readOnly {
		p.ready(m.Conn, m.Session, s)
		return
	}
	p.out = p.out.To(messages.SlotLocal, &messages.SessionOpened{Session: m.Session, Timeout: s.timeout})
	p.answerHandshake(m.Conn, m.Session, stage.HandshakeAnswer{Kind: stage.ResumeLocal, Timeout: s.timeout, Password: s.password})
}

// ready tells the tracker of a local session's timeout before the client can touch the session.
func (p *Processor) ready(conn messages.ConnID, id messages.SessionID, s *localSession) {
	p.out = p.out.To(messages.SlotLocal, &messages.SessionOpened{Session: id, Timeout: s.timeout})
	p.out = p.out.To(messages.SlotConn, &messages.SessionReady{
		Conn: conn, Session: id, Timeout: s.timeout, Password: s.password,
	})
}

// reattachReadOnly answers a client that asks for a session which isn't local. If this server's tree has the session it may
// be alive, which only the leader can tell: the client must go on looking for one. Otherwise the session has ended, as a
// client that has seen a newer state than this server's isn't let in at all.
func (p *Processor) reattachReadOnly(m *messages.Connect, known bool) {
	if known {
		p.closeConn(m.Conn, messages.EndNotServing, "the session is global, and this server is in read-only mode")
		return
	}
	p.out = p.out.To(messages.SlotConn, &messages.SessionRefused{Conn: m.Conn})
}

// passReadOnly rejects what would need a leader, in its place among the session's requests.
func (p *Processor) passReadOnly(r *messages.Request) {
	write := p.isWrite(r.Op) && r.Op != messages.OpCloseSession
	if write || r.Op == messages.OpSync || (r.Fresh && r.Op.IsRead()) {
		p.lastRequest++
		r.Ticket = p.lastRequest
		p.completed = append(p.completed, messages.Completion{Ticket: r.Ticket, Err: messages.ErrNotReadOnly})
	}
}

// local handles what is special about a local session's request, and returns whether the session is still local.
func (p *Processor) local(s *localSession, r *messages.Request) bool {
	if !p.upgrade || !p.wantsEphemeral(r) {
		r.Local = true
		return true
	}
	// The createSession comes first and takes the same way as the request behind it, so prep knows the session when it
	// validates the ephemeral. Requests after the upgrade are the ensemble's: one marked as local would be accepted even
	// after the session has expired.
	delete(p.locals.sessions, r.Session)
	p.locals.upgraded[r.Session] = s
	p.out = p.out.To(messages.SlotLocal, &messages.SessionClosed{Session: r.Session})
	p.pass(&messages.Request{
		Session: r.Session, Op: messages.OpCreateSession, Received: r.Received,
		Body: jute.AppendBuffer(jute.AppendInt(nil, s.timeout), s.password),
	})
	return false
}

// wantsEphemeral tells whether a request would create an ephemeral node. It validates nothing: prep rejects what can't be
// decoded or fails for another reason.
func (p *Processor) wantsEphemeral(r *messages.Request) bool {
	d := jute.NewDecoder(r.Body)
	switch r.Op {
	case messages.OpCreate, messages.OpCreate2, messages.OpCreateIfNotExists:
		q := jute.DecodeCreateRequest(&d, r.Op)
		return d.Err() == nil && p.isWrite(r.Op) && stage.MakesEphemeral(r.Op, q.Flags)
	case messages.OpMulti:
		wants, valid := false, true
		jute.ScanMulti(&d, func(op messages.OpCode, flags int32) {
			op, ok := stage.NameCreate(op, flags)
			valid = valid && ok && (p.keeper.Enabled() || !op.IsKeeper())
			wants = wants || stage.MakesEphemeral(op, flags)
		})
		return wants && valid && d.Err() == nil
	}
	return false
}

// UpgradeRejected makes a session local again, which the ensemble couldn't take because its disk is full.
func (p *Processor) UpgradeRejected(m *messages.UpgradeRefused) {
	if !p.locals.isUpgraded(m.Session) {
		return
	}
	s := p.locals.upgraded[m.Session]
	delete(p.locals.upgraded, m.Session)
	p.locals.sessions[m.Session] = s
	p.out = p.out.To(messages.SlotLocal, &messages.SessionOpened{Session: m.Session, Timeout: s.timeout})
}

// stillExpired removes the sessions that a client has reattached since their tracker found them expired. The tracker has given those a new
// timeout by now.
func (p *Processor) stillExpired(m *messages.SessionsExpired, nowUs int64) *messages.SessionsExpired {
	return &messages.SessionsExpired{Sessions: slices.DeleteFunc(slices.Clone(m.Sessions), func(id messages.SessionID) bool {
		s := p.locals.find(id)
		return s != nil && s.resumed != 0 && nowUs-s.resumed < int64(s.timeout)*1000
	})}
}

// Expired ends local sessions whose clients were silent for too long.
func (p *Processor) Expired(m *messages.SessionsExpired) {
	for _, id := range m.Sessions {
		if p.locals.find(id) != nil {
			p.SessionClosed(&messages.SessionClosed{Session: id})
		}
	}
}

// Locals reports all local sessions to their tracker.
func (p *Processor) Locals() {
	for _, s := range p.locals.list() {
		p.out = p.out.To(messages.SlotLocal, &messages.SessionOpened{Session: s.Session, Timeout: s.Timeout})
	}
}
