package guarantees

// F2: a server without a leader answers no ping and no read, and grants no session.
//
// Replies do not show whether a server has a leader, so the test states that with Leaderless. Only requests that were both sent and
// answered within such a period count, because a reply to an earlier request may still be in the network.

// leaderlessPeriod is a time in which a server certainly has no leader.
type leaderlessPeriod struct {
	server   string
	from, to moment // to has not happened while the period lasts
}

// ping is a ping and its reply.
type ping struct{ sent, answered moment }

// Leaderless records that a server has no leader from now on, and has had the time to notice that. The caller must call end before the
// server can have a leader again.
func (h *History) Leaderless(server string) (end func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := &leaderlessPeriod{server: server, from: h.now()}
	h.leaderless = append(h.leaderless, p)
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if !p.to.happened() {
			p.to = h.now()
		}
	}
}

func (p *leaderlessPeriod) contains(m moment) bool { return p.from.before(m) && !p.to.before(m) }

func (c *checker) checkLeaderless() {
	for _, p := range c.leaderless {
		for _, conn := range c.connections {
			if conn.server == p.server {
				c.checkSilence(conn, p)
			}
		}
	}
}

// checkSilence verifies that a connection received no reply to anything that it sent during a period, until the period ended.
func (c *checker) checkSilence(conn *Connection, p *leaderlessPeriod) {
	check := func(what any, sent, answered moment) {
		if p.contains(sent) {
			c.expect(!p.contains(answered), "F2", "%s has had no leader since %v, but at %v it answered %v, which %s sent at %v",
				p.server, p.from.time, answered.time, what, conn.client, sent.time)
		}
	}
	if !conn.refused() {
		check("a connect request", conn.sent, conn.answered)
	}
	for _, ping := range conn.pings {
		check("a ping", ping.sent, ping.answered)
	}
	for _, r := range conn.requests {
		if r.op.IsRead() {
			check(r, r.sent, r.answered)
		}
	}
}
