package guarantees

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// G5: a session never expires before its timeout, and its ephemeral nodes disappear in the same transaction.
//
// The timeout counts from the last activity that the leader knows of. A reply alone proves nothing about that, because a server that is
// cut off from its leader still answers reads for a while. server/client/lease.go explains what does.

// session is everything that the history reveals about one session.
type session struct {
	id          messages.SessionID
	connections []*Connection // in the order of their connect requests

	// States of the session's ephemeral nodes: the latest in which one exists, and the earliest in which one has disappeared although no
	// client deleted it.
	lastOwned, firstLost nodeState
	ended                moment // when a client first learned that the session had ended
	evidence             string // how it learned that
}

type nodeState struct {
	path string
	*state
}

func (c *checker) collectSessions() {
	c.sessionByID = map[messages.SessionID]*session{}
	for _, conn := range c.connections {
		s := c.sessionByID[conn.session]
		if s == nil && conn.timeout > 0 {
			s = &session{id: conn.session}
			c.sessions, c.sessionByID[s.id] = append(c.sessions, s), s
		}
		if s != nil && (len(s.connections) == 0 || conn.password == s.connections[0].password) {
			s.connections = append(s.connections, conn)
		}
	}
}

// owned records that one of the session's ephemeral nodes exists in a state.
func (s *session) owned(n *node, st *state) {
	if s.lastOwned.state == nil || st.at > s.lastOwned.at {
		s.lastOwned = nodeState{n.path, st}
	}
}

// lost records that one of the session's ephemeral nodes is gone in a state, although no client deleted it.
func (s *session) lost(n *node, st *state) {
	if s.firstLost.state == nil || st.at < s.firstLost.at {
		s.firstLost = nodeState{n.path, st}
	}
	s.endedBy(st.by.answered, fmt.Sprintf("its ephemeral node %s was gone in %v", n.path, st.by))
}

func (s *session) endedBy(m moment, evidence string) {
	if !s.ended.before(m) {
		s.ended, s.evidence = m, evidence
	}
}

func (c *checker) checkSessions() {
	for _, s := range c.sessions {
		var closing *request
		for _, conn := range s.connections {
			if conn.refused() && !c.options.LocalSessions {
				s.endedBy(conn.answered, conn.server+" reported it as expired")
			}
			for _, r := range conn.requests {
				if r.op == messages.OpCloseSession && closing == nil {
					closing = r
				} else if r.code == messages.ErrSessionExpired {
					s.endedBy(r.answered, fmt.Sprintf("%v failed because it had expired", r))
				}
			}
		}
		if s.ended.happened() && (closing == nil || s.ended.before(closing.sent)) {
			c.checkTimeout(s)
		}
		c.checkEphemerals(s, closing)
	}
}

func (c *checker) checkTimeout(s *session) {
	for _, conn := range s.connections {
		active, ok := provenActivity(conn)
		if !ok {
			continue
		}
		timeout := conn.timeout
		for _, other := range s.connections {
			if other.timeout > 0 {
				timeout = min(timeout, other.timeout)
			}
		}
		// Servers measure in milliseconds.
		earliest := active + time.Duration(float64(timeout)/(1+c.options.ClockDrift)) - 2*time.Millisecond
		c.expect(s.ended.time >= earliest, "G5", "session %v of %s has a timeout of %v and was active at %v through %s, but at %v %s",
			s.id, conn.client, timeout, active, conn.server, s.ended.time, s.evidence)
	}
}

// provenActivity returns the latest time from which every leader must count the session's timeout, as far as a connection shows that.
func provenActivity(conn *Connection) (active time.Duration, ok bool) {
	active, ok = conn.sent.time, conn.timeout > 0 && !conn.resumes
	var syncs []*request // that have not been followed by another yet
	for _, r := range conn.requests {
		if r.committed != 0 && r.outcome == succeeded {
			ok = true // the leader that accepted the handshake had not been replaced
		}
		if r.op != messages.OpSync || r.outcome != succeeded || !conn.provesSessions {
			continue
		}
		for ; len(syncs) > 0 && syncs[0].answered.before(r.sent); syncs = syncs[1:] {
			active, ok = max(active, syncs[0].sent.time-conn.timeout/jute.TouchesPerTimeout), true
		}
		syncs = append(syncs, r)
	}
	return active, ok
}

// checkEphemerals verifies that no ephemeral node outlasts the end of its session. closing is the client's closeSession, or nil.
func (c *checker) checkEphemerals(s *session, closing *request) {
	owned := s.lastOwned
	if owned.state == nil {
		return
	}
	if closing != nil && closing.outcome == succeeded {
		c.expect(owned.at < closing.zxid, "G5", "the ephemeral node %s outlasted %v: it is %v", owned.path, closing, owned.state)
	}
	if lost := s.firstLost; lost.state != nil && !c.options.SplitSessionEnds {
		c.expect(owned.at < lost.at, "G5", "the ephemeral nodes of session %v did not disappear together: %s is %v, but %s is %v",
			s.id, lost.path, lost.state, owned.path, owned.state)
	}
}
