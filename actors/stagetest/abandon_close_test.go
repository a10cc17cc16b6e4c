package stagetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// holdingStage holds the items of the given operations for slowDelay: the creations of /slow, and the ends of sessions.
func holdingStage(id string, place custom.Place, ops ...messages.OpCode) custom.Spec {
	spec := custom.Spec{ID: id, Place: place, Policy: custom.PassOn, Limit: time.Hour, Concurrency: 2}
	spec.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Ops: ops} }
	spec.Actor = func(env *custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			batch, ok := ctx.Message().(*custom.Batch)
			if !ok {
				return
			}
			for _, item := range batch.Items {
				if item.Op() == messages.OpCloseSession || item.Path() == "/slow" {
					env.After(slowDelay, func() []custom.Item { return []custom.Item{item} })
				} else {
					env.Release(item)
				}
			}
		}), nil
	}
	return spec
}

// reconnectRequest returns a request that continues the session that owns an ephemeral node.
func reconnectRequest(s *Server, path string) jute.ConnectRequest {
	r := jute.ConnectRequest{Timeout: 30_000, HasReadOnly: true}
	s.view.Load().Tree.Read(func(t *tree.Tree) {
		n, ok := t.LookupString(path)
		if !ok {
			return
		}
		r.Session = messages.SessionID(n.Stat().EphemeralOwner)
		session, _ := t.Session(r.Session)
		r.Password = session.Password[:]
	})
	if r.Session == 0 {
		s.fail("no session owns %s", path)
	}
	return r
}

// The writes and the close can wait in the same stage or in different ones, in either order.
func TestAReconnectAbandonsTheCloseWithTheWrites(t *testing.T) {
	slowtest.Mark(t)
	const writes, closes, neither = messages.OpCreate, messages.OpCloseSession, messages.OpSetACL
	holds := [][]messages.OpCode{{neither}, {closes}, {writes}, {writes, closes}}
	for a := range holds {
		for b := range holds {
			if a < 2 && b < 2 { // no stage holds the writes
				continue
			}
			newStage := func(id string, place custom.Place, _ bool) custom.Spec {
				return holdingStage(id, place, holds[map[string]int{"a": a, "b": b}[id]]...)
			}
			t.Run(fmt.Sprint(holds[a], holds[b]), func(t *testing.T) { eachServer(t, newStage, reconnectAfterClose) })
		}
	}
}

func reconnectAfterClose(t *testing.T, _ custom.Place, from, to *Server) {
	holdLock(from, 1).Ask(messages.OpCloseSession, nil)
	from.Settle()
	r := reconnectRequest(to, "/lock")
	c := to.dial(r)
	to.Pass(time.Second)
	if _, ok := to.lookup("/lock"); !ok {
		t.Fatal("the session was closed, although its earlier writes were abandoned")
	}
	c.receive()
	if !c.session.Granted {
		t.Fatal("the reconnect has no answer")
	}
	c.Ask(messages.OpCloseSession, nil)
	to.Pass(time.Second)
	if _, ok := to.lookup("/lock"); ok {
		t.Error("the new connection cannot close the session")
	}
	if _, ok := to.lookup("/after"); ok {
		t.Error("an abandoned write was committed")
	}
}

// Only an overloaded wrapper abandons the requests of a client that has closed its session and disconnected.
func TestOverloadAbandonsACloseOnlyAfterWrites(t *testing.T) {
	slowtest.Mark(t)
	const writes, withoutWrites = 100, 1
	s := New(t, Options{}, holdingStage("a", custom.BeforePrep, messages.OpCreate, messages.OpCloseSession))
	lock := func(client int) string { return fmt.Sprint("/lock", client) }
	clients := make([]*Client, custom.MostHeld/writes+5)
	for i := range clients {
		clients[i] = s.Connect()
		if code := clients[i].CreateEphemeral(lock(i), ""); code != messages.ErrOK {
			t.Fatalf("create %s: %v", lock(i), code)
		}
	}
	for i, c := range clients {
		for n := 0; n < writes && i != withoutWrites; n++ {
			c.Ask(messages.OpCreate, createBody("/slow", ""))
		}
		c.Ask(messages.OpCloseSession, nil)
		s.Settle()
		session := reconnectRequest(s, lock(i)).Session
		for _, conn := range s.rt.Conns.All() {
			if s.rt.Conns.Session(conn.ID) == session {
				s.rt.System.Root.Send(conn.PID, &messages.CloseConn{Conn: conn.ID, Why: messages.EndNetwork, Reason: "reset"})
			}
		}
		s.Settle()
	}
	s.Pass(time.Second)
	if _, stats := s.Status("a"); stats.Load(0).Waiting > custom.MostHeld {
		t.Errorf("the wrapper still has %d items", stats.Load(0).Waiting)
	}
	for i := range clients {
		if _, held := s.lookup(lock(i)); held != (i != withoutWrites) {
			t.Errorf("client %d: holds its lock: %v, want %v", i, held, !held)
		}
	}
}

func TestAReconnectDoesNotUndoAKill(t *testing.T) {
	s := New(t, Options{}, holdingStage("a", custom.BeforePrep, messages.OpCloseSession))
	holdLock(s, 0)
	r := reconnectRequest(s, "/lock")
	kill := messages.Request{Session: r.Session, Op: messages.OpCloseSession}
	s.rt.System.Root.Send(s.view.Load().Writes, &messages.Requests{Items: []messages.Request{kill}})
	s.Settle()
	if _, ok := s.lookup("/lock"); !ok {
		t.Fatal("the stage does not hold the end of the session")
	}
	s.dial(r)
	s.Pass(time.Second)
	if _, ok := s.lookup("/lock"); ok {
		t.Error("the killed session still holds its lock")
	}
}
