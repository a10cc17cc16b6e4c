package guarantees

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// G5: a session never expires before its timeout, and its ephemeral nodes disappear in the same transaction.
//
// The timeout counts from the last activity that the leader knows of. A reply alone proves nothing about that, because a server that is
// cut off from its leader still answers reads for a while. server/client/lease.go explains what does.

// session is everything that the history reveals about one session.
type session struct {
	id          messages.SessionID
	connections []*Connection // in the order of their connect requests

	end      *transaction // the first that closes it, or a restore
	ended    moment       // when the end was first known
	evidence string       // how it became known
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

// closed checks a transaction that closes a session. The session still owns the remaining nodes afterward.
func (c *checker) closed(t *transaction, remaining []string) {
	final := !c.options.SplitSessionEnds || t.request != nil
	c.expect(len(remaining) == 0 || !final, "G5", "the ephemeral nodes %q outlasted %v, which closed session %v",
		remaining, t.header.Zxid, t.header.Session)
	if s := c.sessionByID[t.header.Session]; s != nil && s.end == nil {
		s.end = t
		s.endedBy(t.known, fmt.Sprintf("it had been closed by %v", t.header.Zxid))
		if first, ok := c.seen.firstReaching(t.header.Zxid); ok {
			s.endedBy(first.at, fmt.Sprintf("it had been closed by %v, which precedes %v", t.header.Zxid, first.newest))
		}
	}
}

// restored records that a restore has ended the sessions that began before it.
func (c *checker) restored(t *transaction) {
	for _, s := range c.sessions {
		if s.end == nil && s.connections[0].sent.before(t.known) {
			s.end = t
		}
	}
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
		restored := s.end != nil && s.end.body == nil
		if s.ended.happened() && !restored && (closing == nil || s.ended.before(closing.sent)) {
			c.checkTimeout(s)
			c.checkPings(s)
		}
		if closing != nil && closing.outcome == succeeded && !c.beyondLog(closing.zxid) && !c.options.LocalSessions {
			c.expect(closing.committed == closing.zxid, "G5", "the log lacks the acknowledged request %v", closing)
		}
	}
}

// checkPings checks F5: no ping that is sent after a session's expiry is answered. Connections that the client has left do not count.
func (c *checker) checkPings(s *session) {
	if !c.options.SessionLeases {
		return
	}
	for i, conn := range s.connections {
		for _, p := range conn.pings {
			left := i+1 < len(s.connections) && s.connections[i+1].sent.before(p.sent)
			c.expect(left || !s.ended.before(p.sent) || !p.answered.happened(), "F5",
				"%s answered a ping that session %v sent at %v, but at %v %s", conn.server, s.id, p.sent.time, s.ended.time, s.evidence)
		}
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
			if other.timeout > 0 && !other.answered.before(conn.sent) { // a reconnect replaces the timeout
				timeout = min(timeout, other.timeout)
			}
		}
		lifetime := time.Duration(float64(timeout) / (1 + c.options.ClockDrift))
		active = c.reportedActivity(conn, active, lifetime)
		c.expect(s.ended.time >= active+lifetime, "G5", "session %v of %s has a timeout of %v and was active at %v through %s, but at %v %s",
			s.id, conn.client, timeout, active, conn.server, s.ended.time, s.evidence)
	}
}

// proof is a pair of successful syncs, of which the second was sent after the first was answered. When the second is answered, the leader
// knows of all activity on that server before the first.
type proof struct{ first, second *request }

func proofs(conn *Connection) (all []proof) {
	var syncs []*request // that have not been followed by another yet
	for _, r := range conn.requests {
		if r.op != messages.OpSync || r.outcome != succeeded || !conn.provesSessions {
			continue
		}
		for ; len(syncs) > 0 && syncs[0].answered.before(r.sent); syncs = syncs[1:] {
			all = append(all, proof{syncs[0], r})
		}
		syncs = append(syncs, r)
	}
	return all
}

// provenActivity returns the latest time from which every leader must count the session's timeout, as far as a connection shows that.
func provenActivity(conn *Connection) (active time.Duration, ok bool) {
	if all := proofs(conn); len(all) > 0 {
		return all[len(all)-1].first.sent.time, true
	}
	// A committed write shows that the leader that accepted the handshake had not been replaced.
	wrote := slices.ContainsFunc(conn.requests, func(r *request) bool { return r.committed != 0 && r.outcome == succeeded })
	return conn.sent.time, wrote || (conn.timeout > 0 && !conn.resumes)
}

// reportedActivity extends the proven activity of a connection to its later requests and pings, with the proofs of the server's other
// connections. A proof counts if it was complete before the session could expire, and both connections existed since the activity.
func (c *checker) reportedActivity(conn *Connection, active, lifetime time.Duration) time.Duration {
	answered := slices.Clone(conn.pings[:conn.pongs])
	for _, r := range conn.requests {
		if r.placed() {
			answered = append(answered, ping{r.sent, r.answered})
		}
	}
	slices.SortFunc(answered, func(a, b ping) int { return cmp.Compare(a.answered.order, b.answered.order) })
	var all []proof
	for _, other := range c.connections {
		if other.server == conn.server && len(answered) > 0 {
			all = append(all, proofs(other)...)
		}
	}
	slices.SortStableFunc(all, func(a, b proof) int { return cmp.Compare(a.second.answered.order, b.second.answered.order) })
	for _, p := range all {
		if done := p.second.answered; done.time >= active+lifetime || !done.before(answered[len(answered)-1].sent) {
			break
		}
		i := sort.Search(len(answered), func(i int) bool { return !answered[i].answered.before(p.first.sent) })
		if i > 0 && p.first.conn.answered.before(answered[i-1].sent) {
			active = max(active, answered[i-1].sent.time)
		}
	}
	return active
}
