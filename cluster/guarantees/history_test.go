package guarantees_test

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/cluster/guarantees"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// pair is two histories that differ in one detail. Before each, session 1 has created /n with the value v0 at zxid 10.
type pair struct {
	name   string
	reason string // part of the first violation in the broken history
	beyond bool
	play   func(s *script, c *connection, broken bool)
}

func either[T any](broken bool, wrong, right T) T {
	if broken {
		return wrong
	}
	return right
}

func zxid(broken bool, wrong, right messages.Zxid) messages.Zxid { return either(broken, wrong, right) }

func checkPairs(t *testing.T, guarantee string, pairs []pair) {
	t.Helper()
	for _, p := range pairs {
		t.Run(p.name, func(t *testing.T) {
			check := func(broken bool) guarantees.Report {
				s := newScript(guarantees.Options{})
				c := s.open(1)
				s.commit(messages.TxnHeader{Session: 1, Op: messages.OpCreateSession}, &messages.CreateSessionTxn{})
				s.skipTo(9)
				c.create("/n", "v0").commit().ok(10)
				p.play(s, c, broken)
				return s.Check()
			}
			if r := check(false); len(r.Violations) > 0 {
				t.Errorf("the correct history has the violations %v", r.Violations)
			}
			got := check(true).Violations
			if len(got) == 0 || got[0].Guarantee != guarantee || !strings.Contains(got[0].Reason, p.reason) || got[0].BeyondZooKeeper != p.beyond {
				t.Errorf("the broken history has the violations %+v, want %s: %q, beyond ZooKeeper: %v", got, guarantee, p.reason, p.beyond)
			}
		})
	}
}

func TestLog(t *testing.T) {
	checkPairs(t, "G1", []pair{
		{"a lost write", "lacks the acknowledged write", false, func(s *script, c *connection, broken bool) {
			write := c.create("/a", "")
			if !broken {
				write.commit()
			}
			s.skipTo(11)
			write.ok(11)
		}},
		{"a failed write has no effect", "contrary to its reply", false, func(s *script, c *connection, broken bool) {
			s.MayRefuse(messages.ErrSystemError)
			write := c.set("/n", "v1", 1)
			write.reply(10, messages.ErrSystemError, nil)
			if broken {
				write.commit()
			}
		}},
		{"a write that is executed twice", "a second time", false, func(_ *script, c *connection, broken bool) {
			write := c.set("/n", "v1", 1).commit()
			if broken {
				write.commit()
			}
		}},
		{"xids that restart", "had the effect", false, func(s *script, _ *connection, broken bool) {
			c := s.open(2)
			c.set("/n", "v1", 1)
			write := c.reconnect("b").set("/n", "v2", 1)
			write.as(&messages.SetDataTxn{Path: "/n", Data: []byte(either(broken, "v3", "v2")), Version: 1}).commit()
		}},
		{"a state that was never committed", "not in the log", false, func(_ *script, c *connection, broken bool) {
			c.get("/b").noNode(zxid(broken, 11, 10))
		}},
	})
}

