package guarantees

import "github.com/troupekeeper/troupe/messages"

// G3: a session never reads an older state than it has seen. A sync, and a linearizable read, reach every state that any client had seen
// when they were sent. The checks compare zxids; G1 verifies that each reply shows the state at its zxid.
//
// ZooKeeper's leader answers a sync without a quorum, even after it has been replaced. A client cannot recognize that case, so no stale
// sync counts against ZooKeeper.

func (c *checker) checkReads() {
	for _, s := range c.sessions {
		var seen *request
		for i, conn := range s.connections {
			if i > 0 {
				seen = newestReply(seen, s.connections[i-1], conn.sent)
			}
			c.checkConnectionReads(conn, seen)
		}
	}
}

// newestReply returns the request with the highest zxid among seen and those that conn had answered before a moment.
func newestReply(seen *request, conn *Connection, before moment) *request {
	for _, r := range conn.requests {
		if r.answered.before(before) && (seen == nil || r.zxid > seen.zxid) {
			seen = r
		}
	}
	return seen
}

// checkConnectionReads checks the replies of one connection. seen is the session's newest earlier reply, or nil.
func (c *checker) checkConnectionReads(conn *Connection, seen *request) {
	for _, r := range conn.requests {
		if !r.placed() {
			continue
		}
		if seen != nil {
			c.expect(r.zxid >= seen.zxid, "G3", "%v shows an older state than %v", r, seen)
		}
		seen = r
		linearizable := r.op == messages.OpSync || (c.options.LinearizableReads && r.op.IsRead())
		if earlier := c.seen.newestBefore(r.sent); linearizable && earlier != nil {
			c.expectBeyond(r.zxid >= earlier.zxid, true, "G3", "%v lacks the state of %v, which was answered before it was sent", r, earlier)
		}
	}
}
