package request

import (
	"bytes"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// sessionLookup finds a session's password in the tree.
type sessionLookup func(id messages.SessionID) (password []byte, ok bool)

// newPassword makes the password of a new session, of messages.PasswordLength.
type newPassword func(id messages.SessionID) []byte

// Processor is the first stage for the requests of a server's own clients. It gives each write a request id, sends every
// request to the commit processor and each write to prep as well, and knows which connection each session is attached to.
// The commit processor gets its batch first: it must know a request before it hears of the outcome.
//
// A batch of a connection that has lost its session is dropped: the client is served on another connection, and an old write
// must not happen behind a newer one that was acknowledged there.
type Processor struct {
	lookup       sessionLookup
	password     newPassword
	firstID      messages.SessionID // of the sessions that this processor opens
	nextID       messages.SessionID
	lastRequest  messages.RequestID
	ensemble     bool           // there is a leader, which is asked about syncs and about sessions that this server may not know yet
	readOnly     bool           // there is no leader, and whatever would need one is rejected
	locals       *localSessions // keeps new sessions as local ones; nil: sessions are the ensemble's
	upgrade      bool           // local sessions become the ensemble's when they need it
	longest      int            // bytes of a request that goes to prep
	keeper       *stage.Keeper
	bound        map[messages.SessionID]messages.ConnID
	requests     *messages.Requests                          // for the commit processor; nil: none
	writes       *messages.Requests                          // for prep; nil: none
	completed    []messages.Completion                       // outcomes known here; they follow their requests to the commit processor
	revalidating map[messages.SessionID]*messages.Revalidate // questions to the leader that it hasn't answered, by session
	unsent       []any                                       // questions that the next Flush sends
	unchecked    map[messages.ConnID]messages.RequestID      // answers that wait in the commit processor for the leader's verdict
	oneStep      bool                                        // the leader takes a question together with its barrier
	prep         prepState
	out          messages.Outbox
	passed       int64  // requests ever sent to the commit processor
	last         [2]int // sizes of the last batches of requests and writes, for the capacity of the next ones

	closing map[messages.SessionID]messages.ConnID // connections that have requested the end of their session
	moved   map[messages.ConnID]movedSession       // see moves.go

	// Custom stages at BeforePrep stop waiting for the writes of a connection that has ended or was replaced.
	notify  bool  // this server runs such stages
	notices []any // messages for them, which the next Flush sends after the writes
}

// prepState says whether writes go to prep.
type prepState uint8

const (
	prepOpen         prepState = iota // they do
	prepHeld                          // they don't: leadership is being transferred, and the commit processor keeps them
	prepResubmitting                  // not yet: the commit processor is sending earlier ones to the new leader
)

// New makes a processor. firstID is the first session id to give out.
func New(lookup sessionLookup, firstID messages.SessionID, password newPassword) *Processor {
	return &Processor{
		lookup: lookup, password: password, firstID: firstID, nextID: firstID, longest: messages.MaxTxnBytes,
		bound: map[messages.SessionID]messages.ConnID{}, closing: map[messages.SessionID]messages.ConnID{},
		moved: map[messages.ConnID]movedSession{}, unchecked: map[messages.ConnID]messages.RequestID{},
	}
}

// InEnsemble makes it the request processor of a member, which asks the leader about syncs and about sessions that clients
// reattach. first is the request id before the first one that is given out.
func (p *Processor) InEnsemble(first messages.RequestID) {
	p.ensemble, p.lastRequest, p.revalidating = true, first, map[messages.SessionID]*messages.Revalidate{}
}

// Hold keeps writes and questions from a leader that transfers its leadership.
func (p *Processor) Hold() { p.prep = prepHeld }

// Resubmit is called when there is a new leader, to which the commit processor now sends the requests that wait. Later ones
// must follow those.
func (p *Processor) Resubmit() { p.writes, p.prep = nil, prepResubmitting }

// Resubmitted lets writes go to the new leader, unless the next change of leader has already begun.
func (p *Processor) Resubmitted() {
	if p.prep != prepResubmitting {
		return
	}
	p.prep = prepOpen
	for _, id := range slices.Sorted(maps.Keys(p.revalidating)) {
		p.revalidate(p.revalidating[id])
	}
}

// firstSessionID is where a server starts to count: its id is in the top byte, followed by 40 bits of its start time, so
// that ids of different servers and runs don't collide. Server 255 uses 0, which no member has: an owner with the top byte 255 marks a TTL
// node, so the session's ephemeral nodes would never be deleted.
func firstSessionID(server messages.ServerID, startMs int64) messages.SessionID {
	return messages.SessionID(uint64(startMs)<<24>>8 | uint64(server%messages.MaxServerID)<<56)
}

// Requests takes a batch of one connection's requests, and drops it when the connection has lost its session.
func (p *Processor) Requests(items []messages.Request) {
	if conn, ok := p.bound[items[0].Session]; ok && conn == items[0].Conn {
		p.Submit(items)
		return
	}
	p.closeConn(items[0].Conn, messages.EndMoved, "the session is attached to another connection")
}

func (p *Processor) closeConn(conn messages.ConnID, why messages.EndReason, reason string) {
	p.out = p.out.To(messages.SlotConn, &messages.CloseConn{Conn: conn, Why: why, Reason: reason})
}

// Submit takes a batch of requests of one session.
func (p *Processor) Submit(items []messages.Request) {
	if p.requests == nil {
		p.requests = messages.NewRequests(engine.BatchCap(p.last[0], len(items)))
	}
	session, confirming := p.locals.find(items[0].Session), false
	for i := range items {
		r := &items[i]
		if session != nil && !p.local(session, r) {
			session = nil
		}
		if r.Fresh && !confirming && p.needsConfirmation(r) {
			confirming = true
			p.confirmLeader(r)
			continue
		}
		p.pass(r)
	}
}

// pass sends a request on to the commit processor, and to prep if its outcome is the leader's to decide.
func (p *Processor) pass(r *messages.Request) {
	switch {
	case p.readOnly:
		p.passReadOnly(r)
	case p.asksLeader(r):
		p.lastRequest++
		r.Ticket = p.lastRequest
		if code := p.checkForward(r); code != messages.ErrOK {
			p.completed = append(p.completed, messages.Completion{Ticket: r.Ticket, Err: code})
			break
		}
		p.toPrep(r)
		if r.Op == messages.OpCloseSession && p.bound[r.Session] == r.Conn {
			// The connection sends nothing more, and ends with the answer. That may come after the session has ended (prep.ending).
			delete(p.bound, r.Session)
			p.closing[r.Session] = r.Conn
		}
	}
	p.toCommit(r)
}

// checkForward returns an error code if a request must not be sent to the leader.
func (p *Processor) checkForward(r *messages.Request) messages.ErrCode {
	switch {
	case r.Size() > p.longest: // the link to the leader would end
		return messages.ErrBadArguments
	case p.keeper.Enabled() && !p.keeper.Ready() && (r.Op.IsKeeper() || r.Op == messages.OpMulti && jute.IsKeeperMulti(r.Body)):
		return messages.ErrUnimplemented
	}
	return messages.ErrOK
}

// isWrite reports whether this server treats an operation as a write. Without keeper.compatible, Keeper's writes are unknown operations,
// which final rejects.
func (p *Processor) isWrite(op messages.OpCode) bool {
	return op.IsWrite() && (!op.IsKeeper() || p.keeper.Enabled())
}

func (p *Processor) toCommit(r *messages.Request) {
	if p.requests == nil {
		p.requests = messages.NewRequests(engine.BatchCap(p.last[0], 1))
	}
	p.requests.Items = append(p.requests.Items, *r)
	p.passed++
}

func (p *Processor) toPrep(r *messages.Request) {
	if p.writes == nil {
		p.writes = messages.NewRequests(engine.BatchCap(p.last[1], 1))
	}
	p.writes.Items = append(p.writes.Items, *r)
}

// asksLeader tells whether the leader decides about a request. On a server that runs alone a sync is a read, as everything
// that is committed is applied. A local session ends without the leader.
func (p *Processor) asksLeader(r *messages.Request) bool {
	if r.Op == messages.OpSync {
		return p.ensemble
	}
	return p.isWrite(r.Op) && r.Op != messages.OpCheck && !(r.Local && r.Op == messages.OpCloseSession)
}

// Connect opens a session, or begins to reattach one.
func (p *Processor) Connect(m *messages.Connect) {
	if m.Session == 0 {
		if p.locals != nil {
			p.openLocal(m)
		} else {
			p.open(m, nil)
		}
		return
	}
	// The connection that has the session on this server loses it, even if the password turns out to be wrong.
	if old, ok := p.bound[m.Session]; ok && old != m.Conn {
		p.closeConn(old, messages.EndMoved, "the session was reattached by another connection")
		p.displace(m.Session, old)
	}
	if s := p.locals.find(m.Session); s != nil {
		p.reattachLocal(m, s)
		return
	}
	password, ok := p.lookup(m.Session)
	switch {
	case p.readOnly:
		p.reattachReadOnly(m, ok)
		return
	case !ok && p.locals.isUpgraded(m.Session):
		p.closeConn(m.Conn, messages.EndNotServing, "the local session is being upgraded to a global one; the client must reconnect")
		return
	}
	// In an ensemble a session may have been opened on another server and not be in this one's tree yet.
	possible := p.ensemble && len(m.Password) == messages.PasswordLength
	if (!ok && !possible) || (ok && !bytes.Equal(password, m.Password)) {
		p.out = p.out.To(messages.SlotConn, &messages.SessionRefused{Conn: m.Conn})
		return
	}
	p.bound[m.Session] = m.Conn
	ask := &messages.Revalidate{Conn: m.Conn, Session: m.Session, Timeout: m.Timeout}
	if !p.ensemble {
		p.out = p.out.To(messages.SlotSessions, ask)
		return
	}
	ask.Password = m.Password
	p.revalidate(ask)
}

// open opens a global session. mark replaces the end of its password; see stage.SessionMark.
func (p *Processor) open(m *messages.Connect, mark []byte) {
	id := p.newID()
	p.bound[id] = m.Conn
	password := p.password(id)
	if mark != nil {
		password = slices.Concat(password[:len(password)-len(mark)], mark)
	}
	p.Submit([]messages.Request{{
		Conn: m.Conn, Session: id, Op: messages.OpCreateSession, Received: m.Received,
		Body: jute.AppendBuffer(jute.AppendInt(nil, m.Timeout), password),
	}})
}

// newID returns the next free session id. An id may be taken, as ids begin with the time of the start, and clocks are set
// back.
func (p *Processor) newID() messages.SessionID {
	for {
		id := p.nextID
		p.nextID++
		_, taken := p.lookup(id)
		taken = taken || p.locals.find(id) != nil || p.locals.isUpgraded(id)
		if !taken && id != 0 && uint64(id) != uint64(messages.ContainerOwner) { // neither of these is a session
			return id
		}
	}
}

// ConnClosed forgets a connection. Its session lives on without one.
func (p *Processor) ConnClosed(m *messages.ConnClosed) {
	if p.notify && p.prep == prepOpen { // otherwise the commit processor may still resubmit writes of the connection
		p.notices = append(p.notices, m)
	}
	p.discardUnchecked(m.Conn)
	delete(p.moved, m.Conn)
	if p.closing[m.Session] == m.Conn {
		delete(p.closing, m.Session)
	}
	if p.bound[m.Session] == m.Conn {
		delete(p.bound, m.Session)
		delete(p.revalidating, m.Session)
	}
}

// SessionClosed closes the connection of a session that has ended. When the client itself has closed the session, final
// closes the connection.
func (p *Processor) SessionClosed(m *messages.SessionClosed) {
	delete(p.closing, m.Session)
	if p.locals.forget(m.Session) {
		p.out = p.out.To(messages.SlotLocal, m)
	}
	if conn, ok := p.bound[m.Session]; ok {
		delete(p.bound, m.Session)
		p.closeConn(conn, messages.EndSessionEnded, "the session has expired or was closed")
	}
}

// Flush returns what is to be sent: one batch for the commit processor, and the writes for prep.
func (p *Processor) Flush() messages.Outbox {
	out := p.out
	if p.requests != nil && len(p.requests.Items) > 0 {
		out = out.To(messages.SlotCommit, p.requests)
		p.last[0] = len(p.requests.Items)
		p.requests = nil
	}
	if len(p.completed) > 0 {
		out = out.To(messages.SlotCommit, &messages.Completions{Items: p.completed})
		p.completed = nil
	}
	switch {
	case p.writes == nil || p.prep == prepResubmitting:
	case p.prep == prepHeld:
		p.writes = nil
	default:
		for part := range messages.Batches(p.writes.Items, (*messages.Request).Size) {
			if len(part) == len(p.writes.Items) {
				out = out.To(messages.SlotPrep, p.writes)
				break
			}
			out = out.To(messages.SlotPrep, &messages.Requests{Items: part})
		}
		p.last[1] = len(p.writes.Items)
		p.writes = nil
	}
	for _, m := range p.notices {
		out = out.To(messages.SlotPrep, m)
	}
	// A revalidation makes this server the session's owner. If it overtook a write of an earlier connection, the leader could accept that
	// write although the client has been served by another member in between.
	for _, ask := range p.unsent {
		out = out.To(messages.SlotLeader, ask)
	}
	p.out, p.unsent, p.notices = nil, nil, nil
	return out
}

// Sent takes back what Flush has returned, when all of it has been sent.
func (p *Processor) Sent(out messages.Outbox) {
	if p.out == nil {
		p.out = out.Reuse()
	}
}
