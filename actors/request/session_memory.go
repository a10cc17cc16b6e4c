package request

import (
	"errors"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The estimated memory of a session in the tree, the tracker and this stage, and of a connection with its actor and buffers, in bytes.
const (
	sessionMemory = 512
	connMemory    = 8 << 10
	tlsConnMemory = 24 << 10
)

var (
	errSessionMemory = errors.New("the sessions of this address have reached their share of maxClientMemory")
	sessionRejection = messages.Rejection{
		Stage:  "request (memory limit)",
		Reason: "the server has no memory for more sessions from this address; close sessions, or raise maxClientMemory on the servers",
	}
)

// sessionLedger attributes the sessions that were opened through this stage, and their connections, to the clients' addresses. A session
// outlives its connection, so the limits on connections do not bound the sessions.
type sessionLedger struct {
	addresses map[string]*stage.MemoryHolder
	sessions  map[messages.SessionID]*stage.MemoryHolder
	conns     map[messages.ConnID]connCharge
	connBytes int64               // the sum of conns
	largest   *stage.MemoryHolder // among the addresses that have connected since it became the largest
	changed   bool                // since the last publishSessions
}

// connCharge is the memory of a connection, and the address that it is charged to.
type connCharge struct {
	holder *stage.MemoryHolder
	bytes  int64
}

func newSessionLedger() *sessionLedger {
	return &sessionLedger{
		addresses: map[string]*stage.MemoryHolder{}, sessions: map[messages.SessionID]*stage.MemoryHolder{},
		conns: map[messages.ConnID]connCharge{}, largest: &stage.MemoryHolder{}, changed: true,
	}
}

func (l *sessionLedger) addConn(conn messages.ConnID, address string, bytes int64) *stage.MemoryHolder {
	h := l.addresses[address]
	if h == nil {
		h = &stage.MemoryHolder{Address: address}
		l.addresses[address] = h
	}
	l.conns[conn] = connCharge{h, bytes}
	l.connBytes += bytes
	l.charge(h, bytes)
	return h
}

func (l *sessionLedger) charge(h *stage.MemoryHolder, bytes int64) {
	if h.Bytes += bytes; h.Bytes == 0 {
		delete(l.addresses, h.Address)
	} else if h.Bytes > l.largest.Bytes {
		l.largest = h
	}
}

// connClosed forgets a connection. l may be nil, here and in sessionsClosed.
func (l *sessionLedger) connClosed(conn messages.ConnID) {
	if l == nil {
		return
	}
	if c, ok := l.conns[conn]; ok {
		delete(l.conns, conn)
		l.connBytes -= c.bytes
		l.charge(c.holder, -c.bytes)
		l.changed = true
	}
}

func (l *sessionLedger) sessionsClosed(ids ...messages.SessionID) {
	if l == nil {
		return
	}
	l.changed = true
	for _, id := range ids {
		if h := l.sessions[id]; h != nil {
			delete(l.sessions, id)
			h.Count--
			l.charge(h, -sessionMemory)
		}
	}
}

// connect opens or resumes a session. Only a new session can be refused for memory, and never one of the server itself.
func (a *requestActor) connect(m *messages.Connect) {
	l, stats := a.ledger, a.env.Conns.Stats(m.Conn)
	if stats != nil && m.Session == 0 && !a.core.readOnly {
		// A stage's session is never local, because only a global session can be closed from another member.
		if mark := stage.SessionMark(stats.Remote); mark != nil {
			a.core.open(m, mark)
			return
		}
	}
	if l != nil && stats == nil && m.Session == 0 {
		return // the client has left, so it could never learn the session's id
	}
	if l == nil || stats == nil || stats.InProcess || strings.HasPrefix(stats.Remote, stage.RemotePrefix) {
		a.core.Connect(m)
		return
	}
	address := auth.PeerIdentity(auth.Peer{Remote: stats.Remote})
	bytes := int64(connMemory)
	if stats.Secure {
		bytes = tlsConnMemory
	}
	h := l.addConn(m.Conn, address.ID, bytes)
	l.changed = true
	if m.Session != 0 {
		a.core.Connect(m)
		return
	}
	if _, allowance := a.sessionAllowance(); h.Bytes+sessionMemory > allowance {
		a.logLimit(&messages.Request{Conn: m.Conn, Op: messages.OpCreateSession}, errSessionMemory)
		refusal := &messages.CloseConn{Conn: m.Conn, Why: messages.EndLimit, Reason: errSessionMemory.Error(), Rejection: &sessionRejection}
		a.core.out = a.core.out.To(messages.SlotConn, refusal)
		return
	}
	a.core.Connect(m)
	l.sessions[a.core.nextID-1] = h
	h.Count++
	l.charge(h, sessionMemory)
}

// sessionAllowance returns the memory of all sessions of the ensemble and of this server's connections, and how much one address may hold.
func (a *requestActor) sessionAllowance() (all, allowance int64) {
	sessions := a.core.locals.count()
	a.env.Tree.Peek(func(t *tree.Tree) { sessions += t.SessionCount() })
	all = int64(sessions)*sessionMemory + a.ledger.connBytes
	m := a.env.Options.ClientMemory
	return all, m.Allowance(all, &m.Watches)
}

// publishSessions updates the memory of the sessions for the final stage and for operators.
func (a *requestActor) publishSessions() {
	l := a.ledger
	if l == nil || !l.changed {
		return
	}
	l.changed = false
	all, allowance := a.sessionAllowance()
	var holder *stage.MemoryHolder
	if stage.NearAllowance(l.largest.Bytes, allowance) {
		holder = new(*l.largest)
		usual := max(l.connBytes/int64(max(len(l.conns), 1)), connMemory)
		holder.Full = holder.Bytes+2*(usual+sessionMemory) > allowance
	}
	use := &a.env.Options.ClientMemory.Sessions
	use.Bytes.Store(all)
	use.Largest.Store(holder)
}

// forgetLostSessions removes the sessions whose creation was lost in a change of leader. No message reports their end.
func (a *requestActor) forgetLostSessions() {
	if a.ledger == nil {
		return
	}
	a.env.Tree.Peek(func(t *tree.Tree) {
		for id := range a.ledger.sessions { // the order has no effect
			if _, exists := t.Session(id); !exists && a.core.bound[id] == 0 && a.core.locals.find(id) == nil {
				a.ledger.sessionsClosed(id)
			}
		}
	})
}