func TestWrites(t *testing.T) {
	checkPairs(t, "G1", []pair{
		{"real time", "is ordered before", false, func(s *script, c *connection, broken bool) {
			s.commit(messages.TxnHeader{Session: 2, Xid: 1, Op: messages.OpDelete}, &messages.DeleteTxn{Path: "/n"})
			c.get("/b").noNode(zxid(broken, 11, 10))
			s.open(2).remove("/n").ok(11)
		}},
		{"a stale rejection", "was rejected in a state", false, func(s *script, _ *connection, broken bool) {
			s.open(2).remove("/b").noNode(zxid(broken, 9, 10))
		}},
		{"an error that is older than the read before it", "want {create, ok", false, func(s *script, c *connection, broken bool) {
			look, create := c.read(messages.OpExists, "/n", false), c.create("/n", "")
			s.open(2).remove("/n").commit().ok(11)
			if broken {
				look.noNode(11)
			} else {
				look.shows(10, "v0", 10, 10, 0)
			}
			create.reply(zxid(broken, 11, 10), messages.ErrNodeExists, nil)
		}},
		{"an error without a fault", "returned {delete, system error}", false, func(s *script, c *connection, broken bool) {
			if !broken {
				s.MayRefuse(messages.ErrSystemError)
			}
			c.remove("/n").reply(10, messages.ErrSystemError, nil)
		}},
		{"a stale value", "want {getData, ok, \"v1\"", false, func(s *script, c *connection, broken bool) {
			c.set("/n", "v1", 1).commit().shows(11, "v1", 10, 11, 1)
			s.open(2).get("/n").shows(zxid(broken, 11, 10), "v0", 10, 10, 0)
		}},
		{"a lost delete", "want {getChildren, ok, [zookeeper]}", false, func(s *script, c *connection, broken bool) {
			c.remove("/n").commit().ok(11)
			s.open(2).list("/").lists(zxid(broken, 11, 10), "zookeeper", "n")
		}},
		{"a version is skipped", "as version 2], want", false, func(_ *script, c *connection, broken bool) {
			c.set("/n", "v1", either[int32](broken, 2, 1)).commit()
		}},
		{"an ACL is ignored", "the model returns {setData, not authorised}", false, func(_ *script, c *connection, broken bool) {
			acl := messages.WorldACL(either(broken, messages.PermRead, messages.PermWrite))
			c.createWith(messages.OpCreate, jute.CreateRequest{Path: "/a", ACL: acl}, 0).commit()
			c.set("/a", "v1", 1).commit()
		}},
		{"a TTL node is deleted after its renewal", "has a TTL of 5 ms", true, func(s *script, c *connection, broken bool) {
			c.createWith(messages.OpCreateTTL, jute.CreateRequest{Path: "/t", ACL: open, Flags: 5, TTL: 5}, messages.TTLOwner(5)).commit()
			s.skipTo(19)
			c.set("/t", "alive", 1).commit()
			s.skipTo(zxid(broken, 24, 25))
			s.sweep("/t")
		}},
		{"a new container is deleted", "has never had a child", true, func(s *script, c *connection, broken bool) {
			c.createWith(messages.OpCreateContainer, jute.CreateRequest{Path: "/c", ACL: open, Flags: 4}, messages.ContainerOwner).commit()
			if !broken {
				c.create("/c/child", "").commit()
				c.remove("/c/child").commit()
			}
			s.sweep("/c")
		}},
	})
}

func TestSessionOrder(t *testing.T) {
	lateWrite := func(server string) func(*script, *connection, bool) {
		return func(_ *script, c *connection, broken bool) {
			write := c.create("/n/lock", "mine")
			next := c.reconnect(server)
			next.send(messages.OpSASL, "", jute.AppendBuffer(nil, nil)).ok(0) // a login does not wait for earlier writes
			write.commit()
			next.get("/other").noNode(zxid(broken, 10, 11))
		}
	}
	checkPairs(t, "G2", []pair{
		{"reconnect to the same server", "after the session's later request", true, lateWrite("a")},
		{"reconnect to another server", "after the session's later request", true, lateWrite("b")},
		{"reconnect to an expired session", "received the answer to a reconnect", true, func(s *script, c *connection, broken bool) {
			late := c.set("/n", "late", 1)
			s.now = sessionTimeout
			s.connect("a", 1, 0)
			other := s.open(2).create("/b", "")
			either(broken, other, late).commit()
			either(broken, late, other).commit()
		}},
		{"pipelined writes", "before the earlier request", false, func(_ *script, c *connection, broken bool) {
			a, b := c.create("/a", "a"), c.create("/b", "b")
			either(broken, b, a).commit()
			either(broken, a, b).commit()
		}},
		{"a write is skipped", "is valid and was not executed", false, func(s *script, c *connection, broken bool) {
			c.set("/n", "skipped", 1)
			later := c.create("/b", "")
			if !broken {
				other := s.open(2)
				other.remove("/n").commit()
				other.create("/n", "").commit()
			}
			later.commit()
		}},
	})
}

