package guarantees

// G2: a session's requests take effect in the order in which they were sent, across connections. Once a reconnect is answered, each
// request of an earlier connection is either visible or will never take effect.
//
// ZooKeeper does not keep the part about reconnects. It can fail even if both connections lead to the same server.

func (c *checker) checkOrder() {
	var abandoned timeline
	for _, s := range c.sessions {
		for i, conn := range s.connections {
			c.checkConnectionOrder(conn)
			abandoned = append(abandoned, c.checkReconnects(conn, s.connections[i+1:])...)
		}
	}
	abandoned.sort()
	for _, r := range c.requests {
		if earlier := abandoned.newestBefore(r.sent); earlier != nil && r.committed != 0 {
			c.expectBeyond(r.committed > earlier.committed, true, "G2",
				"%v took effect after %v, although its client had received the answer to a reconnect before that was sent", earlier, r)
		}
	}
}

// checkConnectionOrder verifies that a write follows all earlier requests of its connection.
func (c *checker) checkConnectionOrder(conn *Connection) {
	var last *request
	for _, r := range conn.requests {
		if r.committed != 0 && last != nil {
			c.expect(r.committed > last.position(), "G2", "%v took effect before the earlier request %v", r, last)
		}
		if r.position() != 0 {
			last = r
		}
	}
}

// checkReconnects verifies that the later connections of a session show the last write of conn from their first reply on. It returns that
// write with the moment at which a reconnect was answered, if the client had no reply to the write by then.
func (c *checker) checkReconnects(conn *Connection, later []*Connection) (abandoned timeline) {
	for _, next := range later {
		if !next.answered.happened() || next.refused() && c.options.LocalSessions {
			continue
		}
		var write, first *request
		for _, r := range conn.requests {
			if r.committed != 0 && r.sent.before(next.sent) {
				write = r
			}
		}
		if write == nil || write.answered.before(next.sent) {
			return abandoned // G3 covers what the client has seen
		}
		abandoned = append(abandoned, finished{next.answered, write})
		for _, r := range next.requests {
			if first == nil && r.placed() {
				first = r
			}
		}
		if first != nil {
			c.expectBeyond(first.zxid >= write.committed, true, "G2",
				"%v took effect after the session's later request %v", write, first)
			return abandoned
		}
	}
	return abandoned
}
