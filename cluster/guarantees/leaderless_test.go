package guarantees_test

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func (c *connection) ping() call {
	feed(c.Sent, jute.AppendRequestHeader(nil, jute.RequestHeader{Xid: messages.XidPing, Op: messages.OpPing}))
	return call{conn: c, xid: messages.XidPing}
}

func TestLeaderless(t *testing.T) {
	checkPairs(t, "F2", []pair{
		{"a ping", "answered a ping", false, func(s *script, c *connection, broken bool) {
			earlier := c.ping()
			end := s.Leaderless("a")
			later := c.ping()
			earlier.ok(10)
			if !broken {
				end()
			}
			later.ok(10)
		}},
		{"a read", "/b of client", false, func(s *script, c *connection, broken bool) {
			end := s.Leaderless("a")
			read := c.get("/b")
			if !broken {
				end()
			}
			read.noNode(10)
			end()
		}},
		{"a session", "answered a connect request", false, func(s *script, c *connection, broken bool) {
			s.Leaderless("b")
			c.reconnect(either(broken, "b", "c"))
		}},
	})
}