func TestReads(t *testing.T) {
	checkPairs(t, "G3", []pair{
		{"one connection", "older state", false, func(_ *script, c *connection, broken bool) {
			c.get("/b").noNode(zxid(broken, 9, 10))
		}},
		{"after a reconnect without requests", "older state", false, func(_ *script, c *connection, broken bool) {
			c.reconnect("b").reconnect("c").get("/b").noNode(zxid(broken, 9, 10))
		}},
		{"a sync", "lacks the state of", true, func(s *script, _ *connection, broken bool) {
			reader := s.open(2)
			reader.get("/b").noNode(8) // a read without a sync may be stale
			reader.sync().ok(zxid(broken, 9, 10))
		}},
	})
}

func TestWatches(t *testing.T) {
	// fires makes a change, and sends the event before or after a reply that has reached the change.
	fires := func(watch func(*connection), change func(*connection), kind messages.EventType, path string) func(*script, *connection, bool) {
		return func(s *script, c *connection, broken bool) {
			watcher := s.open(2)
			watch(watcher)
			change(c)
			watcher.get("/other").noNode(10) // a reply from before the change needs no event
			if !broken {
				watcher.event(11, kind, path)
			}
			watcher.get("/other").noNode(11)
			if broken {
				watcher.event(11, kind, path)
			}
		}
	}
	data := func(c *connection) { c.read(messages.OpGetData, "/n", true).shows(10, "v0", 10, 10, 0) }
	absent := func(c *connection) { c.read(messages.OpExists, "/n/c", true).noNode(10) }
	children := func(c *connection) { c.read(messages.OpGetChildren, "/n", true).lists(10) }
	persistent := func(c *connection) { c.addWatch("/n", messages.WatchPersistent) }
	recursive := func(c *connection) { c.addWatch("/", messages.WatchPersistentRecursive) }
	restored := func(c *connection) {
		r := jute.SetWatches{RelativeZxid: 10, Data: []string{"/n"}, Exist: []string{}, Child: []string{}}
		c.send(messages.OpSetWatches, "", r.Append(nil, messages.OpSetWatches)).ok(10)
	}
	set := func(c *connection) { c.set("/n", "v1", 1).commit() }
	create := func(c *connection) { c.create("/n/c", "").commit() }
	remove := func(c *connection) { c.remove("/n").commit() }
	const reason = "had not fired"
	checkPairs(t, "G4", []pair{
		{"data", reason, false, fires(data, set, messages.EventNodeDataChanged, "/n")},
		{"deletion", reason, false, fires(data, remove, messages.EventNodeDeleted, "/n")},
		{"creation", reason, false, fires(absent, create, messages.EventNodeCreated, "/n/c")},
		{"children", reason, false, fires(children, create, messages.EventNodeChildrenChanged, "/n")},
		{"deletion of the parent", reason, false, fires(children, remove, messages.EventNodeDeleted, "/n")},
		{"persistent", reason, false, fires(persistent, create, messages.EventNodeChildrenChanged, "/n")},
		{"recursive", reason, false, fires(recursive, create, messages.EventNodeCreated, "/n/c")},
		{"restored", reason, false, fires(restored, set, messages.EventNodeDataChanged, "/n")},
		{"a watch fires twice", "no watch matches it", false, func(_ *script, c *connection, broken bool) {
			either(broken, data, persistent)(c)
			set(c)
			c.set("/n", "v2", 2).commit()
			c.event(11, messages.EventNodeDataChanged, "/n")
			c.event(12, messages.EventNodeDataChanged, "/n")
		}},
		{"an event is lost", "but its next event is", false, func(_ *script, c *connection, broken bool) {
			persistent(c)
			set(c)
			c.set("/n", "v2", 2).commit()
			c.event(zxid(broken, 12, 11), messages.EventNodeDataChanged, "/n")
		}},
		{"an event overtakes its read", "before the reply that set the watch", false, func(s *script, c *connection, broken bool) {
			read := c.read(messages.OpGetData, "/n", true)
			set(s.open(2))
			if broken {
				c.event(11, messages.EventNodeDataChanged, "/n")
			}
			read.shows(10, "v0", 10, 10, 0)
		}},
		{"an event reveals an unreadable node", "no watch matches it", false, func(_ *script, c *connection, broken bool) {
			recursive(c)
			acl := messages.WorldACL(either(broken, messages.PermWrite, messages.PermRead))
			c.createWith(messages.OpCreate, jute.CreateRequest{Path: "/a", ACL: acl}, 0).commit()
			c.event(11, messages.EventNodeCreated, "/a")
		}},
	})
}

