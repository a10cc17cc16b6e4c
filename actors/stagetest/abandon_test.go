package stagetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const slowDelay = 100 * time.Second // longer than a session's timeout

// slowStage allows the creation of /slow after slowDelay, and does not receive other writes.
func slowStage(id string, place custom.Place, function bool) custom.Spec {
	spec := custom.Spec{ID: id, Place: place, Policy: custom.PassOn, Limit: time.Hour, Concurrency: 2}
	spec.Filter = func(custom.Settings) custom.Filter {
		return custom.Filter{Ops: []messages.OpCode{messages.OpCreate}, Paths: []string{"/slow"}}
	}
	handle := func(env *custom.Env, batch []custom.Item) (done []custom.Item) {
		for _, item := range batch {
			if strings.HasPrefix(item.Path(), "/slow") {
				env.After(slowDelay, func() []custom.Item { return []custom.Item{item} })
			} else {
				done = append(done, item)
			}
		}
		return done
	}
	if function {
		spec.New = func(env *custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item { return handle(env, batch) }), nil
		}
		return spec
	}
	spec.Actor = func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if batch, ok := ctx.Message().(*custom.Batch); ok {
				env.Release(handle(env, batch.Items)...)
			}
		}), nil
	}
	return spec
}

// eachSlowServer runs a test with two slow stages in a row. The client first uses the server `from`, and later the server `to`.
func eachSlowServer(t *testing.T, test func(t *testing.T, place custom.Place, from, to *Server)) {
	eachServer(t, slowStage, test)
}

// eachServer is like eachSlowServer, with the stages "a" and "b" from newStage.
func eachServer(
	t *testing.T, newStage func(id string, place custom.Place, function bool) custom.Spec,
	test func(t *testing.T, place custom.Place, from, to *Server),
) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep} {
		for i, route := range []string{"standalone", "standalone function", "leader", "follower", "follower to leader"} {
			t.Run(fmt.Sprint(place, "/", route), func(t *testing.T) {
				stages := []custom.Spec{newStage("a", place, i == 1), newStage("b", place, i == 1)}
				if i < 2 {
					s := New(t, Options{}, stages...)
					test(t, place, s, s)
					return
				}
				e := NewEnsemble(t, Options{}, stages...)
				leader, follower := e.Leader(), e.Followers()[0]
				pair := map[int][2]*Server{2: {leader, leader}, 3: {follower, follower}, 4: {follower, leader}}[i]
				test(t, place, pair[0], pair[1])
			})
		}
	}
}

// holdLock connects a client that owns /lock. It then sends writes for the slow stages, and one that they do not receive.
func holdLock(s *Server, writes int) *Client {
	c := s.Connect()
	if code := c.CreateEphemeral("/lock", ""); code != messages.ErrOK {
		s.fail("create /lock: %v", code)
	}
	for i := range writes + 1 {
		r := jute.CreateRequest{Path: "/slow", ACL: messages.WorldACL(messages.PermAll)}
		if i == writes {
			r.Path = "/after"
		}
		c.Ask(messages.OpCreate, r.Append(nil, messages.OpCreate))
	}
	s.Settle()
	return c
}

func expectAbandoned(t *testing.T, s *Server) {
	t.Helper()
	s.Pass(2*slowDelay + time.Second)
	for _, path := range []string{"/slow", "/after"} {
		if _, ok := s.lookup(path); ok {
			t.Errorf("the abandoned creation of %s was committed", path)
		}
	}
	if status, _ := s.Status("a"); status.LastFailure != "" {
		t.Errorf("the stage has failed: %s", status.LastFailure)
	}
}

func TestAnExpiryDoesNotWaitForTheSessionsWrites(t *testing.T) {
	slowtest.Mark(t)
	eachSlowServer(t, func(t *testing.T, _ custom.Place, from, to *Server) {
		holdLock(from, 5)
		to.Pass(35 * time.Second)
		if _, ok := to.lookup("/lock"); ok {
			t.Error("the session has expired, but still holds its lock")
		}
		expectAbandoned(t, to)
	})
}

// Clients rely on a prefix of their requests taking effect.
func TestACloseIsNotExecutedAfterAbandonedWrites(t *testing.T) {
	s := New(t, Options{}, slowStage("a", custom.BeforeRequest, false))
	holdLock(s, 1).Ask(messages.OpCloseSession, nil)
	s.Settle()
	reconnect := jute.ConnectRequest{Timeout: 30_000, HasReadOnly: true, Password: make([]byte, messages.PasswordLength)}
	s.view.Load().Tree.Read(func(t *tree.Tree) { reconnect.Session = t.EphemeralOwners()[0] })
	s.dial(reconnect)
	s.Pass(time.Second)
	if _, ok := s.lookup("/lock"); !ok {
		t.Error("the session was closed, although its earlier writes were abandoned")
	}
	expectAbandoned(t, s)
}

func TestAReconnectDoesNotWaitForTheSessionsWrites(t *testing.T) {
	slowtest.Mark(t)
	eachSlowServer(t, func(t *testing.T, _ custom.Place, from, to *Server) {
		holdLock(from, 1).Hangup()
		from.Pass(time.Second)
		r := jute.ConnectRequest{Timeout: 30_000, HasReadOnly: true}
		to.view.Load().Tree.Read(func(t *tree.Tree) {
			r.Session = t.EphemeralOwners()[0]
			session, _ := t.Session(r.Session)
			r.Password = session.Password[:]
		})
		c := to.dial(r)
		to.Pass(time.Second)
		c.receive()
		if !c.session.Granted {
			t.Fatal("the reconnect has no answer")
		}
		if code := c.Delete("/lock"); code != messages.ErrOK {
			t.Errorf("a write of the new connection: %v", code)
		}
		expectAbandoned(t, to)
	})
}

func TestTheRequestsOfAClosedConnectionDoNotStay(t *testing.T) {
	slowtest.Mark(t)
	eachSlowServer(t, func(t *testing.T, place custom.Place, from, _ *Server) {
		if place == custom.BeforePrep && strings.Contains(t.Name(), "follower") {
			t.Skip("the leader learns only of the expiry or the reconnect")
		}
		holdLock(from, 100).peer.Send([]byte{0xff, 0xff, 0xff, 0xff}) // an invalid length; after Hangup the client could still read
		from.Pass(time.Second)
		if _, stats := from.Status("a"); stats.Load(0).Waiting != 2 {
			t.Errorf("the wrapper has %d items, want the two in the stage", stats.Load(0).Waiting)
		}
		expectAbandoned(t, from)
	})
}
