package guarantees_test

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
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
				c.create("/n", "v0", 0).ok(10)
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

func TestWrites(t *testing.T) {
	checkPairs(t, "G1", []pair{
		{"unique zxids", "same zxid", false, func(s *script, c *connection, broken bool) {
			a, b := c.create("/a", "", 0), s.open(2).create("/b", "", 0)
			a.ok(12)
			b.ok(zxid(broken, 12, 11))
		}},
		{"real time", "is ordered before", false, func(s *script, _ *connection, broken bool) {
			s.open(2).create("/b", "", 0).ok(zxid(broken, 9, 11))
		}},
		{"rejection", "was rejected in a state", false, func(s *script, _ *connection, broken bool) {
			s.open(2).remove("/b").noNode(zxid(broken, 9, 10))
		}},
		{"a rejected write has no effect", "no write can have stored", false, func(_ *script, c *connection, broken bool) {
			c.set("/n", "v1").reply(10, either(broken, messages.ErrBadVersion, messages.ErrSystemError), nil)
			c.get("/n").shows(11, "v1", 10, 11, 1)
		}},
		{"a lost set", "lost a write", false, func(s *script, c *connection, broken bool) {
			c.set("/n", "v1").shows(11, "", 10, 11, 1)
			s.open(2).get("/n").shows(zxid(broken, 12, 10), "v0", 10, 10, 0)
		}},
		{"a lost create", "disappeared without a delete", false, func(s *script, c *connection, broken bool) {
			if !broken {
				s.open(2).remove("/n")
			}
			c.list("/").lists(12)
		}},
		{"a recursive removal", "disappeared without a delete", false, func(_ *script, c *connection, broken bool) {
			c.create("/n/c", "", 0).ok(11)
			r := jute.RemoveRecursiveRequest{Path: either(broken, "/other", "/n"), Limit: 5}
			c.send(messages.OpRemoveRecursive, "", r.Append(nil)).ok(12)
			c.get("/n/c").noNode(12)
		}},
		{"a lost delete", "appeared without a create", false, func(s *script, c *connection, broken bool) {
			c.remove("/n").ok(11)
			s.open(2).list("/").lists(zxid(broken, 12, 10), "n")
		}},
		{"a write that is executed twice", "no write can have stored", false, func(s *script, c *connection, broken bool) {
			s.open(2).set("/n", "v1")
			c.get("/n").shows(11, "v1", 10, 11, 1)
			c.get("/n").shows(12, "v1", 10, zxid(broken, 12, 11), either[int32](broken, 2, 1))
		}},
		{"a version is skipped", "was set 1 to 1 times", false, func(s *script, c *connection, broken bool) {
			if !broken {
				s.open(2).set("/n", "v1")
			}
			c.set("/n", "v2").shows(12, "", 10, 12, 2)
		}},
		{"a version is repeated", "was set 1 to 1 times", false, func(_ *script, c *connection, broken bool) {
			c.set("/n", "v1").shows(11, "", 10, 11, either[int32](broken, 0, 1))
		}},
		{"a write has one version", "two versions", false, func(_ *script, c *connection, broken bool) {
			c.get("/n").shows(10, "v0", 10, 10, either[int32](broken, 1, 0))
		}},
	})
}