func TestSessions(t *testing.T) {
	expiresAt := func(s *script, broken bool, active time.Duration) {
		s.now = active + either(broken, sessionTimeout-time.Microsecond, sessionTimeout)
	}
	checkPairs(t, "G5", []pair{
		{"a refused reconnect", "reported it as expired", false, func(s *script, c *connection, broken bool) {
			s.now = time.Second
			c.get("/b").noNode(10) // a server without a leader may answer this
			expiresAt(s, broken, 0)
			s.connect("b", 1, 0)
		}},
		{"two syncs prove activity", "was active at 5s", false, func(s *script, c *connection, broken bool) {
			s.now = 5 * time.Second
			c.sync().ok(10)
			s.now = 6 * time.Second
			c.sync().ok(10)
			expiresAt(s, broken, 5*time.Second)
			c.sync().reply(10, messages.ErrSessionExpired, nil)
		}},
		{"another client's syncs prove a ping", "was active at 5s", false, func(s *script, c *connection, broken bool) {
			other := s.open(2)
			s.now = 5 * time.Second
			c.ping().ok(10)
			s.now = 6 * time.Second
			other.sync().ok(10)
			other.sync().ok(10)
			c.ping().ok(10) // the server may have lost its leader by now
			expiresAt(s, broken, 5*time.Second)
			c.expire()
		}},
		{"a reply shows the end before the test has read the log", "which precedes", false, func(s *script, c *connection, broken bool) {
			expiresAt(s, broken, 0)
			s.open(2).get("/e").noNode(11)
			s.now = 2 * sessionTimeout
			c.expire()
		}},
		{"ephemeral nodes disappear together", "outlasted", false, func(s *script, c *connection, broken bool) {
			c.createEphemeral("/n/e").commit()
			c.createEphemeral("/n/f").commit()
			s.now = sessionTimeout
			c.expire(either(broken, []string{"/n/e"}, []string{"/n/e", "/n/f"})...)
		}},
	})
}

func TestOneReplyForEachRequest(t *testing.T) {
	checkPairs(t, "G7", []pair{
		{"order of replies", "before the reply to request 2", false, func(_ *script, c *connection, broken bool) {
			first, second := c.sync(), c.sync()
			either(broken, second, first).ok(10)
		}},
		{"an unrequested ping reply", "no ping is pending", false, func(_ *script, c *connection, broken bool) {
			if !broken {
				c.send(messages.OpPing, "", nil)
			}
			call{conn: c, xid: messages.XidPing}.ok(10)
		}},
		{"bytes after a reply", "unexpected bytes", false, func(_ *script, c *connection, broken bool) {
			c.get("/b").reply(10, messages.ErrNoNode, either(broken, []byte{1}, nil))
		}},
	})
}

func TestCheckSoFarIgnoresRepliesBeyondTheLog(t *testing.T) {
	s := newScript(guarantees.Options{})
	c := s.open(1)
	c.create("/a", "").commit().ok(1)
	c.create("/b", "").ok(2)
	if r := s.CheckSoFar(); len(r.Violations) > 0 || r.Recomputed[guarantees.Outcome{Op: messages.OpCreate}] != 1 {
		t.Errorf("the report so far is %+v", r)
	}
	if r := s.Check(); len(r.Violations) != 1 {
		t.Errorf("the complete report is %+v", r)
	}
}

func TestNothingIsRecordedAfterStop(t *testing.T) {
	s := newScript(guarantees.Options{})
	c := s.open(1)
	c.create("/n", "v0").commit().ok(1)
	s.Stop()
	c.get("/n").noNode(1)
	c.create("/later", "").commit()
	if r := s.Check(); len(r.Violations) > 0 || len(r.Recomputed) != 1 {
		t.Errorf("the report is %+v", r)
	}
}
