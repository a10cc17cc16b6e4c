package members

import (
	"crypto/rand"
	"testing"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/call"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// A member of an earlier release has no handler for the dial-back, and is recognized by its incarnation.
func TestDialBackToEarlierRelease(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	t.Cleanup(stop)
	rt := engine.NewRuntime(engine.World{
		Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.Nop(), Fatal: func(err error) { t.Error(err) },
	})
	root, network := rt.System.Root, link.NewTCP(link.DefaultTCPOptions())
	acceptor, err := network.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	earlier, self := New(Options{Self: 2}), link.Identity{ID: 2, Incarnation: 42}
	delete(earlier.handlers, confirmCall)
	accepts := root.Spawn(call.NewActor(rt, call.Options{Self: self, Network: network, Accept: earlier.Accept}))
	targets := []link.SetTarget{{Purpose: messages.ForCalls, Target: accepts}}
	listener := root.Spawn(link.NewListener(rt, acceptor, self, targets, link.DefaultListenerOptions()))
	dials := root.Spawn(call.NewActor(rt, call.Options{Self: link.Identity{ID: 1, Incarnation: 1}, Network: network}))
	t.Cleanup(func() {
		earlier.Close()
		_ = root.StopFuture(dials).Wait()
		_ = root.StopFuture(accepts).Wait()
		_ = root.StopFuture(listener).Wait()
	})
	c := New(Options{Self: 1})
	c.Connect(root, dials)
	for incarnation, accepted := range map[uint64]bool{42: true, 43: false} {
		err := c.dialBack(t.Context(), acceptor.Addr(), messages.Hello{From: 2, To: 1, Incarnation: incarnation}, &messages.Call{Name: "backup"})
		if accepted != (err == nil) {
			t.Errorf("incarnation %d: got %v", incarnation, err)
		}
	}
}

func TestNonceCoversOneRequestToOneMember(t *testing.T) {
	c, m := New(Options{Self: 1}), &messages.Call{Name: "backup", Arguments: []byte("{}")}
	nonce := c.announce(t.Context(), 2, m)
	for i, step := range []struct {
		claim claim
		want  bool
	}{
		{claimOf(nonce+2, 2, m), false},
		{claimOf(nonce, 3, m), false},
		{claimOf(nonce, 2, &messages.Call{Name: "restore", Arguments: m.Arguments}), false},
		{claimOf(nonce, 2, &messages.Call{Name: m.Name}), false},
		{claimOf(nonce, 2, m), true},
		{claimOf(nonce, 2, m), false},
	} {
		if got, err := Ask[bool](t.Context(), c, 1, confirmCall, step.claim); err != nil || got != step.want {
			t.Errorf("step %d: got %v, %v", i, got, err)
		}
	}
}