func TestSessionOrder(t *testing.T) {
	lateWrite := func(server string, flags int32, path string) func(*script, *connection, bool) {
		return func(_ *script, c *connection, broken bool) {
			c.create("/n/lock", "mine", flags)
			next := c.reconnect(server)
			next.send(messages.OpSASL, "", jute.AppendBuffer(nil, nil)).ok(0) // a login does not wait for earlier writes
			next.get("/other").noNode(zxid(broken, 10, 11))
			next.get(path).shows(11, "mine", 11, 11, 0)
		}
	}
	checkPairs(t, "G2", []pair{
		{"reconnect to the same server", "after the session's later request", true, lateWrite("a", 0, "/n/lock")},
		{"reconnect to another server", "after the session's later request", true, lateWrite("b", 0, "/n/lock")},
		{"a sequential node", "after the session's later request", true, lateWrite("a", stage.FlagSequential, "/n/lock0000000007")},
		{"reconnect to an expired session", "received the answer to a reconnect", true, func(s *script, c *connection, broken bool) {
			c.set("/n", "late")
			s.now = sessionTimeout
			s.connect("a", 1, 0)
			next := s.open(2)
			next.create("/b", "", 0).ok(12)
			next.get("/n").shows(13, "late", 10, zxid(broken, 13, 11), 1)
		}},
		{"pipelined writes", "before the earlier request", false, func(s *script, c *connection, broken bool) {
			c.create("/a", "a", 0)
			c.create("/b", "b", 0)
			reader := s.open(2)
			reader.get("/a").shows(13, "a", 12, 12, 0)
			reader.get("/b").shows(13, "b", zxid(broken, 11, 13), zxid(broken, 11, 13), 0)
		}},
		{"order of replies", "before the reply to request 2", false, func(_ *script, c *connection, broken bool) {
			first, second := c.sync(), c.sync()
			either(broken, second, first).ok(10)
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
		{"after a sync", "lacks the acknowledged write", true, func(s *script, _ *connection, broken bool) {
			reader := s.open(2)
			reader.get("/b").noNode(8) // a read without a sync may be stale
			reader.sync().ok(9)
			reader.get("/b").noNode(zxid(broken, 9, 10))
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
				watcher.event(kind, path)
			}
			watcher.get("/other").noNode(11)
			watcher.event(kind, path)
		}
	}
	data := func(c *connection) { c.read(messages.OpGetData, "/n", true).shows(10, "v0", 10, 10, 0) }
	absent := func(c *connection) { c.read(messages.OpExists, "/n/c", true).noNode(10) }
	children := func(c *connection) { c.read(messages.OpGetChildren, "/n", true).lists(10) }
	restored := func(c *connection) {
		r := jute.SetWatches{RelativeZxid: 10, Data: []string{"/n"}, Exist: []string{}, Child: []string{}}
		c.send(messages.OpSetWatches, "", r.Append(nil, messages.OpSetWatches)).ok(10)
	}
	set := func(c *connection) { c.set("/n", "v1").shows(11, "", 10, 11, 1) }
	create := func(c *connection) { c.create("/n/c", "", 0).ok(11) }
	remove := func(c *connection) { c.remove("/n").ok(11) }
	const reason = "had not fired"
	checkPairs(t, "G4", []pair{
		{"data", reason, false, fires(data, set, messages.EventNodeDataChanged, "/n")},
		{"deletion", reason, false, fires(data, remove, messages.EventNodeDeleted, "/n")},
		{"creation", reason, false, fires(absent, create, messages.EventNodeCreated, "/n/c")},
		{"children", reason, false, fires(children, create, messages.EventNodeChildrenChanged, "/n")},
		{"deletion of the parent", reason, false, fires(children, remove, messages.EventNodeDeleted, "/n")},
		{"restored", reason, false, fires(restored, set, messages.EventNodeDataChanged, "/n")},
	})
}

func TestSessions(t *testing.T) {
	expiresAt := func(s *script, broken bool, active time.Duration) {
		s.now = active + either(broken, sessionTimeout-time.Second, sessionTimeout)
	}
	checkPairs(t, "G5", []pair{
		{"a refused reconnect", "reported it as expired", false, func(s *script, c *connection, broken bool) {
			s.now = time.Second
			c.get("/b").noNode(10) // a server without a leader may answer this
			expiresAt(s, broken, 0)
			s.connect("b", 1, 0)
		}},
		{"two syncs prove activity", "was active at 4.6875s", false, func(s *script, c *connection, broken bool) {
			s.now = 5 * time.Second
			c.sync().ok(10)
			s.now = 6 * time.Second
			c.sync().ok(10)
			expiresAt(s, broken, 5*time.Second)
			c.sync().reply(10, messages.ErrSessionExpired, nil)
		}},
		{"a missing ephemeral node", "/e was gone", false, func(s *script, c *connection, broken bool) {
			c.create("/e", "", stage.FlagEphemeral).ok(11)
			expiresAt(s, broken, 0)
			s.open(2).get("/e").noNode(12)
		}},
		{"ephemeral nodes disappear together", "did not disappear together", false, func(s *script, c *connection, broken bool) {
			c.create("/n/e", "", stage.FlagEphemeral).ok(11)
			c.create("/n/f", "", stage.FlagEphemeral).ok(12)
			s.now = sessionTimeout
			s.open(2).list("/n").lists(13, either(broken, []string{"f"}, nil)...)
		}},
		{"closing deletes them", "outlasted", false, func(s *script, c *connection, broken bool) {
			c.create("/n/e", "", stage.FlagEphemeral).ok(11)
			c.send(messages.OpCloseSession, "", nil).ok(12)
			s.open(2).list("/n").lists(12, either(broken, []string{"e"}, nil)...)
		}},
	})
}

func TestNothingIsRecordedAfterStop(t *testing.T) {
	s := newScript(guarantees.Options{})
	c := s.open(1)
	c.create("/n", "v0", 0).ok(10)
	s.Stop()
	c.get("/n").noNode(20)
	if r := s.Check(); len(r.Violations) > 0 || r.Checked["G1"] != 1 {
		t.Errorf("the report is %+v", r)
	}
}
