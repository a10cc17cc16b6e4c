package link_test

import (
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/link/linktest"
	"github.com/troupekeeper/troupe/messages"
)

// silentPeer opens a connection that says nothing; ended tells when the other side has closed it.
func silentPeer(w *linktest.World, address string) (ended *bool) {
	ended = new(bool)
	w.Net.Host("x").Dial(address, time.Second, func(tr engine.Transport, err error) {
		if err != nil {
			w.T.Fatal(err)
		}
		tr.Start(func(chunk []byte, err error) { *ended = len(chunk) == 0 })
	})
	w.Steps.Settle()
	return ended
}

func TestListenerClosesWhoSaysNothing(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a := w.Start(1, 11, link.DefaultListenerOptions(), linktest.Adopt)
	w.Steps.Settle()
	ended := silentPeer(w, a.Address)
	w.Run(1900 * time.Millisecond)
	if *ended {
		t.Fatal("closed too early")
	}
	w.Run(200 * time.Millisecond)
	if !*ended || !strings.Contains(w.Logs.String(), "no Hello received within 2s") {
		t.Fatalf("ended %t\n%s", *ended, &w.Logs)
	}
}

func TestListenerBoundsUnknownPeersAndStillTakesServers(t *testing.T) {
	for seed := range uint64(10) {
		w := linktest.NewWorld(t, seed)
		o := link.DefaultListenerOptions()
		o.HalfOpen = 4
		a, b := w.Start(1, 11, o, linktest.Adopt), w.Start(2, 22, o, linktest.Adopt)
		w.Steps.Settle()
		var ends []*bool
		for range 20 {
			ends = append(ends, silentPeer(w, a.Address))
		}
		b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		for i, ended := range ends {
			if *ended != (i < 17) {
				t.Fatalf("seed %d: the connection of silent peer %d: closed %t", seed, i, *ended)
			}
		}
		if got := b.Take(); len(got) != 1 || !linktest.LastIs[link.Up](got) {
			t.Fatalf("seed %d: %v", seed, got)
		}
		// Those that have said Hello don't count.
		for range 10 {
			b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		}
		w.Steps.Settle()
		if got := b.Take(); len(got) != 10 {
			t.Fatalf("seed %d: %v", seed, got)
		}
	}
}

func TestListenerTellsWhenItsTargetHasEnded(t *testing.T) {
	w := linktest.NewWorld(t, 1)
	a, b := w.Start(1, 11, link.DefaultListenerOptions(), nil), w.Start(2, 22, link.DefaultListenerOptions(), nil)
	leader, pid := linktest.NewProbe(a.Rt, "leader", linktest.Adopt)
	a.Tell(a.Listener, link.SetTarget{Purpose: messages.ForLearning, Target: pid})
	b.Dial(b.Host, learning, a.Address, link.LearningOptions())
	w.Steps.Settle()
	if got := leader.Take(); len(got) != 2 || len(b.Take()) != 1 {
		t.Fatal(got)
	}
	a.Rt.System.Root.Stop(pid)
	w.Steps.Settle()
	b.Down(t, "server 1 closed the connection")
	b.Dial(b.Host, learning, a.Address, link.LearningOptions())
	w.Steps.Settle()
	b.Down(t, "server 1 is not the leader")
}

func TestListenerIsRebuilt(t *testing.T) {
	for seed := range uint64(10) {
		w := linktest.NewWorld(t, seed)
		type crash struct{}
		w.Wrap = func(name string, inner actor.Actor) actor.Actor {
			if name != "peerlistener" {
				return inner
			}
			return &crashing{inner, inner.(actor.SupervisorStrategy), crash{}}
		}
		a, b, toA, _ := linked(w, link.LearningOptions())
		a.Tell(a.Listener, crash{})
		b.Tell(toA, messages.Ack{})
		w.Steps.Settle()
		b.Take()
		a.Take()
		if len(w.Net.Conns()) > 0 {
			t.Fatal("a link has outlived its parent")
		}
		b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		if got := b.Take(); len(got) != 1 || !linktest.LastIs[link.Up](got) {
			t.Fatalf("seed %d: %v", seed, got)
		}
		a.Rt.System.Root.Stop(a.Listener)
		w.Steps.Settle()
		b.Down(t, "closed the connection")
		b.Dial(b.Host, learning, a.Address, link.LearningOptions())
		w.Steps.Settle()
		b.Down(t, "connection refused")
	}
}

// crashing is an actor that panics on one message.
type crashing struct {
	actor.Actor
	actor.SupervisorStrategy
	on any
}

func (c *crashing) Receive(ctx actor.Context) {
	if ctx.Message() == c.on {
		panic("injected")
	}
	c.Actor.Receive(ctx)
}
