package tree

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Session is what the tree keeps of a session. Timeout is in milliseconds; Password is frozen.
type Session struct {
	Timeout  int32
	Password []byte
}

// sessionTable keeps the sessions in a slice, so that a snapshot can copy it at once, and in an order that follows from
// the transactions alone.
type sessionTable struct {
	records []sessionRecord
	byID    map[messages.SessionID]uint32
	vacant  []uint32
}

type sessionRecord struct {
	id       messages.SessionID // 0 for a vacant record
	timeout  int32
	password []byte
}

func newSessionTable() sessionTable {
	return sessionTable{byID: map[messages.SessionID]uint32{}}
}

func (s *sessionTable) add(r sessionRecord) {
	i := uint32(len(s.records))
	if n := len(s.vacant); n > 0 {
		i = s.vacant[n-1]
		s.vacant = s.vacant[:n-1]
		s.records[i] = r
	} else {
		s.records = append(s.records, r)
	}
	s.byID[r.id] = i
}

func (s *sessionTable) remove(id messages.SessionID) {
	i := s.byID[id]
	s.records[i] = sessionRecord{}
	s.vacant = append(s.vacant, i)
	delete(s.byID, id)
}

// Session finds an open session.
func (t *Tree) Session(id messages.SessionID) (Session, bool) {
	i, ok := t.sessions.byID[id]
	if !ok {
		return Session{}, false
	}
	r := &t.sessions.records[i]
	return Session{Timeout: r.timeout, Password: expose(t, r.password)}, true
}

// SessionCount is the number of open sessions.
func (t *Tree) SessionCount() int { return len(t.sessions.byID) }

// Sessions lists the open sessions, sorted by id.
func (t *Tree) Sessions() []messages.SessionInfo {
	out := make([]messages.SessionInfo, 0, len(t.sessions.byID))
	for i := range t.sessions.records {
		if r := &t.sessions.records[i]; r.id != 0 {
			out = append(out, messages.SessionInfo{Session: r.id, Timeout: r.timeout})
		}
	}
	slices.SortFunc(out, func(a, b messages.SessionInfo) int { return cmp.Compare(a.Session, b.Session) })
	return out
}

// LongestSessionTimeout returns the longest timeout of the open sessions in milliseconds, or 0 if there are none.
func (t *Tree) LongestSessionTimeout() (ms int32) {
	for i := range t.sessions.records {
		if r := &t.sessions.records[i]; r.id != 0 {
			ms = max(ms, r.timeout)
		}
	}
	return ms
}

// SessionsWithSuffix returns the open sessions whose passwords end with suffix, sorted by id.
func (t *Tree) SessionsWithSuffix(suffix []byte) (ids []messages.SessionID) {
	for i := range t.sessions.records {
		if r := &t.sessions.records[i]; r.id != 0 && bytes.HasSuffix(r.password, suffix) {
			ids = append(ids, r.id)
		}
	}
	slices.Sort(ids)
	return ids
}

func (t *Tree) openSession(h *messages.TxnHeader, b *messages.CreateSessionTxn, out *Result) error {
	if h.Session == 0 {
		return errors.New("the session id is 0")
	}
	if _, ok := t.sessions.byID[h.Session]; ok {
		return fmt.Errorf("session %v is already open", h.Session)
	}
	t.addSession(sessionRecord{id: h.Session, timeout: b.Timeout, password: bytes.Clone(b.Password)})
	t.sessionDelay = 0
	out.Session = messages.SessionInfo{Session: h.Session, Timeout: b.Timeout}
	return nil
}

func (t *Tree) addSession(r sessionRecord) {
	t.sessions.add(r)
	t.digest += sessionDigest(r.id, r.timeout, r.password)
}

// closeSession ends the session and deletes the listed nodes, those that exist and belong to it. A session that is not
// open (any more) changes nothing: the close of an expired session may be on its way already when its client asks for
// the same. One call handles the paths in [from, to), and the last call ends the session.
func (t *Tree) closeSession(h *messages.TxnHeader, b *messages.CloseSessionTxn, from, to int, out *Result) {
	owner := messages.SessionOwner(h.Session)
	out.Changes = slices.Grow(out.Changes, len(b.Paths)-from)
	for i, p := range b.Paths[from:to] {
		if next := b.Paths[from+i : to]; i%PrefetchGroup == 0 {
			t.Prefetch(len(next), func(j int) string { return next[j] })
		}
		slot := t.seek(p)
		if slot == none || slot == rootSlot || t.ownerOf(t.nodes.at(slot)) != owner || !owner.IsEphemeral() {
			continue
		}
		if t.dirOf(t.nodes.at(slot)).count > 0 {
			continue // prep never lets an ephemeral have children
		}
		t.deleteSlot(h, p, slot, out)
	}
	if to < len(b.Paths) {
		return
	}
	if i, ok := t.sessions.byID[h.Session]; ok {
		r := &t.sessions.records[i]
		t.digest -= sessionDigest(r.id, r.timeout, r.password)
		t.sessions.remove(h.Session)
	}
	out.Closed = h.Session
}
